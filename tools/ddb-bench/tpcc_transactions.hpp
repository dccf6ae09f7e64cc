// The five transactions of TPC-C (clauses 2.4 to 2.8), a statement at a time.
#pragma once

#include <string>

#include "bench/tpcc_input.hpp"
#include "pg_client.hpp"

namespace ddb::bench::tpcc {

/// `begin`: the statement that begins it. The database stays consistent at every isolation level.
/// An answer that cannot be right is an error of the client.
void transact(PgClient& client, const std::string& begin, const Input& input);

}  // namespace ddb::bench::tpcc
