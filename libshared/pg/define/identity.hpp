// Identity columns. Errors are thrown, as text.hpp says.
#pragma once

#include <string>

#include "pg/define/text.hpp"
#include "sql/numbering/sequence.hpp"

namespace ddb::pg::define {

/// Of a Constraint that is one.
sql::Identity identity_in(const Node& constraint);
/// As PostgreSQL calls a column's: t_a_seq, or t_a_seq1 if that is taken.
std::string free_sequence_name(const sql::Schema& schema, const std::string& table, const std::string& column);

}  // namespace ddb::pg::define
