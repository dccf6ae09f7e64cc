// DDB_SQLITE_MEMORY=HOST:PORT,...: each database in memory that a program opens is a new one of that cluster. For a library's test suite,
// which then runs on ddb.
#pragma once

#include <optional>

#include "sqlite/stub.hpp"

namespace ddb::sqlite {

/// `shared`: the name by which the process finds it again; empty: none. nullopt: it stays in memory. Errors: of the cluster.
Result<std::optional<Stub>> memory_database(const std::string& shared);

}  // namespace ddb::sqlite
