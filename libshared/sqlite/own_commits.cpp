#include "sqlite/own_commits.hpp"

#include <utility>

namespace ddb::sqlite {

Result<int64_t> OwnCommits::data_version() {
  const Timestamp snapshot = seat_.kv().snapshot();
  const auto at = snapshot ? Result<Timestamp>{snapshot} : seat_.kv().now();
  if (!at) return std::unexpected(at.error());
  return data_version_.look(seat_.kv(), *at, seat_.catalog().schema());
}

void OwnCommits::note_commit(Timestamp at) {
  has_committed_ = true;
  ++count_;
  data_version_.note_own_commit(at);
}

void OwnCommits::note_definition() {
  if (!before_definitions_) before_definitions_ = seat_.catalog().schema();
}

void OwnCommits::end_transaction() {
  if (!before_definitions_) return;
  if (before_definitions_ != seat_.catalog().schema()) ++count_;
  data_version_.note_own_definitions(std::exchange(before_definitions_, nullptr), seat_.catalog().schema());
}

}  // namespace ddb::sqlite
