// ddb-sqlite run: runs a program with the library preloaded.
#pragma once

#include "cli/tool.hpp"

namespace ddb::sqlite {

/// Becomes the program; returns only with an error.
Result<void> run(cli::Context& context, const std::vector<std::string>& command);

}  // namespace ddb::sqlite
