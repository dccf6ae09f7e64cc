// ddb-sqlite enrol: adds and removes the paths at which programs are meant to open an adopted database.
#pragma once

#include <string>
#include <vector>

#include "cli/tool.hpp"

namespace ddb::sqlite {

struct EnrolArguments {
  std::string file;
  std::vector<std::string> paths;  // which need not exist on this machine; empty: that of `file`
  bool removes = false;
};

/// Prints the paths that are enrolled afterwards. Errors: usage if the file is no stub; refused if no path would be left.
Result<void> enrol_paths(cli::Context& context, const EnrolArguments& arguments);

}  // namespace ddb::sqlite
