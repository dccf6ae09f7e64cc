// ddb-migrate lint: warns of the risks of migrations, without a cluster.
#pragma once

#include <string>
#include <vector>

#include "cli/tool.hpp"
#include "dialect.hpp"

namespace ddb::migration {

struct LintOptions {
  std::vector<std::string> files;
  std::string schema;                 // a dump of what is there before; empty: nothing is
  bool strict = false;                // warnings count as a failure
  Dialect dialect = Dialect::sqlite;  // of the migrations; the schema is in SQLite's words
};

Result<void> lint(cli::Context& context, const LintOptions& options);

/// 'now' for expressions: this moment.
std::string time_of_start();

}  // namespace ddb::migration
