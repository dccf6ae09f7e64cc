#include "sql/execute/retry_policy.hpp"

#include <doctest/doctest.h>

TEST_CASE("K13: an attempt that has locked more rows than any before is not counted") {
  ddb::sql::RetryBudget budget{3, 5};
  budget.count_failure(5);
  CHECK(budget.attempt() == 2);
  for (size_t rows = 6; rows < 100; ++rows) budget.count_failure(rows);
  CHECK(budget.allows_retry());
  budget.count_failure(50);
  CHECK_FALSE(budget.allows_retry());
}
