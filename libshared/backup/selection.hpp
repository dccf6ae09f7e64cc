// What of a backup is restored: which moment, and which objects.
#pragma once

#include <string>
#include <vector>

#include "backup/archive.hpp"
#include "backup/moment.hpp"

namespace ddb::backup {

struct Wanted {
  Timestamp at{};                     // zero: the last moment
  std::vector<std::string> tables{};  // empty: all databases
  std::string database{};             // of these tables; empty: the main one
  std::string as{};                   // another name for the one table
};

struct Selected {
  Timestamp at;
  Metadata definitions;
  Metadata numbers;
  std::vector<DatabaseSchema> databases;  // with the wanted objects alone, under the names that they are to have
};

/// Reads and checks all that leads to the moment. J14: between two segments with different definitions it is not known when these
/// changed; then the moment is the end of the first, if that is at most five seconds earlier, else not_found names both ends.
/// Errors: those of the archive; not_found: no such table; refused: the table is being migrated.
Result<Selected> select(Archive& archive, const Wanted& wanted);

}  // namespace ddb::backup
