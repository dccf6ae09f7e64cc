#include "pg/query/bind/result_name.hpp"

#include <utility>

#include "pg/query/tree/type_rules.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

namespace {

/// CURRENT_DATE and its like, by the end of their node's `op`.
std::string session_word(const Node& node) {
  std::string name = sql::to_lower(node["op"].text().substr(std::string_view{"SVFOP_"}.size()));
  if (name.ends_with("_n")) name.resize(name.size() - 2);
  return name;
}

/// A name, and whether it is only that of a type or of CASE, which one from outside replaces.
std::pair<std::string, bool> name_of(const Node& node, const sql::Schema* schema) {
  const auto own_name = [&](const Node& names) {
    const std::string_view name = names.back().text();
    return std::string{schema == nullptr || names.size() > 1 ? name : place_of(*schema, name).name};
  };
  if (node.is("ColumnRef") || node.is("A_Indirection")) {
    const Node& path = node[node.is("ColumnRef") ? "fields" : "indirection"];
    for (size_t i = path.size(); i-- > 0;)
      if (path.at(i).is("String")) return {std::string{path.at(i).text()}, false};
    return name_of(node["arg"], schema);
  }
  if (node.is("FuncCall")) return {own_name(node["funcname"]), false};
  if (node.is("CollateClause")) return name_of(node["arg"], schema);
  if (node.is("TypeCast") || node.is("CaseExpr")) {
    auto inner = name_of(node[node.is("TypeCast") ? "arg" : "defresult"], schema);
    if (!inner.second) return inner;
    return {node.is("CaseExpr") ? "case" : own_name(node["typeName"]["names"]), true};
  }
  if (node.is("SubLink") && node["subLinkType"].text() == "EXPR_SUBLINK") {
    const Node* select = &node["subselect"];
    while ((*select)["larg"]) select = &(*select)["larg"];
    const Node& first = (*select)["targetList"].at(0);
    if (!first) return {"column1", false};
    return {first["name"] ? std::string{first["name"].text()} : name_of(first["val"], schema).first, false};
  }
  if (node.is("SQLValueFunction")) return {session_word(node), false};
  if (node.is("MinMaxExpr")) return {node["op"].text() == "IS_LEAST" ? "least" : "greatest", false};
  const std::string_view what = node.is("SubLink")  ? node["subLinkType"].text()
                                : node.is("A_Expr") ? node["kind"].text()
                                                    : node.type();
  static constexpr std::pair<std::string_view, const char*> words[]{
      {"EXISTS_SUBLINK", "exists"}, {"ARRAY_SUBLINK", "array"}, {"A_ArrayExpr", "array"},    {"RowExpr", "row"},
      {"CoalesceExpr", "coalesce"}, {"AEXPR_NULLIF", "nullif"}, {"GroupingFunc", "grouping"}};
  const auto word = look_up(words, what);
  return {word.value_or("?column?"), !word};
}

}  // namespace

std::string result_name(const Node& expression, const sql::Schema* schema) { return name_of(expression, schema).first; }

}  // namespace ddb::pg::queries
