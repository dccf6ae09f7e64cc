#include "shell/virtual_tables.hpp"

#include <doctest/doctest.h>

#include <string>

using ddb::shell::VirtualTables;

namespace {

/// "-": the statement is not theirs.
std::string told_of(VirtualTables& tables, std::string_view statement) {
  const auto left = tables.look_at(statement);
  return left ? left->told : "-";
}

}  // namespace

TEST_CASE("of a dump with a full-text table that cannot be loaded, all that is the table's is left out") {
  VirtualTables tables;
  CHECK(told_of(tables, "CREATE TABLE page(id INTEGER PRIMARY KEY, body TEXT);") == "-");
  CHECK(told_of(tables, "INSERT INTO page VALUES(1,'page_fts');") == "-");
  CHECK(told_of(tables,
                "\nINSERT INTO sqlite_schema(type,name,tbl_name,rootpage,sql)VALUES('table','page_fts','page_fts',0,'CREATE "
                "VIRTUAL TABLE page_fts USING fts5(body, tokenize=icu)');") ==
        "page_fts is left out, with what only it holds: its tokenizer or one of its options is not supported");
  CHECK(told_of(tables, "CREATE TABLE IF NOT EXISTS 'page_fts_config'(k PRIMARY KEY, v) WITHOUT ROWID;").empty());
  CHECK(told_of(tables, "INSERT INTO page_fts_config VALUES('version',4);").empty());
  CHECK(told_of(tables, "INSERT INTO main.\"page_fts\"(page_fts) VALUES('rebuild');").empty());
  CHECK(told_of(tables,
                "CREATE TRIGGER page_ai AFTER INSERT ON page BEGIN INSERT INTO page_fts(rowid, body) VALUES (new.id, new.body); "
                "END;") == "trigger page_ai is left out: it uses page_fts");
  CHECK(told_of(tables, "CREATE VIEW found AS SELECT * FROM page_fts;") == "view found is left out: it uses page_fts");
  CHECK(told_of(tables, "CREATE INDEX page_body ON page(body);") == "-");
  CHECK(told_of(tables, "INSERT INTO page VALUES(2,'x');") == "-");
  CHECK(told_of(tables, "SELECT * FROM page_fts;") == "-");
}

TEST_CASE("CREATE VIRTUAL TABLE is left out only where that is wanted") {
  constexpr std::string_view create = "CREATE VIRTUAL TABLE IF NOT EXISTS \"my places\" USING rtree(id, x0, x1);";
  VirtualTables strict;
  CHECK(told_of(strict, create) == "-");
  VirtualTables tables{true};
  CHECK(told_of(tables, create) == "my places is left out, with what only it holds: it is a virtual table");
  CHECK(told_of(tables, "CREATE TABLE \"my places_node\"(nodeno INTEGER PRIMARY KEY,data);").empty());
}
