#include "backup/sorted_load.hpp"

#include <utility>
#include <vector>

namespace ddb::backup {

Result<void> SortedLoad::add(Bytes key, std::optional<Bytes> value, bool is_new) {
  constexpr size_t sorted_bytes_max = 4 << 20;
  bytes_ += key.size() + (value ? value->size() : 0) + sizeof(env::Write);
  const auto [at, added] = writes_.try_emplace(std::move(key));
  is_new = added ? is_new : at->second.kind == env::WriteKind::insert;
  if (value) {
    at->second = {is_new ? env::WriteKind::insert : env::WriteKind::put, {}, *std::move(value)};
  } else {
    at->second = {env::WriteKind::erase, {}, {}};
  }
  return bytes_ < sorted_bytes_max ? Result<void>{} : flush();
}

Result<void> SortedLoad::finish() {
  if (auto flushed = flush(); !flushed) return flushed;
  return load_->finish();
}

Result<void> SortedLoad::flush() {
  std::vector<env::Write> writes;
  while (!writes_.empty()) {
    auto node = writes_.extract(writes_.begin());
    writes.push_back({node.mapped().kind, std::move(node.key()), std::move(node.mapped().value)});
  }
  bytes_ = 0;
  return load_->write(std::move(writes));
}

}  // namespace ddb::backup
