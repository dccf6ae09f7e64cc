// Shares a database directory among the programs of one machine: the first starts a server, and the others connect to it.
#pragma once

#include <string>
#include <string_view>

#include "base/result.hpp"

namespace ddb::sqlite {

/// The address of its oracle. From now on this process is one of its programs. Errors: cannot_create, io; try_again: another program
/// than such a server has the directory; not_found: there is no ddb-sqlite beside this library.
Result<std::string> serve_directory(const std::string& directory);

/// The file that every program has locked with others: who gets it alone is the last. Negative: errno tells.
int open_programs(const std::string& directory);

/// Programs and libraries of this installation: where this code lies, by `from` to `to`. Empty: nothing is there.
std::string installed(std::string_view to);

}  // namespace ddb::sqlite
