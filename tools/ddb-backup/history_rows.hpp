// ddb-backup history: what can be restored, and each loss with the command that undoes it.
#pragma once

#include <string>

#include "cli/tool.hpp"

namespace ddb::backup {

/// `path`: a directory, a file, or "-".
Result<void> print_history(cli::Context& context, const std::string& path);

}  // namespace ddb::backup
