// ddb-sqlite serve: the server of a database directory, started by its first program.
#pragma once

#include <string>

#include "base/result.hpp"

namespace ddb::sqlite {

/// Ends once the server that it leaves behind answers.
Result<void> serve(const std::string& directory);

}  // namespace ddb::sqlite
