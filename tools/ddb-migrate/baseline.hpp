// Records migrations as done without running them: the schema came with an import, and has them already.
#pragma once

#include <string>
#include <vector>

#include "cli/tool.hpp"
#include "database.hpp"
#include "dialect.hpp"
#include "report.hpp"

namespace ddb::migration {

struct Baseline {
  std::string through{};  // this one and all before it; empty: as the application's own table says
  bool dry_run = false;
  bool force = false;  // even if the schema lacks tables or columns that the files make
};

/// In a fiber of the open gateway. All are recorded, or none. Prints a row for each of `migrations`, unless `out` is null.
/// not_found: nothing says which are done; bad_data: the application's record has one that failed; refused: the schema lacks
/// something; try_again: a migration is open.
Result<void> baseline(Report* out, Database& database, const std::vector<migrate::Migration>& migrations, Dialect dialect,
                      const Baseline& order, const std::string& who);

}  // namespace ddb::migration
