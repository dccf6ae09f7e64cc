// Functions and operators of ranges and multiranges. The first argument of each is the type of the ranges.

#include "pg/function/call.hpp"
#include "pg/type/multirange.hpp"
#include "pg/type/types.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

static bool read_argument(const Call& call, int i, Range& out) {
  return call.take(Range::of(call.bytes(i), static_cast<uint32_t>(call.integer(0)), call.zone()), out);
}

/// Also of the text of one range.
static SqlResult<Multirange> ranges_in(std::string_view text, uint32_t type, const Zone& zone = {}) {
  if (text.find('{') < text.find_first_of("[(")) return Multirange::of(text, type, zone);
  const auto range = Range::of(text, type, zone);
  return range ? SqlResult<Multirange>{Multirange::of(type, {*range})} : std::unexpected(range.error());
}
static bool read_argument(const Call& call, int i, Multirange& out) {
  return call.take(ranges_in(call.bytes(i), static_cast<uint32_t>(call.integer(0)), call.zone()), out);
}

namespace {

Range range(uint32_t, Range given) { return given; }

/// pg_range_of(type, lower, upper[, bounds]): int4range(1, 5, '[]')
SqlResult<Range> range_of_ends(const Call& call, uint32_t type) {
  if (call.count() > 3 && call.null(3)) return refuse("22000", "range constructor flags argument must not be null");
  const std::string bounds = call.text_or_null(3).value_or("[)");
  if (bounds != "[)" && bounds != "[]" && bounds != "(]" && bounds != "()")
    return refuse("42601", "invalid range bound flags", "Valid values are \"[]\", \"[)\", \"(]\", and \"()\".");
  return Range::of(type, {call.text_or_null(1), bounds[0] == '['}, {call.text_or_null(2), bounds[1] == ']'}, call.zone());
}

/// Stored indexes and views call these two, so their numerics have no zeros at the end. The exact ones keep them.
std::string trimmed_range(uint32_t type, const Range& given) { return without_zeros(given.text(), type); }
SqlResult<std::string> trimmed_range_of_ends(const Call& call, uint32_t type) {
  const auto made = range_of_ends(call, type);
  return made ? SqlResult<std::string>{trimmed_range(type, *made)} : std::unexpected(made.error());
}

std::optional<std::string> exact_range_end(uint32_t, const Range& of, bool upper) { return (upper ? of.upper : of.lower).value; }

/// NULL if there is none.
SqlResult<codec::Value> range_end(uint32_t type, const Range& of, bool upper) {
  const Range::End& end = upper ? of.upper : of.lower;
  return end.value ? take_value(*end.value, element_of_range(type), Format::text) : codec::Value{};
}

bool range_is(uint32_t, const Range& of, std::string_view what) {
  const Range::End& end = what.starts_with("lower") ? of.lower : of.upper;
  return what == "isempty" ? of.empty : what.ends_with("_inc") ? end.inside : !of.empty && !end.value;
}

bool ranges_test(uint32_t type, const Range& a, std::string_view op, const Range& b) {
  if (op == "@>" || op == "<@") return op == "@>" ? a.contains(b) : b.contains(a);
  if (op == "<<" || op == ">>") return op == "<<" ? a.before(b) : b.before(a);
  if (op == "&&" || op == "-|-") return op == "&&" ? a.overlaps(b) : a.adjoins(b);
  const auto half = [&](const Range& of) {
    return op == "&<" ? Range{type, false, {}, of.upper} : Range{type, false, of.lower, {}};
  };
  return !a.empty && !b.empty && half(b).contains(half(a));
}

/// pg_range_test(type, a, operator, b); 'has': b is a value, and 'in': a is one.
void range_test(const Call& call, uint32_t, std::string_view a, std::string_view op, std::string_view b) {
  if (op != "in" && op != "has") return call_body(ranges_test, call);
  if (Range around; read_argument(call, op == "in" ? 3 : 1, around)) call.give(around.contains(op == "in" ? a : b));
}

SqlResult<Range> range_join(uint32_t, const Range& a, std::string_view op, const Range& b) {
  return op == "*" ? a.common(b) : op == "-" ? a.without(b) : a.joined(b, op == "merge");
}

Multirange multirange(uint32_t, Multirange given) { return given; }
Range multirange_hull(uint32_t, const Multirange& given) { return given.hull(); }

Array multirange_parts(uint32_t, const Multirange& given) {
  Array out;
  for (const Range& one : given.ranges) out.emplace_back(one.text());
  return out;
}

bool multirange_has(uint32_t, const Multirange& given, std::string_view value) {
  return std::ranges::any_of(given.ranges, [&](const Range& one) { return one.contains(value); });
}

bool multirange_test(uint32_t type, const Multirange& a, std::string_view op, const Multirange& b) {
  if (op == "@>" || op == "<@") return (op == "@>" ? b.without(a) : a.without(b)).ranges.empty();
  return op == "&&" ? !a.common(b).ranges.empty() : ranges_test(type, a.hull(), op, b.hull());
}

Multirange multirange_join(uint32_t type, Multirange a, std::string_view op, const Multirange& b) {
  if (op != "+") return op == "*" ? a.common(b) : a.without(b);
  a.ranges.insert(a.ranges.end(), b.ranges.begin(), b.ranges.end());
  return Multirange::of(type, std::move(a.ranges));
}

/// The union or the intersection of ranges or multiranges, without those that are NULL. `result`: its type.
void fold_ranges(const Call& call, uint32_t result, const Array& texts, bool intersects) {
  const uint32_t type = range_of_multirange(result);
  std::optional<Multirange> all;
  for (const auto& text : texts) {
    if (!text) continue;
    sql::spend(text->size());
    auto next = ranges_in(*text, type);
    if (!next) return call.fail(next.error());
    if (all && !intersects) all->ranges.insert(all->ranges.end(), next->ranges.begin(), next->ranges.end());
    else all = all ? all->common(*next) : *next;
  }
  if (all) call.give(result == type ? all->hull().text() : Multirange::of(type, std::move(all->ranges)).text());
}

/// int4multirange(ranges...)
void multirange_of_all(const Call& call, uint32_t type, const Array& texts) {
  if (texts.size() > 1 && std::ranges::count(texts, std::optional<std::string>{}) > 0)
    return call.fail(SqlState::null_value_not_allowed, "multirange values cannot contain null members");
  texts.empty() ? call.give("{}") : fold_ranges(call, multirange_of(type), texts, false);
}

}  // namespace

constinit const FunctionList range_functions{
    Function{"pg_range", 2, strict<trimmed_range>},
    Function{"pg_range_of", -1, entry<trimmed_range_of_ends>},
    Function{"pg_exact_range", 2, strict<range>},
    Function{"pg_exact_range_of", -1, entry<range_of_ends>},
    Function{"pg_exact_range_end", 3, strict<exact_range_end>},
    Function{"pg_without_zeros", 2, strict<without_zeros>},
    Function{"pg_range_end", 3, strict<range_end>},
    Function{"pg_range_is", 3, strict<range_is>},
    Function{"pg_range_test", 4, strict<range_test>},
    Function{"pg_range_join", 4, strict<range_join>},
    Function{"pg_multirange", 2, strict<multirange>},
    Function{"pg_multirange_of", 2, strict<multirange_of_all>},
    Function{"pg_multirange_hull", 2, strict<multirange_hull>},
    Function{"pg_multirange_parts", 2, strict<multirange_parts>},
    Function{"pg_multirange_has", 3, strict<multirange_has>},
    Function{"pg_multirange_test", 4, strict<multirange_test>},
    Function{"pg_multirange_join", 4, strict<multirange_join>},
    Function{"pg_fold_ranges", 3, strict<fold_ranges>},
};

}  // namespace ddb::pg
