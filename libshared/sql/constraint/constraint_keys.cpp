#include "sql/constraint/constraint_keys.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "codec/key.hpp"

namespace ddb::sql {

namespace {

Bytes spilled_form(const ConstraintKeys::Key& key) {
  Bytes bytes;
  append_constraint(bytes, key.first);
  return bytes + key.second;
}

}  // namespace

void append_constraint(Bytes& key, ConstraintId id) {
  codec::append_prefix_id(key, id.child);
  codec::append_prefix_id(key, 2 * id.number + (id.beyond ? 1 : 0));
}

ConstraintId take_constraint(BytesView& key) {
  uint64_t child = 0, rest = 0;
  DDB_ASSERT(codec::take_prefix_id(key, child));
  DDB_ASSERT(codec::take_prefix_id(key, rest));
  return {rest % 2 == 1, child, rest / 2};
}

size_t constraint_batch_size(const SpillPolicy& policy) {
  constexpr size_t key_bytes = 256;  // with the copies that its check makes
  return std::max<size_t>(std::min(policy.bytes_max, MemoryBudget::of_process().capacity() / 32) / key_bytes, 2);
}

Result<void> ConstraintKeys::insert(Key key, const SpillPolicy& policy) {
  recent_.insert(std::move(key));
  if (recent_.size() <= constraint_batch_size(policy)) return {};
  if (older_ == nullptr) older_ = std::make_unique<WriteBuffer>();
  for (const Key& one : std::exchange(recent_, {}))
    if (const Bytes bytes = spilled_form(one); older_->find(bytes) == nullptr) older_->put(bytes, {});
  return older_->spill(policy);
}

Result<bool> ConstraintKeys::contains(const Key& key) const {
  if (recent_.contains(key)) return true;
  if (older_ == nullptr) return false;
  const bool found = older_->find(spilled_form(key)) != nullptr;
  const auto read = older_->status();
  return read ? Result<bool>{found} : std::unexpected(read.error());
}

Result<void> ConstraintKeys::for_each_older(const SpillPolicy& policy,
                                            const std::function<Result<void>(const Batch&)>& take) const {
  const size_t batch_size = constraint_batch_size(policy);
  Batch batch;
  Result<void> taken;
  older_->visit({}, false, [&](BytesView key, const BufferedWrite&) {
    const ConstraintId id = take_constraint(key);
    batch.emplace_hint(batch.end(), id, key);
    if (batch.size() == batch_size) taken = take(std::exchange(batch, {}));
    return taken.has_value();
  });
  if (taken) taken = older_->status();
  return taken && !batch.empty() ? take(batch) : taken;
}

}  // namespace ddb::sql
