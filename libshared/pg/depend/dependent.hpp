// A definition, or a part of one, with what it uses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "sql/parse/reference.hpp"

namespace ddb::pg::depend {

/// Make a statement of an expression, of a type, and of the definition of a domain.
constexpr std::string_view expression_head = "SELECT ", type_head = "SELECT NULL::", domain_head = "CREATE DOMAIN d AS ";

struct Dependent {
  enum class Kind : uint8_t {
    view,  // also the query of a materialized one
    routine,
    attribute,  // of a composite type
    domain,
    trigger,  // that calls a function
    rule,     // or a trigger in SQLite's dialect
    policy,
    column,
    default_value,
    generated,
    check,
    index,
    foreign_key,
    partition_key,
  };
  /// What `text` holds.
  enum class Form : uint8_t {
    source,   // PostgreSQL's words, from which the stored text is made
    open,     // the same, of a view that has no binding and may be meant to show new columns
    sql,      // the stored expression itself, which both dialects read alike
    unbound,  // only references, which its parse tree suggests: it is in SQLite's dialect, or its source is lost
  };

  Kind kind = Kind::view;
  std::string holder = {};  // the stored name of the table, view or trigger whose text has it
  std::string owner = {};   // the object that it is, or is dropped with
  std::string name = {};    // of a part of that object
  size_t number = 0;        // among the expressions of an index or a policy, or the parts of a rule
  Form form = Form::source;
  sql::BoundText text = {};
  std::string damage = {};   // why it is unbound, if that is not its dialect
  bool is_stored_so = true;  // false: binding has rewritten names, which a new column might make ambiguous
  bool is_rule = false;      // of Kind::rule: false for a trigger in SQLite's dialect
};

}  // namespace ddb::pg::depend
