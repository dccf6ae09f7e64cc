// ddb-route import of a SQLite database.
#pragma once

#include "import.hpp"

namespace ddb::route {

/// Prints how many rows each table has, also when it fails. `if_none`: the file is read as a stream, which may be compressed, and this
/// is the error if it is no database.
Result<void> import_database(cli::Context& context, const gateway::Workplace& at, const ImportArguments& arguments,
                             const std::optional<Error>& if_none = {});

}  // namespace ddb::route
