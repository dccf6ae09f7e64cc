#include "pg/query/tree/steps.hpp"

#include <utility>

#include "pg/query/tree/build.hpp"

namespace ddb::pg::queries {

Value LockingQuery::condition(size_t rows, size_t parameter) const {
  if (rows == 0) return integer_constant(0);
  const bool is_list = keys.size() == 1 && rows > 1;
  std::vector<Value> all;
  for (size_t row = 0; row < rows; ++row) {
    std::vector<Value> parts;
    for (const Value& key : keys) {
      const Value given = parameter_value(parameter++);
      parts.push_back(is_list ? given : infix(key, Operator::equal, given));
    }
    all.push_back(conjunction(std::move(parts)));
  }
  return is_list ? in_list(keys.front(), std::move(all)) : disjunction(std::move(all));
}

}  // namespace ddb::pg::queries
