// An INSERT, UPDATE or DELETE as it runs on the stage of its table (../write/stage.hpp).
//
//   UPDATE t SET a = 1 WHERE b      SELECT "$load"(id, t."$key", t."$row") FROM main.t AS t WHERE b     pages the rows in
//                                   UPDATE "t$w" AS t SET a = 1 WHERE b                                 changes them
#pragma once

#include <optional>

#include "sql/rewrite/loaded_once.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// Where the statement stands: a trigger's body has no aliases and no WITH.
enum class Place : uint8_t { top, trigger };

/// The query that pages in the rows of an UPDATE or DELETE.
struct RowLoad {
  Subtree query;
  bool chooses = false;  // it also lists them for the change (chosen_change.hpp)
};

/// Makes `changes` those of the statement on the stage. They must number the parameters, and already have what read tables need.
/// ChangeClauses::fits() must hold. nullopt: it is an INSERT.
std::optional<RowLoad> move_to_stage(const ParsedStatement& s, const Head& head, const Table& table, Replacements& changes,
                                     Place place, const LoadedOnce& once = {});

/// Renames the target and nothing else, for SQLite's own words about the statement.
Replacements rename_target(const ParsedStatement& s, const DmlHead& head, const Table& table);

/// The query that pages in the rows of a table which fulfil a condition.
std::string load_rows(const Table& table, const std::string& where);

}  // namespace ddb::sql
