#include "sql/write/commit_file.hpp"

#include "codec/group_key.hpp"
#include "sql/row/sorter.hpp"
#include "txn/makes_room.hpp"
#include "txn/pieces.hpp"

namespace ddb::sql {

namespace {

constexpr size_t write_head_bytes = sizeof(env::WriteKind) + sizeof(Timestamp);

void pack_write(const BufferedWrite& write, Bytes& packed) {
  packed.clear();
  append_plain(packed, write.kind);
  append_plain(packed, write.since);
  packed += write.value;
}

std::vector<env::Write> unpack_writes(BytesView block) {
  std::vector<env::Write> writes;
  while (!block.empty()) {
    auto [key, value] = take_pair(block);
    const auto kind = take_plain<env::WriteKind>(value);
    const auto since = take_plain<Timestamp>(value);
    writes.push_back({kind, Bytes{key}, Bytes{value}, since});
  }
  return writes;
}

/// Writes each batch but the first as one block of a spill file.
class BatchWriter {
 public:
  explicit BatchWriter(size_t bytes_max) : bytes_max_{bytes_max} {}

  /// `packed`: by pack_write(). Keys must rise until end_batch().
  Result<void> add(BytesView key, BytesView packed) {
    const size_t bytes = key.size() + packed.size() - write_head_bytes;
    if (keys_ == txn::PieceBounds{}.keys || bytes_ + bytes > bytes_max_) {
      if (auto ended = end_batch(); !ended) return ended;
    }
    if (keys_++ == 0) batch_ = {Bytes{key}};
    bytes_ += bytes;
    append_pair(block_, {key, packed});
    const auto kind = take_plain<env::WriteKind>(packed);
    const auto since = take_plain<Timestamp>(packed);
    if (since && (!batch_.since || since < batch_.since)) batch_.since = since;
    room_.add(kind, key, packed.size());
    rest_.value_bytes_max = std::max(rest_.value_bytes_max, packed.size());
    return {};
  }

  Result<void> end_batch() {
    if (first_.empty()) {
      first_ = unpack_writes(block_);
    } else if (keys_ > 0) {
      const auto extent = file_->append(block_);
      if (!extent) return std::unexpected(extent.error());
      extents_.push_back(*extent);
      rest_.batches.push_back(batch_);
    }
    block_.clear();
    keys_ = bytes_ = 0;
    return {};
  }

  /// Once, after end_batch().
  CommitWrites take() {
    if (extents_.empty()) return {std::move(first_)};
    rest_.makes_room = room_.makes_room();
    rest_.read = [file = file_, extents = std::move(extents_)](size_t batch) -> Result<std::vector<env::Write>> {
      Bytes block;
      if (auto read = file->read(extents[batch], block); !read) return std::unexpected(read.error());
      return unpack_writes(block);
    };
    return {std::move(first_), std::make_shared<env::SpilledWrites>(std::move(rest_))};
  }

 private:
  const size_t bytes_max_;
  const std::shared_ptr<SpillFile> file_ = std::make_shared<SpillFile>(MemoryUse::transaction);
  std::vector<SpillFile::Extent> extents_;
  std::vector<env::Write> first_;
  env::SpilledWrites rest_;
  txn::RoomTally room_;
  env::SpilledWrites::Batch batch_;  // the open one, as are the members below
  Bytes block_;
  size_t keys_ = 0;
  size_t bytes_ = 0;
};

}  // namespace

Result<CommitWrites> write_commit_file(const WriteBuffer& buffer, const SpillPolicy& policy) {
  BatchWriter batches{std::min(txn::PieceBounds{}.bytes, policy.bytes_max)};
  Sorter grouped;  // GR6: their stored keys have another order
  SpillPacer pacer{policy};
  Result<void> done;
  Bytes packed;
  buffer.visit({}, false, [&](BytesView key, const BufferedWrite& write) {
    pack_write(write, packed);
    done = codec::is_logical(key) ? grouped.add(codec::stored_key(key), packed) : batches.add(key, packed);
    if (done) done = pacer.step(packed.size());
    return done.has_value();
  });
  if (done) done = buffer.status();
  if (done) done = batches.end_batch();
  while (done) {
    const auto pair = grouped.next();
    if (!pair) return std::unexpected(pair.error());
    if (!*pair) break;
    done = batches.add((*pair)->key, (*pair)->value);
    if (done) done = pacer.step((*pair)->value.size());
  }
  if (done) done = batches.end_batch();
  if (!done) return std::unexpected(done.error());
  return batches.take();
}

Result<Timestamp> commit_writes(env::KvTxn& txn, CommitWrites writes) {
  const bool reads_rest = writes.rest != nullptr && !txn.attach(writes.rest);
  for (size_t i = 0; reads_rest && i < writes.rest->batches.size(); ++i) {
    auto batch = writes.rest->read(i);
    if (!batch) return std::unexpected(batch.error());
    std::ranges::move(*batch, std::back_inserter(writes.first));
  }
  return txn.commit(std::move(writes.first));
}

}  // namespace ddb::sql
