// Selects the moment and the objects to restore.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "backup/archive.hpp"
#include "backup/moment.hpp"
#include "backup/objects.hpp"
#include "backup/partition_plan.hpp"
#include "sql/catalog/session_defaults.hpp"

namespace ddb::backup {

enum class Scope : uint8_t { everything, database, tables };

struct Wanted {
  Timestamp at{};                     // zero: the last moment
  std::vector<std::string> tables{};  // or views; empty: all of them
  std::string database{};             // of these tables, or the only one to restore; empty: the main one, or all
  std::string as{};                   // another name for the one table, or else for the database
  bool missing = false;               // tables that exist get the rows that they lack
  RenamePolicy rename_policy{};       // for `as`; empty: policies keep their texts
  PlanPartition plan_partition{};     // needed with `tables`
  FitDefinitions fit_definitions{};   // for `tables`; empty: definitions keep their texts
  std::string into{};                 // the database that gets the tables; empty: the one that has the name `database` now
  bool exact = false;                 // refuse if the result would differ from the saved state (J43)

  Scope scope() const { return !tables.empty() ? Scope::tables : database.empty() ? Scope::everything : Scope::database; }
};

struct Selected {
  uint64_t cluster = 0;  // that was saved
  Timestamp at;
  Timestamp base;        // the moment of the full backup
  uint64_t records = 0;  // in it and the increments up to `at`
  Metadata definitions;
  Metadata numbers;
  std::vector<DatabaseSchema> databases;       // with the wanted objects alone, under the names that they are to have
  std::set<uint64_t> needed;                   // as ChosenObjects's
  sql::Schema whole;                           // of single tables: their database, with all its objects
  std::vector<sql::SessionDefaults> settings;  // of one database: those that name it
};

/// Reads and checks all that leads to the moment. Errors: those of the archive and of choose_objects(); not_found: no such database, or
/// the wanted definitions changed during that increment, and it does not tell when (J14).
Result<Selected> select(Archive& archive, const Wanted& wanted);

}  // namespace ddb::backup
