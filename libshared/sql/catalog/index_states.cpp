#include "sql/catalog/index_states.hpp"

#include <algorithm>
#include <utility>

#include "sql/catalog/change_checks.hpp"
#include "sql/row/attempts.hpp"

namespace ddb::sql {

std::unexpected<Error> index_dropped_meanwhile() {
  return fail(SqlState::object_in_use, "the index was dropped while it was being built");
}

Result<uint64_t> step_index(SchemaPublisher& publisher, IndexRef ref, IndexState from, IndexState to) {
  uint64_t since = 0;
  const auto edit = [&](Table& table, uint64_t version) {
    const auto index = std::ranges::find(table.indexes, ref.index, &Index::id);
    const bool is_there = index != table.indexes.end() && index->state == from;
    since = is_there ? version : 0;
    if (!is_there) return false;
    index->state = to;
    index->moved = version;
    return true;
  };
  if (auto done = publisher.alter(ref.table, edit, {}); !done) return std::unexpected(done.error());
  return since;
}

Result<void> open_index(SchemaPublisher& publisher, IndexRef ref, uint64_t filled) {
  bool is_open = false;
  const auto edit = [&](Table& table, uint64_t version) {
    const auto index = std::ranges::find(table.indexes, ref.index, &Index::id);
    is_open = index != table.indexes.end() && (index->state == IndexState::public_ || index->moved == filled);
    if (!is_open || std::exchange(index->state, IndexState::public_) == IndexState::public_) return false;
    index->moved = version;
    return true;
  };
  if (auto done = publisher.alter(ref.table, edit, {}); !done) return done;
  return is_open ? Result<void>{} : index_dropped_meanwhile();
}

Result<void> retire_index(SchemaPublisher& publisher, GatewaySchema& gateway, IndexRef ref) {
  return with_attempts(change_attempts_max, [&](int) -> Attempted<> {
    const auto schema = gateway.schema();
    const Index* index = find_index(*schema, ref);
    if (index == nullptr || index->state == IndexState::delete_only) return {};
    const auto next = index->state == IndexState::public_ ? IndexState::write_only : IndexState::delete_only;
    if (auto done = step_index(publisher, ref, index->state, next); !done) return std::unexpected(done.error());
    return schema_keeps_changing();
  });
}

}  // namespace ddb::sql
