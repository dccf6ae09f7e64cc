// Resolves the option --database of tools.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.hpp"
#include "env/meta.hpp"

namespace ddb::sql {

/// The number of a database; zero for the main one, which an empty name means too. Unlike Databases::find() it never takes an
/// unknown name for the main one. Errors: not_found, and those of env::Meta.
Result<uint64_t> find_database_number(env::Meta& meta, std::string_view name);

}  // namespace ddb::sql
