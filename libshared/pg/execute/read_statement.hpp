// From the text of a statement to what a backend runs. The text is parsed once, and the kind of its root node tells who reads the tree.
#pragma once

#include <functional>
#include <memory>

#include "pg/define/statement.hpp"
#include "pg/execute/missing_types.hpp"
#include "pg/translate/reading.hpp"

namespace ddb::pg {

/// Tells whether the session's marks count without seals (sql/schema_text/mark_seals.hpp). Empty: they do not.
using TakesUnsealedMarks = std::function<bool()>;

/// 22021: the text is no UTF-8. Errors of the readers, with their place in the text.
SqlResult<std::shared_ptr<Statement>> read_statement(const Reading& reading, const TakesUnsealedMarks& takes_marks = {},
                                                     const IsDroppedTable& is_dropped = {});
/// Of a text that is_query(). `tree`: what Tree::of() has made of it.
SqlResult<std::shared_ptr<Statement>> query_statement(const Reading& reading, SqlResult<Tree> tree,
                                                      const IsDroppedTable& is_dropped = {});

}  // namespace ddb::pg
