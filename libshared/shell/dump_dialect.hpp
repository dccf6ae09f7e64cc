// The statement by which a dump tells a gateway not to read it in PostgreSQL's dialect (../pg/execute/dump_load.hpp).
#pragma once

#include <string_view>

namespace ddb::shell {

/// SQLite, and sessions in its dialect, ignore it.
constexpr std::string_view dump_dialect_pragma = "PRAGMA dump_dialect=sqlite";

}  // namespace ddb::shell
