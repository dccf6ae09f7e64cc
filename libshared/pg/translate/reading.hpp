// What the readers of a statement's tree have beside it, and how they get the queries and expressions within it written for SQLite.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/tree.hpp"
#include "pg/query/parts.hpp"
#include "pg/query/print/printer.hpp"
#include "pg/query/query.hpp"
#include "pg/type/error.hpp"
#include "pg/type/zone.hpp"
#include "sql/access/rights.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/stated_identities.hpp"

namespace ddb::pg {

/// Returns the columns of a statement in SQLite's words, or why SQLite refuses it. Nothing runs.
using DescribeSql = std::function<SqlResult<std::vector<sql::ColumnInfo>>(const std::string& sql)>;

/// The stored names of the users' functions that the calls of a text are bound to, which later ones of the same name cannot replace.
using BoundCallees = std::vector<std::string>;

/// It refers to the text, the schema and the parameters. Errors have their place in the text.
struct Reading {
  std::string_view text;  // of one statement; the offsets of its nodes count from here
  const sql::Schema& schema;
  Zone zone = {};  // of literals
  /// The schemas that are searched for names; nullopt: there is none beside public.
  std::optional<std::vector<std::string>> path = {};
  std::span<const uint32_t> parameters = {};  // the types that the client has declared
  int64_t unix_microseconds = 0;              // for DEFAULT 'now'
  bool escapes = false;                       // standard_conforming_strings is off, also for the bodies of functions
  std::string_view alias_prefix = {};         // as queries::Context has it
  DescribeSql describe = {};                  // empty: SQLite cannot be asked
  const BoundCallees* callees = nullptr;      // of a stored text; nullptr: any
  bool awaits_tables = false;                 // as queries::Context has it
  queries::Variables* variables = nullptr;    // the same
  sql::Strictness strictness = {};            // ddb.strict
  bool exact_names = false;                   // the names of objects have to be exact, even without ddb.strict
  sql::Rights rights = {};                    // of the role, for the privileges on schemas
  std::string_view database = {};             // its name; empty: unknown
  bool spells_casts = false;                  // binding writes the implicit casts of arguments into calls of users' functions
  /// Checks the names in the body of a function that returns a table, which is then inlined. nullptr: none is.
  SqlResult<void> (*check_body)(const Node& root, const Reading& reading) = nullptr;
  /// Receives Statement::identities; nullptr: nobody wants them.
  sql::StatedIdentities* identities = nullptr;

  /// Notes the identity that the statement gives to an object, and returns the object's stored name.
  std::string state(std::string stored, sql::ObjectIdentity identity) const {
    if (identities != nullptr) identities->push_back({stored, std::move(identity)});
    return stored;
  }
  /// Of an expression or a statement within a definition: see queries::translate_part(), whose Refusal this throws.
  queries::Translation part(const Node& node, queries::Site site, queries::Stored stored) const;
  /// Calls `write` with the context that this stands for. A Refusal becomes the error.
  SqlResult<void> with_context(const std::function<void(const queries::Context&)>& write) const;
};

}  // namespace ddb::pg
