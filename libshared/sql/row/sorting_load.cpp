#include "sql/row/sorting_load.hpp"

#include "codec/key.hpp"
#include "env/span.hpp"
#include "sql/row/token_entries.hpp"

namespace ddb::sql {

namespace {

constexpr size_t sorted_batch_bytes = 1 << 20;

/// The prefix of the key's index; empty if it is not an entry that begins with a text.
BytesView index_of_text_entry(BytesView key) {
  static const char text_tag = token_prefix({}, {}).front();
  uint64_t table = 0, index = 0;
  BytesView parts = key;
  if (!codec::take_key_prefix(parts, table, index) || index == 0 || !parts.starts_with(text_tag)) return {};
  return key.substr(0, key.size() - parts.size());
}

}  // namespace

Result<void> SortingLoad::write(std::vector<env::Write> writes) {
  if (state_) state_ = batches_++ == 0 ? target_->write(std::move(writes)) : route(std::move(writes));
  return state_;
}

Result<void> SortingLoad::finish() {
  if (state_) state_ = write_held();
  return finish_others();
}

bool SortingLoad::holds(const env::KeySpan& span) const {
  auto at = spans_.upper_bound(span.start);
  if (at != spans_.end() && env::overlap(at->second, span)) return true;
  return at != spans_.begin() && env::overlap((--at)->second, span);
}

Result<void> SortingLoad::route(std::vector<env::Write> writes) {
  std::vector<env::Write> passed;
  bool overtakes = false;  // an insert would arrive before the erase that frees its key
  for (env::Write& write : writes) {
    const BytesView index = index_of_text_entry(write.key);
    if (index.empty() || write.kind == env::WriteKind::insert) {
      overtakes = overtakes || spans_.contains(index);
      passed.push_back(std::move(write));
    } else if (auto held = hold(write, index); !held) {
      return held;
    }
  }
  if (auto written = overtakes ? write_held() : Result<void>{}; !written || passed.empty()) return written;
  return target_->write(std::move(passed));
}

/// The sorter gives equal keys in any order, so a value begins with the number of its batch. The kind of the write follows.
Result<void> SortingLoad::hold(env::Write& write, BytesView index_prefix) {
  if (!spans_.contains(index_prefix)) spans_.emplace(index_prefix, tokens_beginning(index_prefix, {}));
  if (sorter_ == nullptr) sorter_ = std::make_unique<Sorter>();
  Bytes head;
  append_varint(head, batches_);
  head.push_back(static_cast<char>(write.kind));
  return sorter_->add(write.key, write.value.insert(0, head));
}

Result<void> SortingLoad::write_held() {
  const std::unique_ptr<Sorter> sorted = std::move(sorter_);
  if (sorted == nullptr) return {};
  std::vector<env::Write> writes;
  size_t bytes = 0;
  uint64_t newest = 0;  // the batch of the last write
  auto pair = sorted->next();
  for (; pair && *pair; pair = sorted->next()) {
    auto [key, value] = **pair;
    const uint64_t batch = take_varint(value);
    if (!writes.empty() && writes.back().key == key) {
      if (batch < newest) continue;
      writes.pop_back();
    } else if (bytes >= sorted_batch_bytes) {
      if (auto written = target_->write(std::exchange(writes, {})); !written) return written;
      bytes = 0;
    }
    newest = batch;
    writes.push_back({static_cast<env::WriteKind>(value.front()), Bytes{key}, Bytes{value.substr(1)}});
    bytes += sizeof(env::Write) + key.size() + value.size();
  }
  auto written = pair ? target_->write(std::move(writes)) : std::unexpected(pair.error());
  if (written) spans_.clear();
  return written;
}

}  // namespace ddb::sql
