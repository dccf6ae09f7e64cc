#include "pg/translate/column_names.hpp"

#include <algorithm>
#include <utility>

#include "pg/parse/tree.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/catalog/twin_names.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

class ColumnFinder {
 public:
  using Names = std::vector<std::string>;
  ColumnFinder(const sql::Schema& schema, const std::vector<std::string>& path, int views = 0)
      : schema_{schema}, path_{path}, views_{views} {}

  /// A query or a change. `scope`: the columns of the queries around it. Returns the names of its result columns.
  Names statement(const Node& node, Names scope) {
    const auto outer_parts = parts_;
    for (const Node& part : node["withClause"]["ctes"]) {
      const std::string name{part["ctename"].text()};
      if (node["withClause"]["recursive"]) parts_[name] = renamed({}, part["aliascolnames"]);
      parts_[name] = renamed(statement(part["ctequery"], scope), part["aliascolnames"]);
    }
    Names results = node["larg"] ? statement(node["larg"], scope) : Names{};
    for (const char* const inner : {"rarg", "selectStmt"})
      if (node[inner]) statement(node[inner], scope);
    Names own = node["relation"] ? relation(node["relation"]) : Names{};
    for (const char* const clause : {"fromClause", "usingClause"})
      for (const Node& one : node[clause]) source(one, scope, own);
    scope.insert(scope.end(), own.begin(), own.end());
    for (const Node& target : node[node["relation"] ? "returningList" : "targetList"]) add_result(target, own, scope, results);
    for (const char* const clause :
         {"targetList", "whereClause", "havingClause", "windowClause", "valuesLists", "onConflictClause", "returningList"})
      expression(node[clause], scope);
    for (const Node& one : node["sortClause"]) sort_key(one["node"], results, scope);
    for (const Node& one : node["distinctClause"]) sort_key(one, results, scope);
    for (const Node& one : node["groupClause"]) sort_key(one, has(own, sole_name(one)) ? Names{} : results, scope);
    parts_ = outer_parts;
    return results;
  }

  std::map<size_t, ColumnUse> found;

 private:
  static constexpr int views_max = 8;  // within each other

  static bool has(const Names& names, std::string_view name) {
    return !name.empty() && std::ranges::any_of(names, [&](const std::string& one) { return sql::same_name(one, name); });
  }
  static std::string_view sole_name(const Node& node) {
    return node.is("ColumnRef") && node["fields"].size() == 1 ? node["fields"].back().text() : std::string_view{};
  }
  static Names renamed(Names names, const Node& given) {
    names.resize(std::max(names.size(), given.size()));
    for (size_t i = 0; i < given.size(); ++i)
      names[i] = given.at(i).is("ColumnDef") ? given.at(i)["colname"].text() : given.at(i).text();
    return names;
  }

  /// A variable alone gives its result column no name.
  static void add_result(const Node& target, const Names& own, const Names& scope, Names& results) {
    const Node& value = target["val"].is("TypeCast") ? target["val"]["arg"] : target["val"];
    if (target["name"]) results.emplace_back(target["name"].text());
    else if (value["fields"].back().is("A_Star")) results.insert(results.end(), own.begin(), own.end());
    else if (!sole_name(value).empty() && !has(scope, sole_name(value))) results.emplace_back();
    else results.emplace_back(value[value.is("FuncCall") ? "funcname" : "fields"].back().text());
  }

  void expression(const Node& node, const Names& scope) {
    if (node.is("SelectStmt")) statement(node, scope);
    else if (has(scope, sole_name(node))) found[node.offset()] = ColumnUse::input;
    else
      for (const Node& child : node) expression(child, scope);
  }

  void sort_key(const Node& node, const Names& results, const Names& scope) {
    if (has(results, sole_name(node))) found[node.offset()] = ColumnUse::output;
    else expression(node, scope);
  }

  /// Adds its columns to `own`.
  void source(const Node& node, const Names& scope, Names& own) {
    if (node.is("JoinExpr")) {
      source(node["larg"], scope, own);
      source(node["rarg"], scope, own);
    }
    Names lateral = scope, columns;
    lateral.insert(lateral.end(), own.begin(), own.end());
    expression(node["quals"], lateral);
    expression(node["functions"], lateral);
    if (node.is("RangeVar")) columns = relation(node);
    if (node.is("RangeSubselect")) columns = statement(node["subquery"], node["lateral"] ? lateral : scope);
    for (std::string& name : renamed(renamed(std::move(columns), node["coldeflist"]), node["alias"]["colnames"]))
      own.push_back(std::move(name));
  }

  Names relation(const Node& node) const {
    const std::string name{node["relname"].text()}, given{node["schemaname"].text()};
    if (const auto part = parts_.find(name); part != parts_.end() && given.empty()) return part->second;
    Names schemas = given.empty() ? path_ : Names{given};
    if (given.empty()) schemas.emplace_back("public");
    for (const std::string& one : schemas) {
      Names out;
      const std::string stored = sql::twin_or_same(schema_, stored_name(one, name));
      if (const sql::Table* const table = schema_.find_table(stored)) {
        for (const sql::Column& column : table->columns) out.push_back(column.name);
        return out;
      }
      if (const sql::View* const view = schema_.find_view(stored)) return view_columns(*view);
    }
    return {};
  }

  Names view_columns(const sql::View& view) const {
    const std::string kept = kept_query(view);
    const size_t query = query_offset(sql::parse_statement(view.sql));
    const auto tree = Tree::of(kept.empty() ? view.sql : view.sql.substr(0, query) + kept);
    if (!tree || views_ == views_max) return {};
    return renamed(ColumnFinder{schema_, path_, views_ + 1}.statement(tree->root()["query"], {}), tree->root()["aliases"]);
  }

  const sql::Schema& schema_;
  const std::vector<std::string>& path_;
  const int views_;
  std::map<std::string, Names> parts_;  // of WITH
};

}  // namespace

std::map<size_t, ColumnUse> column_names(std::string_view statement, const sql::Schema& schema,
                                         const std::vector<std::string>& path) {
  const std::string lower = sql::to_lower(statement);
  if (!lower.contains("from") && !lower.contains("update") && !lower.contains("into")) return {};  // most expressions
  const auto tree = Tree::of(statement);
  if (!tree) return {};
  ColumnFinder finder{schema, path};
  finder.statement(tree->root(), {});
  return std::move(finder.found);
}

}  // namespace ddb::pg
