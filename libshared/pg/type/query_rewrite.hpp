// Changes of a tsquery as a tree.
#pragma once

#include "pg/type/error.hpp"
#include "sql/tsearch/query.hpp"

namespace ddb::pg {

/// ts_rewrite(): replaces each occurrence of `target`, in which the order of the operands of & and | does not count.
/// 54001: a query is nested more than 100 deep, or the result is too large.
SqlResult<sql::tsearch::Query> rewritten_query(const sql::tsearch::Query& query, const sql::tsearch::Query& target,
                                               const sql::tsearch::Query& substitute);
/// querytree(): the part that an index can search for. Empty: there is none.
sql::tsearch::Query indexable_part(const sql::tsearch::Query& query);

}  // namespace ddb::pg
