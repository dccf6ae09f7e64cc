// Queries and changes, from their texts to SQLite's words. Up to three ways are tried:
//
//   1. As PostgreSQL reads it (../query).
//   2. The same after respelling.hpp has put other words in place of SQLite's forms.
//   3. As it is, if PostgreSQL would refuse its syntax or its names, and SQLite takes it.
#pragma once

#include <string_view>

#include "pg/parse/tree.hpp"
#include "pg/query/query.hpp"
#include "pg/translate/reading.hpp"

namespace ddb::pg {

/// SELECT, VALUES, TABLE, INSERT, UPDATE, DELETE or CALL in either dialect, also behind WITH or EXPLAIN, as far as its first word tells.
bool is_query(std::string_view statement);

/// Of reading.text. `tree`: what Tree::of() has made of that. `view`: it is stored, and other clients may run it.
SqlResult<queries::Written> read_query(const Reading& reading, SqlResult<Tree> tree, bool view = false);
SqlResult<queries::Written> read_query(const Reading& reading);

}  // namespace ddb::pg
