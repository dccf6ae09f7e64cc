// Stock SQLite judges the resolver. Its authorizer must report the columns that the resolver finds, and a statement must compile to
// the same program once each certain name has the label of its source.
#include "sql/bind/resolver.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>
#include <sstream>

#include "sql/bind/joined_columns.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/replacements.hpp"
#include "unit/sql/stock_compiler.hpp"
#include "unit/support/setting.hpp"

namespace ddb::sql::resolver_tests {

using test::StockCompiler;
using ColumnSet = std::set<std::string>;  // as table.column

constexpr const char* colliding_tables =
    "CREATE TABLE t (a INT, b TEXT COLLATE NOCASE, c); CREATE TABLE u (a REAL, d TEXT); CREATE TABLE w (b, d, e INT);"
    "CREATE VIEW v (a, e) AS SELECT b, a + 1 FROM t";

void for_each_row(sqlite3* db, const std::string& query, const std::function<void(std::string, std::string)>& visit) {
  sqlite3_stmt* rows = nullptr;
  sqlite3_prepare_v2(db, query.c_str(), -1, &rows, nullptr);
  const auto text = [&](int column) { return reinterpret_cast<const char*>(sqlite3_column_text(rows, column)); };
  while (sqlite3_step(rows) == SQLITE_ROW) visit(text(0), text(1));
  sqlite3_finalize(rows);
}

Schema schema_of(sqlite3* db) {
  Schema schema;
  for_each_row(db, "SELECT name, sql FROM sqlite_schema WHERE type = 'view'", [&](std::string name, std::string sql) {
    schema.put({.id = schema.next_id++, .name = std::move(name), .sql = std::move(sql), .identity = {ObjectKind::view}});
  });
  for_each_row(db, "SELECT name, sql FROM sqlite_schema WHERE type = 'table'", [&](const std::string& name, const std::string&) {
    Table table;
    table.id = schema.next_id++;
    table.name = name;
    for_each_row(
        db, "SELECT name, type FROM pragma_table_info(" + quote_text(name) + ")", [&](std::string own, const std::string& type) {
          const char* collation = nullptr;
          sqlite3_table_column_metadata(db, nullptr, name.c_str(), own.c_str(), nullptr, &collation, nullptr, nullptr, nullptr);
          Column& column = table.columns.emplace_back();
          column.id = table.next_column_id++;
          column.name = std::move(own);
          column.affinity = affinity_of_type(type);
          column.collation = same_name(collation, "NOCASE") ? Collation::nocase : Collation::binary;
        });
    schema.tables.emplace(table.id, table);
  });
  return schema;
}

class Judge {
 public:
  Judge(StockCompiler& stock, std::string sql) : stock_{stock}, sql_{std::move(sql)}, schema_{schema_of(stock.db())} {}

  /// True if SQLite accepts the statement, and the resolver is certain of all its names.
  bool run() {
    INFO(sql_);
    sqlite3_set_authorizer(stock_.db(), note_read, this);
    const auto wanted = stock_.program(sql_);
    sqlite3_set_authorizer(stock_.db(), nullptr, nullptr);
    if (!wanted) return false;
    REQUIRE(s_.tree().root() != nullptr);
    for (const SyntaxNode& node : s_.tree().nodes()) visit(node);
    const std::string labelled{changes_.statement()->text};
    REQUIRE_MESSAGE(stock_.program(labelled) == wanted, labelled);
    check_joined();
    if (!is_certain_) return false;
    REQUIRE(std::ranges::includes(resolved_, reported_));
    if (!may_be_dropped_) REQUIRE(resolved_ == reported_);
    return true;
  }

 private:
  static int note_read(void* judge, int action, const char* table, const char* column, const char*, const char* within) {
    Judge& self = *static_cast<Judge*>(judge);
    const bool is_in_view = within != nullptr && self.schema_.find_view(within) != nullptr;
    if (action == SQLITE_READ && *column != 0 && !is_in_view && self.schema_.find_table(table) != nullptr)
      self.reported_.insert(to_lower(table + std::string{"."} + (is_rowid_name(column) ? "rowid" : column)));
    return SQLITE_OK;
  }

  /// The program reads no column of a table but those that the authorizer reports, and those that are joined by.
  void check_joined() {
    const auto is_by_name = [](const SyntaxNode& node) {
      return node.is_natural || (node.is(NodeKind::names) && node.parent->is(NodeKind::source));
    };
    if (!schema_.views.empty() && s_.contains(s_.all(), schema_.views.begin()->second.name)) return;
    if (s_.head.kind != StatementKind::select || !s_.tree().may_have(s_.all(), is_by_name)) return;
    ColumnSet allowed = reported_;
    for (const auto& [relation, name] : joined_columns(resolver_))
      allowed.insert(to_lower(s_.name(relation->token) + "." + name.value_or("*")));
    std::map<std::string, std::string> tables;  // by root page
    for_each_row(stock_.db(), "SELECT rootpage, name FROM sqlite_schema WHERE type = 'table'",
                 [&](std::string page, std::string name) { tables[page] = name; });
    std::map<std::string, const Table*> cursors;
    std::istringstream program{*stock_.program(sql_)};
    for (std::string opcode, cursor, second, third; program >> opcode >> cursor >> second >> third;) {
      if (opcode == "OpenRead" && tables.contains(second)) cursors[cursor] = schema_.find_table(tables[second]);
      if (opcode != "Column" || !cursors.contains(cursor)) continue;
      const Table& table = *cursors[cursor];
      const std::string read = to_lower(table.name + "." + table.columns.at(std::stoul(second)).name);
      REQUIRE_MESSAGE((allowed.contains(read) || allowed.contains(table.name + ".*")), read);
    }
  }

  void note(const SourceColumn& column) {
    if (column.source->table != nullptr)
      resolved_.insert(to_lower(column.source->table->name + "." + (is_rowid_name(column.name) ? "rowid" : column.name)));
  }

  /// False: a nearer source may have the same label, or SQLite would compute a sort key that is a result once more.
  bool can_label(const SyntaxNode& node, const SourceColumn& column) const {
    const auto has_label = [&](const SyntaxNode& one) {
      return one.is(NodeKind::source) && same_name(s_.name(label_of(one)), column.source->label);
    };
    return !column.source->label.empty() && std::ranges::count_if(s_.tree().nodes(), has_label) <= 1 &&
           !(node.clause().is(NodeKind::sort_term) && node.parent->is(NodeKind::collate));
  }

  void visit(const SyntaxNode& node) {
    // SQLite resolves no name in `x AND 0`, in `x IN ()`, or in a part of WITH that nothing reads.
    may_be_dropped_ |= node.is(NodeKind::with) || (node.is(NodeKind::row) && node.children.empty()) ||
                       (node.is(NodeKind::literal) && node.parent->is(NodeKind::conjunction));
    // SQLite reads both as SELECT *.
    if ((node.is(NodeKind::in) && node[1].is_relation()) || node.is(NodeKind::nested_join)) is_certain_ = false;
    if (node.is(NodeKind::star)) {
      const auto columns = resolver_.expand(node);
      is_certain_ &= columns.has_value();
      for (const SourceColumn& column : columns.value_or(std::vector<SourceColumn>{})) note(column);
    }
    if (!node.is(NodeKind::column)) return;
    const Meaning meaning = resolver_.resolve_name(node);
    is_certain_ &= meaning.column || meaning.expression != nullptr;
    if (!meaning.column) return;
    note(*meaning.column);
    if (can_label(node, *meaning.column))
      changes_.replace(node, build::column(meaning.column->source->label, meaning.column->name));
  }

  StockCompiler& stock_;
  const std::string sql_;
  const Schema schema_;
  const ParsedStatement s_ = parse_statement(sql_);
  const VisibleRelations names_{schema_};
  Resolver resolver_{s_, names_};
  Replacements changes_{s_};
  ColumnSet reported_, resolved_;
  bool is_certain_ = true, may_be_dropped_ = false;
};

/// Nested queries in which names and labels collide. SQLite refuses most of them.
class ScopeGrammar {
 public:
  explicit ScopeGrammar(uint64_t seed) : random_{seed} {}

  /// A capital letter behind % stands for one of its alternatives, of which the first two end a recursion.
  std::string expand(std::string_view pattern, int depth = 0) {
    std::string out;
    for (size_t i = 0; i < pattern.size(); ++i) {
      if (pattern[i] != '%') {
        out += pattern[i];
        continue;
      }
      const std::vector<std::string_view>& all = rules_.at(pattern[++i]);
      const bool ends = depth > 5 && std::string_view{"ESQ"}.contains(pattern[i]);
      out += expand(all[random_() % (ends ? 2 : all.size())], depth + 1);
    }
    return out;
  }

 private:
  const std::map<char, std::vector<std::string_view>> rules_{
      {'N', {"a", "a", "b", "c", "d", "e"}},
      {'L', {"t", "u", "x", "y"}},
      {'E',
       {"%N", "1", "%N", "%N", "%L.%N", "%N + %E", "%N COLLATE rtrim", "rowid", "(SELECT %E)", "(SELECT %E FROM %S)",
        "EXISTS (%Q)"}},
      {'R', {"*", "%E", "likely(%N)", "%E AS %N", "%E AS %N, %E", "%L.*", "%E AS %N, *"}},
      {'S',
       {"t", "u", "w", "v", "t AS x", "u AS y", "w AS t", "(%Q)", "(%Q) AS %L", "p", "json_each(%E) AS y", "(u JOIN w ON %E)",
        "(VALUES (%E))", "(t AS x)"}},
      {'F',
       {"%S", "%S", "%S, %S", "%S JOIN %S USING (%N)", "%S NATURAL JOIN %S", "%S LEFT JOIN %S ON %E",
        "%S RIGHT JOIN %S USING (%N)"}},
      {'C',
       {"", "", "WHERE %E", "WHERE %E > %E", "GROUP BY %N", "GROUP BY 1 HAVING %E", "ORDER BY %N", "ORDER BY %E",
        "ORDER BY -%N"}},
      {'Q',
       {"SELECT * FROM t", "SELECT %N FROM u", "SELECT %R FROM %F %C", "SELECT %R FROM %F %C", "SELECT %R FROM %F %C",
        "SELECT %E AS %N FROM %S UNION SELECT %E FROM %S", "WITH p AS (%Q) SELECT %R FROM %F %C",
        "WITH p (%N) AS (SELECT %E FROM %S) SELECT %R FROM p %C"}},
      {'T',
       {"%Q", "%Q", "%Q", "%Q", "DELETE FROM t AS x WHERE %E > 1", "UPDATE t SET c = %E WHERE %E > 1 RETURNING %E",
        "INSERT INTO u SELECT %E, %E FROM %F"}}};
  std::mt19937_64 random_;
};

bool is_resolved(StockCompiler& stock, const std::string& sql) { return Judge{stock, sql}.run(); }

/// For each column from left to right: the label of its source, = for a result, or ? if its meaning is not certain.
std::string meanings_in(const std::string& sql) {
  StockCompiler stock;
  stock.run(colliding_tables);
  const Schema schema = schema_of(stock.db());
  const ParsedStatement s = parse_statement(sql);
  const VisibleRelations names{schema};
  Resolver resolver{s, names};
  std::string out;
  for (const SyntaxNode* const column : find_nodes(*s.tree().root(), NodeKind::column)) {
    const Meaning meaning = resolver.resolve_name(*column);
    out += (out.empty() ? "" : " ") + (meaning.column                  ? meaning.column->source->label
                                       : meaning.expression != nullptr ? "="
                                                                       : "?");
  }
  return out;
}

/// For each result of the query: its type and collation, and ? if they are only a guess.
std::string traits_in(const std::string& sql) {
  StockCompiler stock;
  stock.run(colliding_tables);
  const Schema schema = schema_of(stock.db());
  const ParsedStatement s = parse_statement(sql);
  const VisibleRelations names{schema};
  Resolver resolver{s, names};
  std::string out;
  for (const SourceColumn& column : resolver.columns().of(*s.tree().root()).columns) {
    const ComparisonTraits& traits = column.traits;
    out.append(out.empty() ? "" : " ").append(traits.has_affinity ? type_with(traits.affinity) : "none");
    out.append(traits.is_binary() ? "" : "/" + traits.collation).append(traits.is_exact ? "" : "?");
  }
  return out;
}

TEST_CASE("resolver: random scopes have the meanings that SQLite gives them") {
  StockCompiler stock;
  stock.run(colliding_tables);
  ScopeGrammar grammar{1};
  size_t certain = 0;
  const uint64_t statements = test::setting("DDB_SCOPES", 6000);
  for (uint64_t i = 0; i < statements; ++i) certain += is_resolved(stock, grammar.expand("%T")) ? 1 : 0;
  CHECK(certain > statements / 10);
}

TEST_CASE("resolver: a sample of sqllogictest has the columns that SQLite's authorizer reports") {
  if (test::check_corpus(test::setting("DDB_EVERY", 200), is_resolved) == 0)
    test::report_skip("set DDB_SHARED to a directory with slt");
}

TEST_CASE("resolver: only a whole term of ORDER BY prefers a result to a column") {
  CHECK(meanings_in("SELECT b AS a, c AS z FROM t WHERE a AND z GROUP BY a ORDER BY a COLLATE rtrim, -a") == "t t t = t = t");
}

TEST_CASE("resolver: a subquery in FROM sees the queries around its reader, and not the sources beside it") {
  CHECK(meanings_in("SELECT (SELECT x.a FROM u, (SELECT a) AS x) FROM t") == "x t");
}

TEST_CASE("resolver: a change sees its target, and RETURNING knows no alias") {
  CHECK(meanings_in("UPDATE t AS x SET b = d FROM w WHERE x.a RETURNING c, x.c") == "w x t ?");
  CHECK(meanings_in("INSERT INTO t SELECT a, d, c FROM u WHERE 1 ON CONFLICT DO UPDATE SET b = excluded.b || b") ==
        "u u ? excluded t");
}

TEST_CASE("resolver: where a name may mean something else, it has no meaning") {
  CHECK(meanings_in("SELECT (SELECT a FROM json_each('[]')) FROM t") == "?");
  CHECK(meanings_in("SELECT a, d FROM t JOIN u USING (a)") == "t u");
  CHECK(meanings_in("SELECT a, d FROM t FULL JOIN u USING (a)") == "? u");
  CHECK(meanings_in("SELECT (SELECT a FROM (VALUES (t.a))), (SELECT a FROM (SELECT likely(u.a) FROM u)) FROM t") == "? t ? u");
  CHECK(meanings_in("SELECT rowid, t.rowid FROM t, u") == "? t");
  CHECK(meanings_in("SELECT (WITH p AS (SELECT a) SELECT (SELECT * FROM p) FROM u) FROM t") == "?");
}

TEST_CASE("resolver: a natural join with VALUES may compare any column") {
  StockCompiler stock;
  stock.run(colliding_tables);
  CHECK(is_resolved(stock, "SELECT (SELECT c FROM t NATURAL JOIN (VALUES (u.a))) FROM u"));
}

TEST_CASE("resolver: traits pass through subqueries, and are exact only if all arms agree") {
  CHECK(traits_in("SELECT *, +b, b || '', CAST(b AS INT), a COLLATE rtrim FROM (SELECT a, b FROM t)") ==
        "INTEGER TEXT/nocase none/nocase none INTEGER/nocase INTEGER/rtrim");
  CHECK(traits_in("SELECT a, a FROM t UNION SELECT e, d FROM w") == "INTEGER INTEGER?");
  CHECK(traits_in("SELECT a FROM v") == "TEXT/nocase?");
}

TEST_CASE("resolver: a long chain of WITH, in which each part doubles the columns, takes no long time") {
  std::string sql = "WITH p0 AS (SELECT * FROM t)";
  for (int i = 1; i < 500; ++i)
    sql += ", p" + std::to_string(i) + " AS (SELECT * FROM p" + std::to_string(i - 1) + ", p" + std::to_string(i - 1) + " AS x)";
  CHECK(meanings_in(sql + " SELECT a FROM p499") == "?");
}

}  // namespace ddb::sql::resolver_tests
