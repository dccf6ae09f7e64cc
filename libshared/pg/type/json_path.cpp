#include "pg/type/json_path.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <deque>
#include <map>
#include <utility>

#include "pg/type/decimal.hpp"
#include "pg/type/json_time.hpp"
#include "pg/type/numeric.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/long_call.hpp"

namespace ddb::pg {

namespace json_path {
namespace {

using Step = JsonPathStep;

enum class Truth : uint8_t { no, yes, unknown };

/// Items in their order. `one`: a first one is enough.
struct Items {
  std::vector<const Json*> list = {};
  bool one = false;
  bool enough() const { return one && !list.empty(); }
};

constexpr std::array json_type_names{"null", "string", "number", "boolean", "array", "object"};  // by JsonKind

/// nullopt: it is no number.
std::optional<Decimal> decimal_of(const Json& item) {
  return item.kind == JsonKind::number ? Decimal::of(item.digits) : std::nullopt;
}

/// Where PostgreSQL's binary jsonb has its containers, which is what keyvalue() calls an object's id.
/// Moves `place` behind the item. True: it has stopped at the `wanted` one within.
bool find_in_layout(const Json& item, const Json& wanted, int64_t& place) {
  if (item.kind >= JsonKind::number && item.kind != JsonKind::truth) place = (place + 3) / 4 * 4;
  if (&item == &wanted) return true;
  constexpr int64_t header = 6, header_sent = 8;  // of a numeric
  if (item.kind == JsonKind::number)
    place += header + std::ssize(numeric_bytes(item.digits).value_or(Bytes(header_sent, '\0'))) - header_sent;
  place += item.is_scalar() ? std::ssize(item.text) : 4 + 4 * std::ssize(item.items);
  const size_t step = item.kind == JsonKind::object ? 2 : 1;  // all keys come before the values
  for (size_t first = 0; first < step; ++first)
    for (size_t i = first; i < item.items.size(); i += step)
      if (find_in_layout(item.items[i], wanted, place)) return true;
  return false;
}

/// By the rules of PostgreSQL's executeItem() and its like (jsonpath_exec.c).
class Walk {
 public:
  Walk(const Json& root, const Json& variables, const JsonPath::Matches& matches, const JsonPath::Offsets& offsets, bool strict)
      : root_{root}, variables_{variables}, matches_{matches}, offsets_{offsets}, strict_{strict}, forgiving_{!strict} {}

  void item(const Step& step, const Json& at, Items& found) { item(step, at, found, !strict_); }
  std::optional<SqlError>& error() { return error_; }

 private:
  void item(const Step& step, const Json& at, Items& found, bool unwrap) {
    sql::spend();
    const bool array = at.kind == JsonKind::array;
    switch (step.kind) {
      case JsonStep::literal: return go_on(step, step.value, found);
      case JsonStep::variable:
        if (const Json* const value = variable(step.name)) go_on(step, *value, found);
        return;
      case JsonStep::root: return go_on(step, root_, found);
      case JsonStep::current: return go_on(step, *current_, found);
      case JsonStep::last: return go_on(step, keep(number_item(std::to_string(last_))), found);
      case JsonStep::member:
      case JsonStep::members: return member(step, at, found, unwrap);
      case JsonStep::elements: return elements(step, at, found);
      case JsonStep::subscripts: return subscripts(step, at, found);
      case JsonStep::descendants: {
        const bool forgiving = std::exchange(forgiving_, true);
        if (step.first_level == 0) go_on(step, at, found);
        forgiving_ = forgiving;
        return descendants(step, at, 1, found);
      }
      case JsonStep::filter: {
        if (unwrap && array) return each_element(step, at, found);
        const Json* const outer = std::exchange(current_, &at);
        const Truth holds = truth(*step.left, at);
        current_ = outer;
        return holds == Truth::yes ? go_on(step, at, found) : void();
      }
      case JsonStep::method: return method(step, at, found, unwrap);
      case JsonStep::arithmetic: return arithmetic(step, at, found);
      case JsonStep::sign: return sign(step, at, found);
      default: break;
    }
    const Truth value = truth(step, at);
    if (!error_) go_on(step, keep(value == Truth::unknown ? Json{} : truth_item(value == Truth::yes)), found);
  }

  void go_on(const Step& step, const Json& at, Items& found) {
    if (step.next) item(*step.next, at, found, !strict_);
    else found.list.push_back(&at);
  }

  /// The step is taken from each, which are arrays themselves, if they are.
  void each_element(const Step& step, const Json& array, Items& found) {
    for (const Json& one : array.items)
      if (!error_ && !found.enough()) item(step, one, found, false);
  }

  void member(const Step& step, const Json& at, Items& found, bool unwrap) {
    const bool all = step.kind == JsonStep::members;
    if (at.kind == JsonKind::object) {
      bool any = false;
      for (size_t i = 0; i < at.items.size() && !error_ && !found.enough(); i += 2) {
        if (!all && at.items[i].text != step.name) continue;
        any = true;
        go_on(step, at.items[i + 1], found);
      }
      if (!all && !any) lacks("2203A", fmt::format("JSON object does not contain key \"{}\"", step.name));
    } else if (unwrap && at.kind == JsonKind::array) {
      each_element(step, at, found);
    } else if (all) {
      lacks("2203C", "jsonpath wildcard member accessor can only be applied to an object");
    } else {
      lacks("2203A", "jsonpath member accessor can only be applied to an object");
    }
  }

  void elements(const Step& step, const Json& at, Items& found) {
    if (at.kind != JsonKind::array)
      return strict_ ? lacks("22039", "jsonpath wildcard array accessor can only be applied to an array")
                     : go_on(step, at, found);
    for (const Json& one : at.items)
      if (!error_ && !found.enough()) go_on(step, one, found);
  }

  /// In lax mode what is no array is one of a single element.
  void subscripts(const Step& step, const Json& at, Items& found) {
    const bool array = at.kind == JsonKind::array;
    if (!array && strict_) return lacks("22039", "jsonpath array accessor can only be applied to an array");
    const int64_t size = array ? static_cast<int64_t>(at.items.size()) : 1;
    const int64_t outer = std::exchange(last_, size - 1);
    for (const auto& [first, last] : step.bounds) {
      const auto from = subscript(*first, at);
      const auto to = from && last ? subscript(*last, at) : from;
      if (!to) break;
      if (*from < 0 || *from > *to || *to >= size) lacks("22033", "jsonpath array subscript is out of bounds");
      for (int64_t i = std::max<int64_t>(*from, 0); i <= std::min(*to, size - 1) && !error_ && !found.enough(); ++i) {
        const int64_t inner = std::exchange(last_, outer);
        go_on(step, array ? at.items[static_cast<size_t>(i)] : at, found);
        last_ = inner;
      }
    }
    last_ = outer;
  }

  std::optional<int64_t> subscript(const Step& step, const Json& at) {
    Items found;
    item(step, at, found);
    if (error_) return std::nullopt;
    const auto number = found.list.size() == 1 ? decimal_of(*found.list.front()) : std::nullopt;
    if (!number) return fail("22033", "jsonpath array subscript is not a single numeric value"), std::nullopt;
    if (const auto whole = number->integer(); whole && std::in_range<int32_t>(*whole)) return whole;
    return fail("22033", "jsonpath array subscript is out of integer range"), std::nullopt;
  }

  void descendants(const Step& step, const Json& container, uint32_t level, Items& found) {
    if (level > step.last_level) return;
    sql::spend(container.items.size());
    const bool object = container.kind == JsonKind::object;
    const bool leaves = step.first_level == any_json_level && step.last_level == any_json_level;
    for (size_t i = object ? 1 : 0; i < container.items.size() && !error_ && !found.enough(); i += object ? 2 : 1) {
      const Json& one = container.items[i];
      const bool holds_more = !one.is_scalar();
      if (level >= step.first_level || (leaves && !holds_more)) {
        const bool forgiving = std::exchange(forgiving_, true);
        go_on(step, one, found);
        forgiving_ = forgiving;
      }
      if (holds_more && !error_ && !found.enough()) descendants(step, one, level + 1, found);
    }
  }

  void method(const Step& step, const Json& at, Items& found, bool unwrap) {
    if (step.name == "type") return go_on(step, keep(text_item(std::string{type_name(at)})), found);
    const bool array = at.kind == JsonKind::array;
    if (step.name == "size") {
      if (!array && strict_) return lacks("22039", "jsonpath item method .size() can only be applied to an array");
      return go_on(step, keep(number_item(std::to_string(array ? at.items.size() : 1))), found);
    }
    if (unwrap && array) return each_element(step, at, found);
    if (step.name == "double") return as_double(step, at, found);
    if (step.name == "keyvalue") return key_values(step, at, found);
    if (step.name == "datetime") return as_time(step, at, found);
    number_method(step, at, found);
  }

  bool is_string(const Json& one) const { return one.kind == JsonKind::text && !times_.contains(&one); }
  std::string_view type_name(const Json& one) const {
    return times_.contains(&one) ? type_of(times_.at(&one).type()).words : json_type_names.at(static_cast<size_t>(one.kind));
  }

  void as_time(const Step& step, const Json& at, Items& found) {
    if (!is_string(at)) return fail("22031", "jsonpath item method .datetime() can only be applied to a string");
    const auto time = step.left ? JsonTime::of(at.text, step.left->value.text) : JsonTime::of(at.text);
    if (!time) return void(error_ = time.error());
    const Json& shown = keep(text_item(time->text()));
    times_.emplace(&shown, *time);
    go_on(step, shown, found);
  }

  void number_method(const Step& step, const Json& at, Items& found) {
    const auto number = decimal_of(at);
    if (!number)
      return fail("22036", fmt::format("jsonpath item method .{}() can only be applied to a numeric value", step.name));
    const Decimal out = step.name == "abs"     ? number->absolute()
                        : step.name == "floor" ? number->floor()
                                               : number->negated().floor().negated();
    go_on(step, keep(number_item(out.text())), found);
  }

  void as_double(const Step& step, const Json& at, Items& found) {
    const bool number = at.kind == JsonKind::number;
    if (!number && at.kind != JsonKind::text)
      return fail("22036", "jsonpath item method .double() can only be applied to a string or numeric value");
    const std::string& text = number ? at.digits : at.text;
    char* end = nullptr;
    const double value = std::strtod(text.c_str(), &end);
    const bool whole = end != text.c_str() && *end == '\0' && std::isfinite(value);
    if (!whole && number)
      return fail("22036", "numeric argument of jsonpath item method .double() is out of range for type double precision");
    if (!whole)
      return fail("22036",
                  "string argument of jsonpath item method .double() is not a valid representation of a double precision number");
    go_on(step, number ? at : keep(number_item(Decimal::of(fmt::format("{:.15g}", value)).value_or(Decimal{}).text())), found);
  }

  void key_values(const Step& step, const Json& at, Items& found) {
    if (at.kind != JsonKind::object) return fail("2203C", "jsonpath item method .keyvalue() can only be applied to an object");
    int64_t id = 0;
    if (!find_in_layout(root_, at, id))
      return fail("0A000", "keyvalue() of what a variable or another keyvalue() gives is not supported");
    for (size_t i = 0; i < at.items.size() && !error_ && !found.enough(); i += 2) {
      std::vector pair{text_item("id"), number_item(std::to_string(id)), text_item("key"), at.items[i], text_item("value"),
                       at.items[i + 1]};
      go_on(step, keep({.kind = JsonKind::object, .items = std::move(pair)}), found);
    }
  }

  void arithmetic(const Step& step, const Json& at, Items& found) {
    const auto operand = [&](const Step& side, std::string_view name) -> std::optional<Decimal> {
      const Items items = unwrapped(side, at, true);
      if (error_) return std::nullopt;
      const bool one = items.list.size() == 1 && items.list.front()->kind == JsonKind::number;
      if (!one) fail("22038", fmt::format("{} operand of jsonpath operator {} is not a single numeric value", name, step.name));
      return one ? Decimal::of(items.list.front()->digits) : std::nullopt;
    };
    const auto a = operand(*step.left, "left");
    const auto b = a ? operand(*step.right, "right") : std::nullopt;
    if (!b) return;
    if (b->is_zero() && (step.name == "/" || step.name == "%")) return fail("22012", "division by zero");
    const Decimal out = step.name == "+"   ? a->plus(*b)
                        : step.name == "-" ? a->minus(*b)
                        : step.name == "*" ? a->times(*b)
                        : step.name == "/" ? a->divided_by(*b)
                                           : a->remainder(*b);
    go_on(step, keep(number_item(out.text())), found);
  }

  void sign(const Step& step, const Json& at, Items& found) {
    for (const Json* one : unwrapped(*step.left, at, true).list) {
      if (error_ || found.enough()) return;
      const auto number = decimal_of(*one);
      if (!number && found.one && !step.next) continue;  // PostgreSQL does not look at them then
      if (!number) return fail("2203B", fmt::format("operand of unary jsonpath operator {} is not a numeric value", step.name));
      go_on(step, step.name == "-" ? keep(number_item(number->negated().text())) : *one, found);
    }
  }

  const Json* variable(const std::string& name) {
    for (size_t i = 0; i < variables_.items.size(); i += 2)
      if (variables_.items[i].text == name) return &variables_.items[i + 1];
    return fail("42704", fmt::format("could not find jsonpath variable \"{}\"", name)), nullptr;
  }

  /// What the path within an expression gives; in lax mode arrays are their elements there.
  Items unwrapped(const Step& step, const Json& at, bool unwrap) {
    Items found;
    item(step, at, found);
    if (!unwrap || strict_) return found;
    Items out;
    for (const Json* one : found.list) {
      if (one->kind != JsonKind::array) out.list.push_back(one);
      else
        for (const Json& element : one->items) out.list.push_back(&element);
    }
    return out;
  }

  /// nullopt: an error, which is no error of the whole path.
  std::optional<Items> attempt(const Step& step, const Json& at, bool unwrap, bool one = false) {
    Items found{.one = one};
    if (one) item(step, at, found);
    else found = unwrapped(step, at, unwrap);
    if (!error_) return found;
    const bool grave = error_->sqlstate == "42704" || error_->sqlstate == "0A000";
    if (!grave) error_.reset();
    return std::nullopt;
  }

  Truth truth(const Step& step, const Json& at) {
    if (error_) return Truth::unknown;
    switch (step.kind) {
      case JsonStep::all:
      case JsonStep::any: {
        const Truth decisive = step.kind == JsonStep::all ? Truth::no : Truth::yes;
        const Truth left = truth(*step.left, at);
        if (left == decisive) return left;
        const Truth right = truth(*step.right, at);
        return right == decisive || left != Truth::unknown ? right : left;
      }
      case JsonStep::negated: {
        const Truth value = truth(*step.left, at);
        return value == Truth::unknown ? value : value == Truth::yes ? Truth::no : Truth::yes;
      }
      case JsonStep::is_unknown: return truth(*step.left, at) == Truth::unknown ? Truth::yes : Truth::no;
      case JsonStep::exists: return exists(step, at);
      default: return compared(step, at);
    }
  }

  /// Of any two items of both sides. In strict mode all are looked at, for there may be an error.
  Truth compared(const Step& step, const Json& at) {
    const bool alone = step.kind == JsonStep::starts_with || step.kind == JsonStep::like_regex;
    const auto left = attempt(*step.left, at, true);
    const auto right = left ? attempt(*step.right, at, !alone) : std::nullopt;
    if (!right) return Truth::unknown;
    bool unsure = false;
    bool found = false;
    for (const Json* a : left->list) {
      for (const Json* b : right->list) {
        sql::spend();
        const Truth one = holds(step, *a, b);
        if (one != Truth::no && (one == Truth::unknown) == strict_) return one;
        unsure = unsure || one == Truth::unknown;
        found = found || one == Truth::yes;
      }
    }
    return found ? Truth::yes : unsure ? Truth::unknown : Truth::no;
  }

  Truth holds(const Step& step, const Json& left, const Json* right) {
    const auto as_truth = [](bool value) { return value ? Truth::yes : Truth::no; };
    if (step.kind == JsonStep::starts_with || step.kind == JsonStep::like_regex) {
      if (!is_string(left) || !is_string(*right)) return Truth::unknown;
      if (step.kind == JsonStep::starts_with) return as_truth(left.text.starts_with(right->text));
      const auto found = matches_(left.text, right->text, step.name);
      if (!found) fail("0A000", "this regular expression of a jsonpath is not supported");
      return found ? as_truth(*found) : Truth::unknown;
    }
    if (left.kind != right->kind) {
      if (left.kind != JsonKind::null && right->kind != JsonKind::null) return Truth::unknown;
      return as_truth(step.name == "<>");
    }
    const auto order = order_of(left, *right);
    return order ? as_truth(step.name.contains(*order < 0 ? '<' : *order > 0 ? '>' : '=')) : Truth::unknown;
  }

  /// Of two items of one kind. nullopt: they have no order.
  std::optional<std::strong_ordering> order_of(const Json& left, const Json& right) {
    if (!left.is_scalar() || is_string(left) != is_string(right)) return std::nullopt;
    if (times_.contains(&left)) {
      const auto order = times_.at(&left).compare(times_.at(&right), offsets_);
      if (!order) error_ = order.error();
      return order.value_or(std::nullopt);
    }
    const auto a = decimal_of(left), b = decimal_of(right);
    return a && b ? *a <=> *b : compare_trees(left, right);
  }

  Truth exists(const Step& step, const Json& at) {
    const auto found = attempt(*step.left, at, false, !strict_);
    return !found ? Truth::unknown : found->list.empty() ? Truth::no : Truth::yes;
  }

  const Json& keep(Json item) { return made_.emplace_back(std::move(item)); }
  void fail(SqlState state, std::string message) {
    if (!error_) error_ = refuse(state, std::move(message)).error();
  }
  /// Of a structure that is not the path's: an error where it is strict, else nothing.
  void lacks(SqlState state, std::string message) {
    if (!forgiving_) fail(state, std::move(message));
  }

  const Json& root_;
  const Json& variables_;
  const JsonPath::Matches& matches_;
  const JsonPath::Offsets& offsets_;
  bool strict_;
  bool forgiving_;
  const Json* current_ = &root_;
  int64_t last_ = -1;  // of the array whose subscripts are read
  std::deque<Json> made_;
  std::map<const Json*, JsonTime> times_;  // those among made_ that only look like strings
  std::optional<SqlError> error_;
};

}  // namespace
}  // namespace json_path

JsonPath::Found JsonPath::find(const Json& root, const Json& variables, const Matches& matches, bool first,
                               const Offsets& offsets) const {
  json_path::Walk walk{root, variables, matches, offsets, strict};
  json_path::Items found{.one = first && !strict};
  walk.item(*start, root, found);
  Found out;
  for (const Json* one : found.list) out.items.push_back(*one);
  out.error = std::move(walk.error());
  return out;
}

}  // namespace ddb::pg
