// Tells from its text whether a query may have no last row, and where it can run while the connection's session does something else.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sqlite {

/// It has a recursive common table expression, or generate_series().
bool may_be_endless(const sql::ParsedStatement& s);

/// A recursive query that reads no table, and nothing else that the session keeps. So the outer connection can run it.
bool is_generator(const sql::ParsedStatement& s);
/// Quick, and true of every generator.
bool begins_like_generator(std::string_view sql);

/// Of a query together with its views.
struct QueryTraits {
  bool may_be_endless = false;
  bool is_portable = true;  // it means the same in a new session, temporary objects aside
  bool calls_program = false;
};
/// `functions`: the program's functions and modules, in lower case.
QueryTraits traits_of(std::string_view sql, const sql::Schema& schema, const std::set<std::string>& functions);

}  // namespace ddb::sqlite
