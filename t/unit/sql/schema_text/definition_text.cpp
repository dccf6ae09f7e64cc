#include "sql/schema_text/definition_text.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <random>

#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/key_order_text.hpp"

namespace ddb::sql {

namespace {

/// The tokens of a text, with one space between each two.
std::string spaced_tokens(std::string_view sql) {
  const ParsedStatement s = parse_statement(sql);
  std::string out;
  for (size_t i = 0; i < s.tokens.size(); ++i) out.append(i == 0 ? "" : " ").append(s.at(i));
  return out;
}

/// What a definition says, however it is spaced.
struct TableFacts {
  struct ColumnFacts {
    std::string name, type, value, generation, collation;
    size_t not_nulls = 0;
    bool is_stored = false;
  };
  struct ConstraintFacts {
    std::string name, sql;
    bool is_of_table = false;
  };

  explicit TableFacts(std::string_view create) {
    const ParsedStatement s = parse_statement(create);
    const TableDescriptor table = TableDescriptor::decode(create);
    name = s.own_name(s.head.name);
    for (const auto& one : table.columns)
      columns.push_back({one.name, spaced_tokens(s.cut(one.type)), spaced_tokens(s.cut(one.default_value)),
                         spaced_tokens(one.generation), one.collation, one.not_nulls.size(), one.is_stored});
    for (const TableDescriptor::Constraint* one : constraints_in(table))
      constraints.push_back({one->name, spaced_tokens(one->sql), one->tokens.first > table.columns.back().tokens.last});
  }

  static std::vector<const TableDescriptor::Constraint*> constraints_in(const TableDescriptor& table) {
    std::vector<const TableDescriptor::Constraint*> all;
    for (const auto& one : table.checks) all.push_back(&one);
    for (const auto& one : table.keys) all.push_back(&one);
    for (const auto& one : table.foreign_keys) all.push_back(&one);
    return all;
  }

  /// Constraints without SQL are left out, and the order of the others does not count.
  std::string shown() const {
    std::vector<std::string> lines{name};
    for (const auto& one : columns)
      lines.push_back(fmt::format("{}|{}|{}|{}|{}|{}|{}", one.name, one.type, one.value, one.generation, one.collation,
                                  one.not_nulls, one.is_stored));
    for (const auto& one : constraints)
      if (!one.sql.empty()) lines.push_back(fmt::format("{}|{}|{}", one.name, one.sql, one.is_of_table));
    std::sort(lines.begin() + 1 + std::ssize(columns), lines.end());
    return fmt::format("{}", fmt::join(lines, "\n"));
  }

  std::string name;
  std::vector<ColumnFacts> columns;
  std::vector<ConstraintFacts> constraints;  // as constraints_in()
};

/// Valid definitions with comments, all kinds of quotes, and as few or as many spaces as SQLite allows.
class RandomDefinitions {
 public:
  explicit RandomDefinitions(unsigned seed) : random_{seed} {}

  size_t below(size_t bound) { return random_() % bound; }

  std::string table() {
    std::string sql = "CREATE TABLE " + quoted("t") + " ( k INT , " + column("a") + " , " + column("b");
    if (below(2) == 0)
      sql += fmt::format(" , g INT {} AS ( k + 1 ) {}", one_of({"", "GENERATED ALWAYS"}), one_of({"", "VIRTUAL", "STORED"}));
    for (size_t i = 0, count = below(4); i < count; ++i) {
      sql += i == 0 || below(3) > 0 ? " , " : " ";
      sql += constraint_name();
      sql += one_of({"CHECK ( a <> ')' )", "UNIQUE ( b DESC , [a] )", "UNIQUE ( a COLLATE NOCASE ) ON CONFLICT IGNORE",
                     "FOREIGN KEY ( a , b ) REFERENCES p ( x , y )", "FOREIGN KEY ( b ) REFERENCES p DEFERRABLE"});
    }
    return respaced(sql + " )");
  }

  std::string respaced(const std::string& sql) {
    const ParsedStatement s = parse_statement(sql);
    std::string out{s.at(0)};
    for (size_t i = 1; i < s.tokens.size(); ++i) {
      const std::string pair = std::string{s.at(i - 1)}.append(s.at(i));
      const bool may_touch = parse_statement(pair).at(1) == s.at(i) && s.tokens[i - 1].kind != TokenKind::integer;
      out += may_touch && below(2) == 0 ? "" : one_of({" ", " ", "\n\t", "/* a, ) ' */", " -- DEFAULT (\n"});
      out += s.at(i);
    }
    return out;
  }

 private:
  std::string one_of(const std::vector<std::string_view>& all) { return std::string{all[below(all.size())]}; }
  std::string quoted(const std::string& name) { return one_of({name, '"' + name + '"', '[' + name + ']', '`' + name + '`'}); }
  std::string constraint_name() { return below(2) == 0 ? "" : "CONSTRAINT " + quoted("c" + std::to_string(++names_)) + " "; }

  std::string column(const std::string& name) {
    std::string sql = quoted(name);
    sql += " " + one_of({"", "INT", "VARCHAR ( 3 )", "DOUBLE PRECISION"});
    std::vector<std::string> clauses{"DEFAULT " + one_of({"1", "- 2", "'it''s'", "( 1 + 2 )", "NULL"}),
                                     one_of({"NOT NULL", "NOT NULL ON CONFLICT FAIL"}), "COLLATE NOCASE"};
    for (const char* constraint : {"CHECK ( k > 0 )", "UNIQUE", "REFERENCES p ( x ) ON DELETE SET DEFAULT"})
      clauses.push_back(constraint_name() + constraint);
    std::ranges::shuffle(clauses, random_);
    for (size_t i = below(clauses.size() + 1); i > 0; --i) sql += " " + clauses[i - 1];
    return sql;
  }

  std::mt19937 random_;
  int names_ = 0;
};

/// Makes one random change, both in the text and in the facts.
void change_at_random(RandomDefinitions& random, TableText& text, TableFacts& facts) {
  const TableDescriptor& declared = text.declared();
  const size_t place = 1 + random.below(2);
  const TableDescriptor::Column& column = declared.columns[place];
  TableFacts::ColumnFacts& said = facts.columns[place];
  const auto constraints = TableFacts::constraints_in(declared);
  std::vector<std::function<void()>> changes{
      [&] { text.rename(facts.name = "new \"name\""); },
      [&] { text.set_type(column, said.type = "BLOB"); },
      [&] { text.set_default(column, said.value = "TRUE"); },
      [&] { text.drop_default(column), said.value.clear(); },
      [&] { text.set_not_null(column, "ON CONFLICT IGNORE"), said.not_nulls = std::max<size_t>(said.not_nulls, 1); },
      [&] { text.append_not_null(column), ++said.not_nulls; },
      [&] { text.drop_not_null(column), said.not_nulls -= said.not_nulls > 0 ? 1 : 0; },
      [&] { text.add_constraint("CHECK (k)"), facts.constraints.push_back({"", "CHECK ( k )", true}); },
      [&] {
        const std::string name = "n" + std::to_string(facts.columns.size());
        text.add_column(name + " TEXT"), facts.columns.push_back({name, "TEXT", "", "", ""});
      },
      [&] {
        for (size_t i = 0; i < constraints.size(); ++i)
          if (random.below(2) == 0) text.omit_constraint(*constraints[i]), facts.constraints[i].sql.clear();
      },
      [&] {
        for (const TableText::Clause& clause : text.clauses())
          if (clause.kind == TableText::Clause::Kind::collation && clause.column == &column) text.omit(clause);
        said.collation.clear();
      }};
  if (!said.value.empty()) changes.emplace_back([&] { text.set_value(text.default_of(column), said.value = "FALSE"); });
  if (const size_t i = random.below(constraints.size() + 1); i < constraints.size()) {
    changes.emplace_back([&, i] { text.drop_constraint(*constraints[i]), facts.constraints[i].sql.clear(); });
    changes.emplace_back([&, i] { text.rename_constraint(*constraints[i], facts.constraints[i].name = "it's"); });
    changes.emplace_back([&, i] { text.omit_name(*constraints[i]), facts.constraints[i].name.clear(); });
  }
  if (!declared.checks.empty()) {
    changes.emplace_back([&] { text.set_condition(declared.checks[0], "1"), facts.constraints[0].sql = "CHECK ( 1 )"; });
    changes.emplace_back([&] {
      text.enclose_condition(declared.checks[0], "NOT", " IS NULL");
      facts.constraints[0].sql =
          spaced_tokens(fmt::format("CHECK (NOT {} IS NULL)", text.statement().cut(declared.checks[0].condition)));
    });
  }
  if (!declared.foreign_keys.empty()) {
    changes.emplace_back([&] {
      text.set_deferral(declared.foreign_keys.back(), true, true);
      std::string& sql = facts.constraints.back().sql;
      sql = sql.substr(0, sql.find(" DEFERRABLE")) + " DEFERRABLE INITIALLY DEFERRED";
    });
  }
  if (const TableDescriptor::Column& generated = declared.column("g"); !generated.generation.empty()) {
    changes.emplace_back([&] { text.set_value(text.generation_of(generated), facts.columns[3].generation = "( k )"); });
    changes.emplace_back([&] { text.omit(text.generation_of(generated)), facts.columns[3] = {"g", "INT", "", "", ""}; });
    if (!generated.is_stored) changes.emplace_back([&] { text.make_stored(generated), facts.columns[3].is_stored = true; });
  }
  changes[random.below(changes.size())]();
}

std::string after_change(std::string_view create, const std::function<void(TableText&, const TableDescriptor&)>& change) {
  TableText text{create};
  change(text, text.declared());
  return text.print();
}

}  // namespace

TEST_CASE("definition text: a random table says what a change wanted, and SQLite accepts it") {
  for (unsigned seed = 1; seed <= 400; ++seed) {
    RandomDefinitions random{seed};
    std::string create = random.table();
    PrivateDb db;
    for (int step = 0; step < 5; ++step) {
      TableText text{create};
      TableFacts wanted{create};
      REQUIRE(text.print() == create);
      change_at_random(random, text, wanted);
      const std::string changed = text.print();
      INFO("seed ", seed, "\n", create, "\n", changed);
      REQUIRE(TableFacts{changed}.shown() == wanted.shown());
      REQUIRE(db.run(fmt::format("{}; DROP TABLE {}", changed, quote_name(wanted.name))).has_value());
      create = changed;
    }
  }
}

TEST_CASE("definition text: a random index keeps its other keys, its directions and its marks") {
  for (unsigned seed = 1; seed <= 100; ++seed) {
    RandomDefinitions random{seed};
    const std::string create =
        random.respaced("CREATE INDEX i ON t ( a DESC , ( b + 1 ) ASC , [c] COLLATE pg_x DESC ) WHERE ( a > 0 )");
    INFO("seed ", seed, "\n", create);
    const std::string hidden = with_key_orders_hidden(create);
    IndexText text{hidden};
    text.set_expression(0, "abs(a)");
    text.set_key(1, "b");
    text.set_where("b");
    const std::string changed = text.print();
    CHECK(PrivateDb{}.run("CREATE TABLE t (a, b, c); " + changed).has_value());
    CHECK(spaced_tokens(with_key_orders_restored(parse_statement(changed)).value_or("")) ==
          R"(CREATE INDEX i ON t ( abs ( a ) DESC , b , [c] COLLATE "pg_x" DESC ) WHERE b)");
  }
}

TEST_CASE("definition text: a change leaves all other spaces and comments") {
  constexpr std::string_view create =
      "CREATE TABLE t ( -- one\n a INTEGER  DEFAULT 1 /* two */,\n b UNIQUE\n, CHECK (a) CHECK (b)\n)";
  CHECK(after_change(create, [](TableText& text, const auto& table) { text.set_default(table.columns[0], "2"); }) ==
        "CREATE TABLE t ( -- one\n a INTEGER DEFAULT 2 /* two */,\n b UNIQUE\n, CHECK (a) CHECK (b)\n)");
  CHECK(after_change(create, [](TableText& text, const auto& table) { text.drop_constraint(table.checks[0]); }) ==
        "CREATE TABLE t ( -- one\n a INTEGER  DEFAULT 1 /* two */,\n b UNIQUE\n, CHECK (b)\n)");
  CHECK(after_change(create,
                     [](TableText& text, const auto& table) {
                       text.prevent_rowid(table.columns[0]);
                       text.set_key_order("B", "pg_x");
                       text.set_options("STRICT");
                     }) ==
        "CREATE TABLE t ( -- one\n a INT  DEFAULT 1 /* two */,\n b \n, CHECK (a) CHECK (b)\n, UNIQUE (\"B\" COLLATE \"pg_x\")) "
        "STRICT");
  CHECK(after_change("CREATE TEMP TABLE IF NOT EXISTS t (a PRIMARY KEY DESC CONSTRAINT n NOT NULL)",
                     [](TableText& text, const auto&) {
                       text.make_permanent(), text.make_unconditional(), text.demote_primary_key();
                       CHECK_FALSE(text.drop_named_not_null("m"));
                       CHECK(text.drop_named_not_null("N"));
                     }) == "CREATE  TABLE  t (a UNIQUE)");
}

TEST_CASE("definition text: a CHECK takes its conflict clause along, and a key's COLLATE is found in parentheses") {
  CHECK(after_change("CREATE TABLE t (a, CHECK (a) ON CONFLICT FAIL)", [](TableText& text, const auto& table) {
          text.drop_constraint(table.checks.at(0));
        }) == "CREATE TABLE t (a)");
  CHECK(after_change("CREATE TABLE t (a, UNIQUE ((a COLLATE decimal)))", [](TableText& text, const auto&) {
          text.omit(text.clauses().at(0));
        }) == "CREATE TABLE t (a, UNIQUE ((a )))");
}

TEST_CASE("definition text: the key of an ALTER TABLE gets other names") {
  CHECK(after_change("ALTER TABLE main.t ADD FOREIGN KEY (a, b) REFERENCES p (x, y)", [](TableText& text, const auto& added) {
          const TableDescriptor::ForeignKey& key = added.foreign_keys.at(0);
          text.rename("u"), text.rename_constraint(key, "k"), text.rename_column(key, 1, "c");
          text.rename_parent(key, "q"), text.rename_parent_column(key, 0, "z");
        }) == R"(ALTER TABLE main."u" ADD CONSTRAINT "k" FOREIGN KEY (a, "c") REFERENCES "q" ("z", y))");
  for (const std::string_view broken : {"ALTER TABLE t ADD PRIMARY KEY (", "ALTER TABLE t ADD PRIMARY KEY (b COLLATE"})
    CHECK(after_change(broken, [](TableText& text, const auto&) { text.set_key_order("", "pg_x"); }) == broken);
}

}  // namespace ddb::sql
