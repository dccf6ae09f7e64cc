#include "pg/query/bind/partial_values.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

class PartialAssignment {
 public:
  using Steps = std::span<const Node>;

  PartialAssignment(Binder& binder, Scope& scope, Value part) : binder_{binder}, scope_{scope}, part_{std::move(part)} {}

  Value into(const Value& whole, Steps steps) {
    const Descent descent{binder_.limits};
    if (steps.empty()) return convert(binder_, part_, whole.type());
    if (steps.front().is("String")) return into_field(whole, steps);
    const Steps subscripts = leading_subscripts(steps);
    if (subscripts.empty()) stop("0A000", "row expansion via \"*\" is not supported here", part_.offset);
    const bool is_last = subscripts.size() == steps.size();
    if (is_array(whole.type()) && !has_slice(subscripts))
      return into_element(whole, subscripts, steps.subspan(subscripts.size()));
    if (is_array(whole.type()) && is_last) {
      std::vector<Value> arguments = bind_slice_bounds(binder_, subscripts, scope_);
      arguments.insert(arguments.begin(), {whole, into(whole, {})});
      return resolve_implied(binder_, "with_slice", arguments);
    }
    if (is_last && !has_slice(steps) && whole.type() == oid::jsonb) return into_document(whole, steps);
    if (steps.size() == 1 && !has_slice(steps) && whole.type() == oid::hstore)
      return resolve_implied(
          binder_, "with_pair",
          {whole, bind_as(binder_, oid::text, steps.front()["uidx"], scope_), convert(binder_, part_, oid::text)});
    if (is_geometric(whole.type()))
      unsupported("assignment to a part of a geometric value", part_.offset, "assign the whole value");
    stop("42804", fmt::format("cannot assign to this part of a value of type {}", words_of(whole.type())), part_.offset);
  }

 private:
  Value into_field(const Value& whole, Steps steps) {
    const sql::Schema& schema = binder_.context.schema;
    if (!is_record(whole.type()))
      stop("42804",
           fmt::format("cannot assign to field \"{}\" because type {} is not a composite type", steps.front().text(),
                       words_of(whole.type())),
           part_.offset);
    const Value record = as_one_value(whole), field = record_field(schema, record, steps.front().text());
    const Value text =
        resolve_implied(binder_, "with_field",
                        {record, record_fields(schema, record.kind)->size(), field.place(), into(field, steps.subspan(1))});
    return convert(binder_, text, whole.type());
  }

  Value into_element(const Value& whole, Steps subscripts, Steps rest) {
    std::vector<Value> arguments{whole};
    Value before = whole;
    for (const Node& one : subscripts) {
      const Value& index = arguments.emplace_back(bind_as(binder_, oid::int4, one["uidx"], scope_));
      if (index.varies() && !rest.empty()) unsupported("a volatile subscript before an assigned field", index.offset);
      before = resolve_implied(binder_, &one == &subscripts.back() ? "element" : "inner_array", {before, index});
    }
    arguments.insert(arguments.begin() + 1, into(before, rest));
    return resolve_implied(binder_, "with_element", arguments);
  }

  Value into_document(const Value& whole, Steps steps) {
    std::vector<Value> keys;
    for (const Node& one : steps) keys.push_back(resolved(binder_, binder_.expression(one["uidx"], scope_)));
    const char* const empty = is_integer(keys.front().type()) ? "[]" : "{}";
    return resolve_implied(binder_, "with_member",
                           {whole, empty, node(Op::array, {.type = oid::text_array}, keys), into(whole, {})});
  }

  Binder& binder_;
  Scope& scope_;
  const Value part_;
};

}  // namespace

Value with_part(Binder& binder, const Node& steps, const Value& whole, Value part, Scope& scope) {
  Value out = PartialAssignment{binder, scope, std::move(part)}.into(whole, {steps.begin(), steps.end()});
  binder.limits.check_size(out.effects);
  return out;
}

}  // namespace ddb::pg::queries
