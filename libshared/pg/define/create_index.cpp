// CREATE INDEX. What SQLite has no words for stands in a comment: see sql/catalog/index_words.hpp.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/define/columns.hpp"
#include "pg/define/readers.hpp"
#include "pg/query/writer.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/catalog/index_words.hpp"

namespace ddb::pg::define {

namespace {

/// As PostgreSQL calls an index that is given no name.
std::string usual_index_name(const std::string& table, const Node& root) {
  std::vector<std::string> parts;
  for (const Node* const list : {&root["indexParams"], &root["indexIncludingParams"]}) {
    for (const Node& key : *list) {
      std::string name = key["name"] ? std::string{key["name"].text()} : queries::result_name(key["expr"]);
      if (name == "?column?") name = "expr";
      std::string unused = name;
      for (int number = 1; std::ranges::count(parts, unused) > 0; ++number) unused = name + std::to_string(number);
      parts.push_back(std::move(unused));
    }
  }
  return fmt::format("{}_{}_idx", table, fmt::join(parts, "_"));
}

/// Of an IndexElem, which stands in `part`.
std::string index_key(const Text& text, const Node& key, Part part, const sql::Table& table, sql::IndexWords& words) {
  queries::Value value{.sql = queries::sql_name(key["name"].text())};
  if (key["expr"]) value = Expression{text, key["expr"], {part.begin, text.behind_list(part.begin)}}.stored(table);
  else if (const sql::Column* const column = table.find_column(key["name"].text())) value.kind = kind_of(column->type, true);
  const std::string_view order = key["ordering"].text(), nulls = key["nulls_ordering"].text();
  key["opclassopts"].skip();
  words.columns.push_back({.operator_class = sql::to_lower(key["opclass"].back().text()),
                           .nulls_otherwise = nulls == (order == "SORTBY_DESC" ? "SORTBY_NULLS_LAST" : "SORTBY_NULLS_FIRST")});
  // With this class it is a token index (sql/catalog/token_conditions.hpp).
  if (words.columns.size() == 1 && (words.method == "gin" || words.method == "gist") && value.type() == oid::tsvector)
    words.columns.front().operator_class = "tsvector_ops";
  return (value.sql.starts_with("CASE") ? "(" + value.sql + ")" : queries::operand(value)) + own_collation(key["collation"]) +
         (order == "SORTBY_DESC" ? " DESC" : "");
}

}  // namespace

Command create_index(const Text& text, const Node& root) {
  static constexpr std::array<std::string_view, 5> methods{"hash", "gist", "gin", "spgist", "brin"};
  const Node& relation = root["relation"];
  const sql::Table table = table_named(text.schema(), text.existing(relation));
  root["options"].skip();
  (void)root["concurrent"], (void)root["tableSpace"];
  if (root["nulls_not_distinct"]) unsupported("NULLS NOT DISTINCT", std::string_view::npos);
  sql::IndexWords words;
  if (std::ranges::count(methods, root["accessMethod"].text()) > 0) words.method = root["accessMethod"].text();
  const std::vector<Part> parts = text.list_at(relation.offset());
  std::string keys;
  for (size_t i = 0; i < parts.size(); ++i) append(keys, index_key(text, root["indexParams"].at(i), parts[i], table, words));
  for (const Node& included : root["indexIncludingParams"]) {
    const std::string& name = words.included.emplace_back(included["name"].text());
    if (!table.columns.empty() && table.find_column(name) == nullptr) stop("42703", "column \"" + name + "\" does not exist");
    included.skip();
  }
  const std::string name = root["idxname"] ? beside(text.schema(), table.name, root["idxname"].text())
                                           : free_index_name(text.schema(), usual_index_name(table.name, root));
  std::string sql =
      fmt::format("CREATE {}INDEX {}{} ON {} ({}{})", root["unique"] ? "UNIQUE " : "",
                  root["if_not_exists"] ? "IF NOT EXISTS " : "", plain_name(name), plain_name(table.name), keys, words.mark());
  if (const Node& where = root["whereClause"])
    sql += " WHERE " + Expression{text, where, {text.behind(relation.offset(), "WHERE"), text.end()}}.stored(table).sql;
  return CreateCommand{.sql = std::move(sql)};
}

}  // namespace ddb::pg::define
