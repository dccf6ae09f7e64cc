#include "sql/condition/index_trees.hpp"

#include <string>

namespace ddb::sql {

const IndexTrees& trees_of(const Index& index) {
  return index.trees.of(index.sql, [&] {
    const auto parsed = [](const std::string& expression) { return expression.empty() ? nullptr : parse_owned(expression); };
    IndexTrees out{.where = parsed(index.where)};
    for (const KeyColumn& key : index.columns) out.keys.push_back(parsed(key.expression));
    return out;
  });
}

}  // namespace ddb::sql
