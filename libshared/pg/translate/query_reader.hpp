// Queries and changes, from their texts to SQLite's words. Up to three ways are tried:
//
//   1. As PostgreSQL reads it (../query).
//   2. The same after respelling.hpp has put other words in place of SQLite's forms.
//   3. As it is, if PostgreSQL would refuse its syntax or its names, and SQLite takes it.
#pragma once

#include <string>
#include <string_view>

#include "pg/parse/tree.hpp"
#include "pg/query/query.hpp"
#include "pg/translate/reading.hpp"

namespace ddb::pg {

/// SELECT, VALUES, TABLE, INSERT, UPDATE, DELETE or CALL in either dialect, also behind WITH or EXPLAIN, as far as its first word tells.
bool is_query(std::string_view statement);

/// Of reading.text. `tree`: what Tree::of() has made of that.
SqlResult<queries::Written> read_query(const Reading& reading, SqlResult<Tree> tree);
SqlResult<queries::Written> read_query(const Reading& reading);

/// The query of a view, which is stored, and which other clients may run.
struct ViewQuery {
  queries::Written written;
  std::string source;  // reading.text, with the columns that each * stands for now
};
SqlResult<ViewQuery> read_view_query(const Reading& reading);

}  // namespace ddb::pg
