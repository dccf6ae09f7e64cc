#include "pg/depend/policy_binder.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "pg/define/partition_table.hpp"
#include "pg/depend/dependent.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/query/query.hpp"
#include "pg/translate/binding.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg::depend {

namespace {

/// True if a star passes columns on by their places, as in a IN (SELECT * FROM t). `is_by_name`: of the query that `node` is,
/// only the names of the results count, or nothing does, as under EXISTS.
bool has_star_by_place(const Node& node, bool is_by_name) {
  const auto is_star = [](const Node& result) { return result["val"]["fields"].back().is("A_Star"); };
  const bool compares_results = node["distinctClause"] || node["sortClause"] || node["groupClause"];
  if (std::ranges::any_of(node["targetList"], is_star) && (!is_by_name || compares_results)) return true;
  const bool passes_names = node["subLinkType"].text() == "EXISTS_SUBLINK" || (node["ctename"] && !node["aliascolnames"]) ||
                            (node.is("RangeSubselect") && !node["alias"]["colnames"]);
  return std::ranges::any_of(node, [&](const Node& child) { return has_star_by_place(child, passes_names); });
}

/// Collects what the names of one tree were bound to.
class BoundNames {
 public:
  BoundNames(const Node& condition, const queries::Resolutions& found)
      : found_{found}, counts_places_{has_star_by_place(condition, false)} {
    binding_.is_settled = !counts_places_;
    add(condition);
    for (const auto& [source, column] : found.merged) binding_.names.push_back({source, column});
  }

  const sql::PolicyBinding& binding() const { return binding_; }

 private:
  void add(const Node& node) {
    if (node.is("ColumnRef")) add_column(node);
    if (const auto relation = found_.relations.find(&node); relation != found_.relations.end()) add_relation(relation->second);
    if (node["isNatural"] || node["colnames"]) binding_.is_settled = false;
    for (const Node& child : node) add(child);
  }

  void add_relation(const queries::Resolutions::Relation& relation) {
    binding_.names.push_back({sql::to_lower(relation.name)});
    if (!counts_places_) return;
    for (const queries::Column& column : relation.columns) binding_.names.push_back({"", column.name});
  }

  void add_column(const Node& reference) {
    const auto column = found_.columns.find(&reference);
    if (column == found_.columns.end()) return binding_.names.push_back({});  // a star, or the name of a result
    const auto& [id, qualifier, is_row] = column->second;
    binding_.names.push_back({id.first, is_row ? "" : sql::to_lower(id.second), qualifier.empty()});
    const bool is_bare = reference["fields"].size() == 1 && !reference["fields"].back().is("A_Star");
    if (is_bare && found_.sources > 1) binding_.is_settled = false;
  }

  const queries::Resolutions& found_;
  const bool counts_places_;
  sql::PolicyBinding binding_;
};

std::optional<sql::PolicyBinding> policy_binding(const sql::Schema& schema, const sql::Table& table,
                                                 const std::string& condition) {
  const std::string text = fmt::format("{}{}", expression_head, condition);
  std::optional<sql::PolicyBinding> out;
  // If binding qualifies names, it binds the qualified text too.
  const auto bound = bound_text({.text = text, .schema = schema}, [&](const Node& root, const queries::Context& context) {
    const Node& expression = root["targetList"].at(0)["val"];
    const queries::Source row = bound_row(table, place_of(schema, table.name).name, context);
    queries::bind_part(expression, text.size(), context, {{row}, nullptr});
    const BoundNames names{expression, *context.resolutions};
    if (!out) out = names.binding();
    out->is_settled = names.binding().is_settled;
    return std::string{};
  });
  if (!bound || !out) return std::nullopt;
  out->qualified = bound->source.substr(expression_head.size());
  return out;
}

}  // namespace

sql::PolicyBinder policy_binder(const sql::Schema& stored) {
  sql::Schema joined = stored;
  if (has_partitioned_tables(joined)) add_partition_tables(joined);
  return [schema = sql::sealed(std::move(joined))](uint64_t table, const std::string& condition) {
    const auto found = schema->tables.find(table);
    return found == schema->tables.end() ? std::nullopt : policy_binding(*schema, found->second, condition);
  };
}

}  // namespace ddb::pg::depend
