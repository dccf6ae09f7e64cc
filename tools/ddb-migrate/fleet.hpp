// Runs one command in many databases. Each database has its own records of migrations, so a repeated command resumes.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/tool.hpp"
#include "database.hpp"
#include "proto/migration.hpp"

namespace ddb::migration {

struct FleetOptions {
  std::string pattern{};    // of database names, as in sh; empty: the command is for one database
  uint32_t jobs = 8;        // databases at a time
  bool keep_going = false;  // begin further databases after one has failed
};

class Fleet {
 public:
  using Records = std::map<std::string, proto::MigrationRecord>;
  struct Task {
    std::function<bool(const Records&)> is_due;  // false: the database is not even opened
    std::function<Result<void>(Database&)> work;
    bool only_looks = false;  // `work` prints the rows; a failure is a note, and stops nothing
  };

  /// The gateway must be open. It, the context and the options must outlive the fleet.
  Fleet(cli::Context& context, gateway::Gateway& gateway, const FleetOptions& options, Task task)
      : context_{context}, gateway_{gateway}, options_{options}, task_{std::move(task)} {}

  /// In a fiber. Prints a row for each database. Errors: not_found if no name matches; else those of the first failure.
  Result<void> run();

 private:
  void visit(const sql::NamedDatabase& database);
  Result<void> print_state(const std::string& name, env::Meta& meta, Result<void> done);
  Result<void> work_in(const std::string& name);

  cli::Context& context_;
  gateway::Gateway& gateway_;
  const FleetOptions& options_;
  const Task task_;
  std::optional<Error> first_error_;
  std::vector<std::string> failed_;
};

/// The databases from CREATE DATABASE whose names match, by name. Errors: not_found if there is none; of env::Meta.
Result<std::vector<sql::NamedDatabase>> matching_databases(env::Meta& meta, const std::string& pattern);

/// The phase of an open migration, as commands print it.
const char* phase_of(const sql::OpenMigration& open);

}  // namespace ddb::migration
