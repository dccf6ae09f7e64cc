// The indexes that the open transaction has created.
//
// On a table of its own, an index is filled at once. On another table it is filled after the commit (Catalog::follow), so until then a
// unique one has no entries that could refuse a duplicate, and scans take their place.
#pragma once

#include <cstdint>

#include "sql/execute/execution_context.hpp"

namespace ddb::sql {

class DraftIndexes : private ExecutionContext {
 public:
  explicit DraftIndexes(const ExecutionContext& context) : ExecutionContext{context} {}

  /// After a definition: fills or checks the indexes that `before` lacks.
  SqlResult<void> add_new(const Schema& before);
  /// Before the commit: checks the unfilled ones again, if the transaction has written rows since.
  SqlResult<void> check_unfilled();
  /// If the table has an unfilled one, pages all its rows into the stage, where INSERT OR IGNORE and its like find their conflicts.
  SqlResult<void> page_in_for_conflicts(uint64_t table);

 private:
  bool is_unfilled(const Table& table, const Index& index) const;
  SqlResult<void> check_no_duplicates(const Table& table, const Index& index);
};

}  // namespace ddb::sql
