// The syntax trees of an index's expressions. Each query of its table asks for them, so they are parsed once.
#pragma once

#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/tree/statement_writer.hpp"

namespace ddb::sql {

struct IndexTrees {
  StatementPtr where{};              // nullptr: the index is not partial
  std::vector<StatementPtr> keys{};  // one for each of Index::columns; nullptr: it is no expression
};

/// Valid until the index changes or ends. Any thread.
const IndexTrees& trees_of(const Index& index);

}  // namespace ddb::sql
