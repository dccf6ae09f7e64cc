// Selects tables and views from a saved schema, with their dependencies, and merges them into an existing database.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::backup {

struct ChosenObjects {
  /// The objects with their triggers; its Access has only their owners and grants.
  sql::Schema schema;
  /// Those that were not named, but that named ones need: sequences, and the views that stand for PostgreSQL's types, functions,
  /// schemas and partitions. They are restored only where the database has nothing of their name. So is the root of a named
  /// partition, which the database must have.
  std::set<uint64_t> needed;
};

/// Returns a saved policy as it has to be written for its table under another name. Policies are in PostgreSQL's dialect, which only a
/// higher layer reads.
using RenamePolicy = std::function<Result<sql::Policy>(const sql::Schema& saved, sql::Policy policy, const sql::Table& renamed)>;

/// `as`: another name for the one table, which then comes with its policies, but without partitions and triggers; empty: none.
/// `when`: the moment, for messages. Errors: not_found; refused: a table is being migrated; usage: a view cannot get another name.
Result<ChosenObjects> choose_objects(const sql::Schema& saved, const std::vector<std::string>& names, const std::string& as,
                                     const std::string& when, const RenamePolicy& rename_policy = {});

/// J44. Returns `saved` with the names that the chosen functions have in `present`, and with the calls of the chosen objects written
/// for these; nullopt: it needs no change. All objects keep their ids. refused: a chosen object cannot be made to fit.
using FitDefinitions = std::function<Result<std::optional<sql::Schema>>(const sql::Schema& saved, const sql::Schema& chosen,
                                                                        const sql::Schema& present)>;

struct FittedObjects {
  sql::Schema fresh;                                    // what the database lacks
  std::vector<std::pair<sql::Table, sql::Table>> kept;  // tables and sequences that it has: as saved, and as they are there
  std::vector<std::string> partitions{};                // that kept roots lack, parents first; they are not in `fresh`
  /// By the saved id of a kept root that was not named: the saved conditions of its partitions that were.
  std::map<uint64_t, std::vector<std::string>> wanted_rows{};
};

/// `merges`: named objects may be there already. Errors: exists; refused: a named partition has no root there, or is none any more.
Result<FittedObjects> fit_objects(const ChosenObjects& chosen, const sql::Schema& present, bool merges);

}  // namespace ddb::backup
