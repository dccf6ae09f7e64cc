// The commands that move a migration through its phases.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "baseline.hpp"
#include "cli/tool.hpp"
#include "env/clock.hpp"
#include "fleet.hpp"
#include "migrate/files.hpp"
#include "server/cluster.hpp"

namespace ddb::migration {

struct RollOut {
  enum class Verb : uint8_t { start, run, advance, pause, resume, finish, abort, revert, wait, status, baseline };
  Verb verb = Verb::status;
  std::vector<std::string> files{};  // of start, as read_migrations() takes them
  bool finish = false;               // start goes to the end
  bool force = false;                // finish closes a schema that clients ask for
  std::string share{};               // of advance: "10%"
  Duration watch{};    // of advance: how long to compare both schemas, and take it back if the new one is worse; zero: not at all
  std::string name{};  // of finish and abort; empty: the one that is open
  uint64_t rate = 0;   // rows a second that are filled at most; zero: all that there is time for
  std::string until{};                // "05:00", when to stop filling; empty: when it is done
  std::string condition{};            // a command: the filling stops when it fails; empty: none
  Dialect dialect = Dialect::sqlite;  // of the files
  Baseline baseline{};
  std::string database{};  // empty: the main one
  FleetOptions fleet{};
};

/// Errors: bad_data, not_found, refused, try_again, and those of env::Meta.
Result<void> roll_out(cli::Context& context, server::Cluster& cluster, const RollOut& order);

}  // namespace ddb::migration
