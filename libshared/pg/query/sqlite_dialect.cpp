#include "pg/query/sqlite_dialect.hpp"

#include "pg/query/comparisons.hpp"
#include "pg/query/marks.hpp"
#include "pg/query/writers.hpp"

namespace ddb::pg::queries {

namespace {

/// A column that `*` does not show. nullopt: the source has none of this name.
std::optional<Value> hidden_column(const Source& source, std::string_view name) {
  static constexpr std::array<std::string_view, 4> rowids{"rowid", "_rowid_", "oid", "ctid"};
  constexpr uint64_t first_oid = 16384;  // as oid_of()
  if (source.alias.empty()) return std::nullopt;
  Value out{.sql = fmt::format("{}.{}", source.alias, name == "ctid" ? "rowid" : sql_name(name)),
            .kind = {.type = name == "ctid" ? oid::tid : oid::int8, .nullable = source.optional}};
  // A catalog's row always looks as if this transaction had written it, so tools read it again.
  if (source.table == system_table && name == "xmin")
    return Value{.sql = "(txid_current() % 2147483648)", .kind = {.type = oid::oid}};
  if (source.table == system_table) return out.kind.type = oid::oid, name == "tableoid" ? std::optional{out} : std::nullopt;
  if (std::ranges::count(rowids, name) > 0) return out;
  if (source.table != 0 && name == "tableoid") return formatted(oid::oid, "({} + 0)", first_oid + source.table);
  out.kind = {.type = dynamic};
  return source.table == 0 ? std::optional{std::move(out)} : std::nullopt;
}

}  // namespace

SqliteDialect::SqliteDialect(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      selects_{all.selects},
      sources_{all.sources},
      expressions_{all.expressions},
      calls_{all.calls} {}

std::optional<Value> SqliteDialect::sqlite_column(std::string_view table, std::string_view name, Scope& scope) {
  for (size_t i = 0; table.empty() && scope.results != nullptr && i < scope.results->size(); ++i) {
    const Node& result = scope.results->at(i);
    if (result["name"].text() != name) continue;
    const Node* const results = std::exchange(scope.results, nullptr);
    Value value = expressions_.expression(result["val"], scope);
    scope.results = results;
    return value;
  }
  if (context_.awaits_tables && table.empty())  // SQLite will know whose it is
    return scope.seen({.sql = sql_name(name), .kind = {.type = dynamic}});
  for (Scope* level = &scope; level != nullptr; level = level->outer) {
    std::vector<Value> found;
    for (const Source& source : level->sources) {
      const bool meant = table.empty() ? !scope.source(name).second || source.name == name : source.name == table;
      if (auto one = meant && (source.table == 0 || source.name != name) ? hidden_column(source, name) : std::nullopt)
        found.push_back(*std::move(one));
    }
    if (found.size() == 1) return level->seen(std::move(found.front()));
    if (!found.empty()) break;
  }
  return std::nullopt;
}

Source SqliteDialect::sqlite_source(const std::string& sql, const std::string& alias) const {
  Source out{.name = "", .columns = {}, .star = alias + ".*", .alias = alias};
  for (NamedKind& column : context_.described("SELECT * FROM " + sql))
    out.columns.push_back({column.name, fmt::format("{}.{}", alias, sql_name(column.name)), std::move(column.kind)});
  return out;
}

std::optional<From> SqliteDialect::sqlite_rows(const Node& node, const std::string& alias, Scope& scope) {
  const Node& call = node["functions"].at(0).at(0);
  const std::string_view name = call.is("FuncCall") ? function_name(call) : "";
  if (name.empty() || (name != "json_each" && !signatures_of(name).empty())) return std::nullopt;
  std::vector<Value> given = calls_.arguments(call, scope);
  const uint32_t type = given.size() == 1 ? given.front().type() : oid::text;
  if (name == "json_each" && (context_.is_stored() ? type == oid::json : is_implicit(type, oid::json))) return std::nullopt;
  Source source = sqlite_source(
      fmt::format("{}({})", sql_name(name), fmt::join(std::vector<std::string_view>(given.size(), "''"), ", ")), alias);
  if (source.columns.empty()) return std::nullopt;
  for (Value& value : given) value = conversions_.convert(std::move(value), dynamic);
  std::string sql = fmt::format("{}({}) AS {}", sql_name(name), listed(given), alias);
  source.name = name;
  if (node["ordinality"]) {
    source.columns.push_back({"ordinality", alias + ".ordinality", {.type = oid::int8}});
    sql = fmt::format("(SELECT *, row_number() OVER () AS ordinality FROM {}) AS {}", sql, alias);
  }
  sources_.add_source(std::move(source), node["alias"], scope);
  return From{std::move(sql)};
}

std::optional<Value> SqliteDialect::sqlite_call(std::string_view name, std::vector<Value>& given) {
  const bool chooses = (name == "iif" && given.size() == 3) || name == "ifnull", compares = name == "min" || name == "max";
  if (chooses || compares) {
    if (name == "iif") given.front() = conversions_.condition(std::move(given.front()));
    Value out{.sql = "", .kind = Comparisons{conversions_}.unify(std::span{given}.subspan(name == "iif" ? 1 : 0))};
    if (compares) given.front() = ordered(std::move(given.front()));
    out.sql = fmt::format("{}({})", name, listed(given));
    return out;
  }
  if (!signatures_of(name).empty() || !sqlite_signatures_of(name).empty()) return std::nullopt;
  const std::vector<std::string_view> nulls(given.size(), "NULL");
  if (context_.described(fmt::format("SELECT {}({})", sql_name(name), fmt::join(nulls, ", "))).empty()) return std::nullopt;
  for (Value& value : given) value = conversions_.convert(std::move(value), dynamic);
  const uint32_t type = type_of_function(name);
  return formatted(type == oid::unknown ? dynamic : type, "{}({})", sql_name(name), listed(given));
}

std::optional<Value> SqliteDialect::sqlite_match(const Node& node, Scope& scope) {
  const Node& mark = node["rexpr"].at(0)["fields"];
  const std::string_view word = mark.back().text();
  if (mark.at(0).text() != sqlite_mark || std::ranges::count(match_words, word) == 0) return std::nullopt;
  const auto side = [&](const Node& one) { return operand(expressions_.expression_as(dynamic, one, scope), Level::bits); };
  const std::string text = side(node["lexpr"]);
  return truth(
      fmt::format("{} {}{} {}", text, node["kind"].text().contains("_NOT_") ? "NOT " : "", word, side(node["rexpr"].at(1))),
      Level::equality);
}

std::string SqliteDialect::sqlite_limit(const Node& change, Scope& scope) {
  const Node& last = change["returningList"].back();
  if (last["name"].text() != sqlite_mark) return {};
  const Node& clauses = last["val"]["subselect"];
  Select select;
  select.order = selects_.sorting(selects_.sort_keys(clauses["sortClause"], scope, nullptr), &select);
  selects_.limit(clauses, select, nullptr);
  last.skip();
  return select.order + select.limit;
}

const sql::Table& SqliteDialect::changed_view(const sql::View& view) {
  sql::Table& table = changed_views_.emplace_back();
  table.name = view.name;
  for (const auto& [name, kind] : context_.columns_of_view(view)) {
    sql::Column& column = table.columns.emplace_back();
    column.id = table.next_column_id++, column.name = name;
    if (const auto owner = context_.schema.tables.find(kind.table); owner != context_.schema.tables.end())
      column.type = declaration_of(owner->second, owner->second.columns.at(static_cast<size_t>(kind.place) - 1));
  }
  return table;
}

}  // namespace ddb::pg::queries
