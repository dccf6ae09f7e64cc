// The rows of a file into a table.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/tool.hpp"
#include "gateway/source.hpp"

namespace ddb::route {

struct ImportArguments {
  std::string file;  // "-": the standard input
  std::vector<std::string> tables;  // one; of a SQLite database any number, none being all
  std::string database;             // it goes into; empty: the main one
  bool csv = false;
  bool tsv = false;
  bool json = false;
  std::optional<std::string> separator;
  std::string decimal;
  bool no_header = false;
  bool create = false;
  bool infer_types = false;
  std::string collation;  // in place of those that ddb lacks
  std::string existing = "bad";
  uint64_t batch = 1000;
  uint64_t bad_max = 0;
  uint64_t from_line = 0;
  std::optional<std::string> resume;
  bool progress = false;
};

/// Prints how many rows went in, also when it fails.
Result<void> import(cli::Context& context, const gateway::Workplace& at, const ImportArguments& arguments);

}  // namespace ddb::route
