// What the policies of a schema say about one table.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Returns the policies without the switches, in order of creation.
std::vector<Policy> policies_of(const Schema& schema, std::string_view table);

/// True if the table of this name has the same triggers, policies and switches in both schemas.
bool has_same_triggers_and_policies(const Schema& a, const Schema& b, std::string_view table);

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
