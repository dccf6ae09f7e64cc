// The trees of texts that a schema stores, such as views, DEFAULTs and CHECKs. Many statements need them, so each is parsed once.
#pragma once

#include <string_view>

#include "sql/parse/schema.hpp"
#include "sql/tree/statement_writer.hpp"

namespace ddb::sql {

/// All sessions with this version of the schema share the result. Any thread.
StatementPtr parsed_once(const Schema& schema, std::string_view text);

}  // namespace ddb::sql
