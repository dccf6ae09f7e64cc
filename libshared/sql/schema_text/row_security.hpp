// Row-level security as the schema stores it: in triggers that never fire, and whose bodies hold texts. So only the owner of a table can
// change it, and it is renamed, rebuilt, dumped and dropped with the table.
//
//   CREATE TRIGGER "row security on note" AFTER UPDATE OF row_security_note ON note BEGIN SELECT 'enabled'; END
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

struct SecurityNote {
  enum class Kind : uint8_t { enabled, forced, policy };
  Kind kind = Kind::enabled;
  std::vector<std::string> texts = {};  // of a policy
  std::string trigger = {};             // the name of the trigger that stores it
  uint64_t id = 0;                      // and its id

  /// nullopt: it is an ordinary trigger.
  static std::optional<SecurityNote> of(const Trigger& trigger);
  /// CREATE TRIGGER, with a name that is free in `schema`.
  std::string create_text(const Schema& schema, std::string_view table) const;
};

/// In order of creation.
std::vector<SecurityNote> security_notes(const Schema& schema, std::string_view table, SecurityNote::Kind kind);
/// Whether any table has one.
bool has_security_notes(const Schema& schema);

struct Policy {
  std::string name;
  std::string command = "all";          // or select, insert, update, delete
  bool permissive = true;               // else restrictive
  std::string visible = {};             // USING: an expression in PostgreSQL's words; empty: none
  std::string check = {};               // WITH CHECK, the same
  std::vector<std::string> roles = {};  // "public": all; role_ids_of() tells whom they mean
  std::string trigger = {};             // the name of the trigger that stores it
  uint64_t id = 0;                      // and its id

  /// nullopt: the trigger stores something else.
  static std::optional<Policy> of(const Trigger& stored);
  std::string create_text(const Schema& schema, std::string_view table) const;
  /// The same with the name and the table of that trigger.
  std::string text_in_place_of(const Trigger& stored) const;
};

/// In order of creation.
std::vector<Policy> policies_of(const Schema& schema, std::string_view table);

/// Behind the name of a table in FROM: its rows are read FOR UPDATE or FOR SHARE, so they also have to meet the policies for UPDATE.
std::string locked_clause();
/// True if that stands between the name at this token and its alias.
bool is_locked_source(const ParsedStatement& s, size_t name);

/// Returns a partition that has row-level security as a table with its root's columns; nullopt: `view` is none such, or nullptr.
std::optional<Table> secured_partition(const Schema& schema, const View* view);

struct RowSecurity {
  bool enabled = false;
  bool forced = false;

  static RowSecurity of(const Schema& schema, std::string_view table);
  /// Whether policies decide which rows a role gets that is no superuser.
  bool applies(bool is_owner) const { return enabled && (forced || !is_owner); }
};

}  // namespace ddb::sql
