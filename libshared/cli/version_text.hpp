// What --version prints.
#pragma once

#include <string>
#include <string_view>

namespace ddb::cli {

/// Three lines, without a final newline: the program and its release, the commit, and the version of the SQLite that programs load.
std::string version_text(std::string_view program);

}  // namespace ddb::cli
