// Where the SQL of a tree will run.
#pragma once

#include <cstdint>

#include "pg/type/zone.hpp"
#include "sql/parse/leniency.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::queries {

/// How an expression is written that a schema stores: see ../rewrite/portable.hpp.
enum class Stored : uint8_t {
  no,
  exactly,    // it computes what a query does
  immutably,  // the same, but what depends on the time zone or the date is refused (42P17)
  loosely,    // with SQLite's operators and functions, whatever they compute
};

struct Destination {
  const sql::Schema& schema;
  Zone zone = {};
  bool view = false;  // the query is stored, and other clients may run it
  Stored stored = Stored::no;
  bool in_definition = false;  // it is a part of one, such as a CHECK or a policy
  sql::Strictness strictness = {};

  bool is_stored() const { return stored != Stored::no; }
  bool is_loose() const { return stored == Stored::loosely; }
};

}  // namespace ddb::pg::queries
