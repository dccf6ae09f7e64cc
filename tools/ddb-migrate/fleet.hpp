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
  };

  /// The gateway must be open. It, the context and the options must outlive the fleet.
  Fleet(cli::Context& context, gateway::Gateway& gateway, const FleetOptions& options, Task task)
      : context_{context}, gateway_{gateway}, options_{options}, task_{std::move(task)} {}

  /// In a fiber. Prints a row for each database. Errors: not_found if no name matches; else those of the first failure.
  Result<void> run();

 private:
  void visit(const sql::NamedDatabase& database);
  Result<void> work_in(const std::string& name);

  cli::Context& context_;
  gateway::Gateway& gateway_;
  const FleetOptions& options_;
  const Task task_;
  std::optional<Error> first_error_;
  size_t failed_ = 0;
};

/// The phase of an open migration, as commands print it.
const char* phase_of(const sql::OpenMigration& open);

}  // namespace ddb::migration
