#include "txn/write_set.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "codec/group_key.hpp"
#include "txn/makes_room.hpp"

namespace ddb::txn {

namespace {

/// K15: the first write is the anchor.
void put_first(std::vector<env::Write>& writes, const Bytes& key) {
  const auto found = key.empty() ? writes.end() : std::ranges::find(writes, key, &env::Write::key);
  if (found != writes.end()) std::rotate(writes.begin(), found, found + 1);
}

/// Moves them, unless an earlier request or attempt still has them.
std::vector<env::Write> taken_from(const Writes& writes) {
  if (writes.use_count() > 1) return *writes;
  return std::move(*std::const_pointer_cast<std::vector<env::Write>>(writes));
}

}  // namespace

void WriteSet::judge_room(const std::vector<env::Write>& writes) {
  makes_room_ = spilled_ != nullptr ? spilled_->makes_room : txn::makes_room(writes);
}

void WriteSet::assign(std::vector<env::Write> writes, bool has_read_much, const Bytes& contended) {
  bytes_ = 0;
  for (const env::Write& write : writes) bytes_ += write.key.size() + write.value.size();
  const bool may_be_large =
      spilled_ != nullptr || writes.size() > options_.staging_keys_max || bytes_ > options_.whole_bytes_max || has_read_much;
  if (may_be_large && !std::ranges::is_sorted(writes, {}, &env::Write::key)) std::ranges::sort(writes, {}, &env::Write::key);
  if (!may_be_large) put_first(writes, contended);
  writes_ = std::make_shared<std::vector<env::Write>>(std::move(writes));  // not const: see taken_from()
}

std::shared_ptr<const proto::RangeRequestBody> WriteSet::put_into(proto::CommitRequest&& request) {
  request.writes = taken_from(writes_);
  auto body = std::make_shared<proto::RangeRequestBody>(std::move(request));
  writes_ = {body, &std::get<proto::CommitRequest>(*body).writes};
  return body;
}

bool WriteSet::fits_one_request() const {
  if (spilled_ != nullptr) return false;
  return writes_->size() == 1 || (writes_->size() <= options_.whole_keys_max && bytes_ <= options_.whole_bytes_max);
}

bool WriteSet::lies_in(const env::KeySpan& range) const {
  const auto begins_there = [&](const env::SpilledWrites::Batch& batch) { return codec::contains(range, batch.first_key); };
  if (spilled_ != nullptr && !std::ranges::all_of(spilled_->batches, begins_there)) return false;
  return std::ranges::all_of(*writes_, [&](const env::Write& write) { return codec::contains(range, write.key); });
}

Timestamp WriteSet::oldest_read(Timestamp oldest) const {
  const auto rest_on = [&](const auto& written) {
    if (written.since && (!oldest || written.since < oldest)) oldest = written.since;
  };
  std::ranges::for_each(*writes_, rest_on);
  if (spilled_ != nullptr) std::ranges::for_each(spilled_->batches, rest_on);
  return oldest;
}

/// A validation looks at the transaction's own locks, too.
void WriteSet::add_steps(Steps& steps) const {
  for (size_t i = options_.pieces.keys; i < writes_->size(); i += options_.pieces.keys) steps.add((*writes_)[i].key);
  if (spilled_ == nullptr) return;
  const size_t stride = 1 + spilled_->batches.size() / Steps::keys_max;
  for (size_t i = 0; i < spilled_->batches.size(); i += stride) steps.add(spilled_->batches[i].first_key);
}

}  // namespace ddb::txn
