// ddb-sqlite adopt: a SQLite database moves into the cluster.
//
//   FILE            the database, until the last step; then the stub
//   FILE-adopting   the stub to be. While it is there, the cluster's database of that name is ours, and incomplete
//   FILE-before     the SQLite file as it was, from the last step on; no program reads or writes it any more
//
// The last step is one rename(): before it the file is the database, and behind it the cluster's is, however the process ends.
#pragma once

#include <string>

#include "cli/tool.hpp"

namespace ddb::sqlite {

struct AdoptArguments {
  std::string file;
  std::string directory;  // --data
  std::string database;
  std::string writers;  // empty: turns, or what an adopted file has
  std::string paths;    // "any" or "enrolled"; empty: any, or what an adopted file has
  bool leave_out = false;
};

/// Errors: try_again, another program uses the file; exists, the database; refused, something in it cannot come along.
Result<void> adopt(cli::Context& context, const AdoptArguments& arguments);

}  // namespace ddb::sqlite
