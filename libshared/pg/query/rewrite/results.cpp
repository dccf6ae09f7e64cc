#include "pg/query/rewrite/results.hpp"

#include <algorithm>

#include "pg/query/rewrite/forms.hpp"
#include "pg/query/tree/build.hpp"

namespace ddb::pg::queries {

Value as_result(const Rewriter& rewriter, Value value) {
  value = resolved(rewriter, std::move(value));
  return order_of(value.kind).empty() ? without_collation(std::move(value)) : std::move(value);
}

Select wrapped(Rewriter& rewriter, Select select, std::string_view alias) {
  return wrapped_as(rewriter, std::move(select), rewriter.aliases.add(alias));
}

Select wrapped_as(const Rewriter& rewriter, Select select, const SourceId& id) {
  Select out{.single = select.single};
  if (select.is_open()) {
    if (!std::ranges::all_of(select.targets, &Target::is_open))
      unsupported("this * in a view of a table that does not exist", std::string_view::npos);
    out.targets.push_back({"*", with_kind(star_value(id), {.type = dynamic})});
  } else {
    out.targets.reserve(select.targets.size());
    for (std::string& name : select.names()) {
      Target& target = select.targets[out.targets.size()];
      if (select.shape == Select::Shape::plain) target.value = as_result(rewriter, std::move(target.value));
      out.targets.push_back({target.name, column_value(id, std::move(name), target.value.kind)});
      out.targets.back().value.kind.explicit_collation = false;
    }
  }
  out.from.push_back(subquery_source(std::move(select), id));
  return out;
}

void edit(Rewriter& rewriter, Select& select, const std::function<Value(Value, size_t)>& change) {
  if (select.is_open()) return;
  if (!is_editable(select)) {
    std::vector<Kind> kinds;
    for (size_t i = 0; i < select.targets.size(); ++i)
      if (Value changed = change(column_value("pg_rows", "same", select.targets[i].value.kind), i); changed.op == Op::column)
        kinds.push_back(std::move(changed.kind));
    if (kinds.size() == select.targets.size()) {
      for (size_t i = 0; i < kinds.size(); ++i) select.targets[i].value.kind = std::move(kinds[i]);
      return;
    }
    select = wrapped(rewriter, std::move(select));
  }
  for (size_t i = 0; i < select.targets.size(); ++i) select.targets[i].value = change(std::move(select.targets[i].value), i);
}

Select select_from(const Operands& values, std::vector<From> from) {
  Select out = select_of(values);
  out.from = std::move(from);
  return out;
}

void cross_join(std::vector<From>& from, std::vector<From> sources) {
  for (From& source : sources) from.emplace_back(std::move(source)).join = From::Join::cross;
}

void add_fence(Select& select) {
  if (!select.limit) select.limit = integer_constant(-1);
  if (!select.offset) select.offset = integer_constant(0);
}

From table_function(std::string name, std::vector<Value> arguments, SourceId id) {
  From out{.shape = From::Shape::function, .id = std::move(id), .name = std::move(name), .arguments = std::move(arguments)};
  out.own |= Trait::table_function;
  return out;
}

}  // namespace ddb::pg::queries
