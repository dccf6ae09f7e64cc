// SQLite's forms that PostgreSQL's grammar has no words for, in words that it takes. respelling.cpp writes them, and ../query/bind reads them.
#pragma once

#include <array>
#include <string_view>

namespace ddb::pg::queries {

///   a GLOB b                   a BETWEEN pg_sqlite."GLOB" AND b, which binds as strongly
///   t NOT INDEXED              t TABLESAMPLE pg_sqlite(0)
///   DELETE FROM t LIMIT 9      DELETE FROM t RETURNING (SELECT LIMIT 9) AS pg_sqlite
constexpr std::string_view sqlite_mark = "pg_sqlite";
constexpr std::array<std::string_view, 3> match_words{"GLOB", "REGEXP", "MATCH"};

/// `INSERT OR IGNORE INTO t` is `INSERT INTO "OR IGNORE".t`.
constexpr std::array<std::string_view, 5> conflict_marks{"OR ABORT", "OR FAIL", "OR IGNORE", "OR REPLACE", "OR ROLLBACK"};

}  // namespace ddb::pg::queries
