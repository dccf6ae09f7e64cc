#include "pg/query/bind/variables.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "pg/query/bind/scope.hpp"
#include "pg/type/definitions.hpp"

namespace ddb::pg::queries {

namespace {

bool is_column_in(const Scope& scope, std::string_view table, std::string_view name) {
  const auto visible = std::span{scope.sources}.subspan(scope.first_visible);
  const auto has_it = [&](const Source& source) {
    const bool has_name = std::ranges::any_of(source.columns, [&](const Column& one) { return sql::same_name(one.name, name); });
    return table.empty() ? has_name && !source.joined : sql::same_name(source.name, table) && (has_name || name.empty());
  };
  return std::ranges::any_of(visible, has_it) || (scope.outer != nullptr && is_column_in(*scope.outer, table, name));
}

}  // namespace

std::shared_ptr<const Tree> kept_tree(const std::string& text) {
  return decoded(text, [&]() -> std::shared_ptr<const Tree> {
    auto tree = Tree::of(text);
    return tree ? std::make_shared<const Tree>(*std::move(tree)) : nullptr;
  });
}

std::optional<Value> GivenValues::find(std::span<const std::string> names, size_t) {
  if (names.size() == 2 && sql::same_name(names.front(), label_)) names = names.subspan(1);
  for (size_t i = 0; names.size() == 1 && i < values_.size(); ++i)
    if (sql::same_name(names.front(), values_[i].first) || names.front() == fmt::format("${}", i + 1)) return values_[i].second;
  return std::nullopt;
}

std::optional<Value> bind_variable(Binder& binder, const Node& node, Scope& scope) {
  if (binder.variables == nullptr || (!node.is("ColumnRef") && !node.is("ParamRef"))) return std::nullopt;
  std::vector<std::string> names;
  if (node.is("ParamRef")) names.push_back(fmt::format("${}", node["number"].number()));
  for (const Node& name : node["fields"])
    if (!name.is("A_Star")) names.emplace_back(name.text());
  const size_t count = names.size();
  const bool star = node["fields"].back().is("A_Star");
  const bool is_column = count > 0 && (star ? is_column_in(scope, names.back(), "")
                                            : is_column_in(scope, count > 1 ? names[count - 2] : "", names.back()));
  if (count == 0 || (is_column && binder.variables->conflicts == Conflicts::use_column)) return std::nullopt;
  std::optional<Value> value;
  try {
    value = binder.variables->find(names, node.offset());
  } catch (const Refusal&) {
    if (!is_column) throw;
  }
  if (!value && node.is("ParamRef")) stop("42P02", "there is no parameter " + names.front(), node.offset());
  if (!value || !is_column || binder.variables->conflicts == Conflicts::use_variable) return value;
  SqlError error = refuse("42702", fmt::format("column reference \"{}\" is ambiguous", fmt::join(names, "."))).error();
  error.error.detail = "It could refer to either a PL/pgSQL variable or a table column.";
  stop(std::move(error), node.offset());
}

Value bind_with_values(Binder& binder, const Node& node, Variables& values, size_t offset) {
  Variables* const outer = std::exchange(binder.variables, &values);
  const std::unique_ptr<void, std::function<void(void*)>> restore{&binder, [&](void*) { binder.variables = outer; }};
  Scope scope;
  return placed_at_call(offset, [&] { return binder.expression(node, scope); });
}

Value bind_words(Binder& binder, const std::string& words, std::vector<Value> values, size_t offset) {
  const auto tree = kept_tree("SELECT " + words);
  if (tree == nullptr) unsupported(words + " in the definition of this function", offset);
  std::vector<std::pair<std::string, Value>> numbered;
  for (Value& value : values) numbered.emplace_back("", std::move(value));
  GivenValues given{"", std::move(numbered)};
  return bind_with_values(binder, tree->root()["targetList"].at(0)["val"], given, offset);
}

}  // namespace ddb::pg::queries
