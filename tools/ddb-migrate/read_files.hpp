// Reads migration files.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"
#include "migrate/files.hpp"

namespace ddb::migration {

/// A text file as UTF-8; "-": the standard input. Errors: failed, when it cannot be opened; io; bad_data, when it is no text.
Result<migrate::Script> read_script(const std::string& path);

/// Files, directories of them, or "-"; none: migrations/. Errors: as above; not_found, where a directory has none.
Result<std::vector<migrate::Migration>> read_migrations(const std::vector<std::string>& paths);

}  // namespace ddb::migration
