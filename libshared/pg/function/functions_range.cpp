// Functions and operators of ranges. The first argument of each is the range's type, which Typing has written there.
#include <sqlite3.h>

#include <array>

#include "pg/function/call.hpp"
#include "pg/type/range.hpp"
#include "pg/type/types.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

Zone zone_of_session(const Call& call) { return call.environment().settings->zone(); }

void fail(const Call& call, const SqlError& error) {
  call.environment().raised = error.sqlstate;
  call.fail(error.error.message);
}

/// Argument i; nullopt: it is no range, which has been told.
std::optional<Range> range_at(const Call& call, int i) {
  auto range = Range::of(call.text(i), static_cast<uint32_t>(call.integer(0)), zone_of_session(call));
  if (range) return *std::move(range);
  return fail(call, range.error()), std::nullopt;
}

void give(const Call& call, const SqlResult<Range>& range) { range ? call.give(range->text()) : fail(call, range.error()); }

/// pg_range(type, text)
void range(const Call& call) {
  if (const auto given = range_at(call, 1)) call.give(given->text());
}

/// pg_range_of(type, lower, upper[, bounds]): int4range(1, 5, '[]')
void range_of_ends(const Call& call) {
  if (call.count() > 3 && call.null(3))
    return fail(call, refuse("22000", "range constructor flags argument must not be null").error());
  const std::string bounds = call.count() > 3 ? call.text(3) : "[)";
  if (bounds != "[)" && bounds != "[]" && bounds != "(]" && bounds != "()")
    return fail(call,
                refuse("42601", "invalid range bound flags", "Valid values are \"[]\", \"[)\", \"(]\", and \"()\".").error());
  const auto end = [&](int i, bool inside) {
    return Range::End{call.null(i) ? std::nullopt : std::optional{call.text(i)}, inside};
  };
  give(call, Range::of(static_cast<uint32_t>(call.integer(0)), end(1, bounds[0] == '['), end(2, bounds[1] == ']'),
                       zone_of_session(call)));
}

/// pg_range_end(type, range, upper): NULL if there is none.
void range_end(const Call& call) {
  const auto of = range_at(call, 1);
  if (!of || of->empty) return;
  const Range::End& end = call.integer(2) != 0 ? of->upper : of->lower;
  if (!end.value) return;
  const auto value = take_value(*end.value, element_of_range(of->type), Format::text);
  value ? call.give_value(codec::to_view(*value)) : fail(call, value.error());
}

/// pg_range_is(type, range, what)
void range_is(const Call& call) {
  const auto of = range_at(call, 1);
  if (!of) return;
  const std::string what = call.text(2);
  call.give(int64_t{what == "isempty"     ? of->empty
                    : what == "lower_inc" ? of->lower.inside
                    : what == "upper_inc" ? of->upper.inside
                    : what == "lower_inf" ? !of->empty && !of->lower.value
                                          : !of->empty && !of->upper.value});
}

/// pg_range_test(type, a, operator, b); 'has': b is a value, and 'in': a is one.
void range_test(const Call& call) {
  const std::string op = call.text(2);
  if (op == "in") {
    const auto around = range_at(call, 3);
    if (around) call.give(int64_t{!around->empty && around->contains(call.text(1))});
    return;
  }
  const auto a = range_at(call, 1);
  if (!a) return;
  if (op == "has") return call.give(int64_t{!a->empty && a->contains(call.text(3))});
  const auto b = range_at(call, 3);
  if (!b) return;
  const bool ends = !a->empty && !b->empty;
  call.give(int64_t{op == "@>"    ? a->contains(*b)
                    : op == "<@"  ? b->contains(*a)
                    : op == "&&"  ? a->overlaps(*b)
                    : op == "<<"  ? a->before(*b)
                    : op == ">>"  ? b->before(*a)
                    : op == "-|-" ? a->adjoins(*b)
                    : op == "&<"  ? ends && Range{.type = a->type, .lower = {}, .upper = b->upper}.contains(
                                               Range{.type = a->type, .lower = {}, .upper = a->upper})
                                 : ends && Range{.type = a->type, .lower = b->lower, .upper = {}}.contains(
                                               Range{.type = a->type, .lower = a->lower, .upper = {}})});
}

/// pg_range_join(type, a, operator, b)
void range_join(const Call& call) {
  const std::string op = call.text(2);
  const auto a = range_at(call, 1);
  const auto b = a ? range_at(call, 3) : std::nullopt;
  if (!b) return;
  if (op == "*") return call.give(a->common(*b).text());
  give(call, op == "-" ? a->without(*b) : a->joined(*b, op == "merge"));
}

/// `texts`: of ranges of texts.
int compare(void* texts, int size_a, const void* a, int size_b, const void* b) {
  const std::string_view left{static_cast<const char*>(a), static_cast<size_t>(size_a)};
  const std::string_view right{static_cast<const char*>(b), static_cast<size_t>(size_b)};
  // Numbers are told by their look: what else has ranges sorts as its text does.
  const uint32_t type = texts == nullptr ? uint32_t{oid::numrange} : type_of_made_range("", oid::text);
  const auto x = Range::read(left, type), y = Range::read(right, type);
  if (!x || !y) return left.compare(right);
  const auto order = *x <=> *y;
  return order < 0 ? -1 : order > 0 ? 1 : 0;
}

constexpr std::array of_ranges{
    Function{"pg_range", 2, strict<range>},           Function{"pg_range_of", -1, entry<range_of_ends>},
    Function{"pg_range_end", 3, strict<range_end>},   Function{"pg_range_is", 3, strict<range_is>},
    Function{"pg_range_test", 4, strict<range_test>}, Function{"pg_range_join", 4, strict<range_join>},
};

}  // namespace

std::span<const Function> range_functions() { return of_ranges; }

int add_range_collation(sqlite3* db) {
  static char texts;
  const int rc = sqlite3_create_collation_v2(db, "pg_text_range", SQLITE_UTF8, &texts, compare, nullptr);
  return rc != SQLITE_OK ? rc : sqlite3_create_collation_v2(db, "pg_range", SQLITE_UTF8, nullptr, compare, nullptr);
}

}  // namespace ddb::pg
