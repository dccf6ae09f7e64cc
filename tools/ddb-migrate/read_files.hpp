// Reads migration files.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"
#include "cli/tool.hpp"
#include "dialect.hpp"
#include "migrate/files.hpp"

namespace ddb::migration {

/// A text file as UTF-8; "-": the standard input. Errors: failed, when it cannot be opened; io; bad_data, when it is no text.
Result<migrate::Script> read_script(const std::string& path);

/// Files, directories of them, or "-"; none: migrations/. Comments that look like marks become plain ones, with a note
/// (sql/schema_text/mark_seals.hpp). Errors: as above; not_found, where a directory has none.
Result<std::vector<migrate::Migration>> read_migrations(cli::Context& context, const std::vector<std::string>& paths,
                                                        Dialect dialect);

}  // namespace ddb::migration
