#include "txn/validated_reads.hpp"

#include <algorithm>

namespace ddb::txn {

void ValidatedReads::add(env::KeySpan span, uint32_t step) {
  if (entries_.size() - ended_ <= spans_max_) entries_.push_back({SpanSet{spans_max_}, step});
  entries_.back().spans.add(std::move(span));
}

bool ValidatedReads::add_existing(const Bytes& key, uint32_t step) {
  constexpr size_t existing_max = 4'096;
  if (existing_.size() >= existing_max) return existing_.contains(key);
  if (const auto [at, is_new] = existing_.insert(key); is_new) existing_steps_.emplace_back(step, at);
  return true;
}

void ValidatedReads::end_statement(Timestamp read_ts) {
  for (; ended_ < entries_.size(); ++ended_) entries_[ended_].since = read_ts;
}

void ValidatedReads::repeat_statement() { entries_.erase(entries_.begin() + static_cast<ptrdiff_t>(ended_), entries_.end()); }

void ValidatedReads::forget_after(uint32_t step) {
  while (!entries_.empty() && entries_.back().step > step) entries_.pop_back();
  ended_ = std::min(ended_, entries_.size());
  for (; !existing_steps_.empty() && existing_steps_.back().first > step; existing_steps_.pop_back())
    existing_.erase(existing_steps_.back().second);
}

std::vector<ValidatedReads::Entry> ValidatedReads::take() {
  ended_ = 0;
  return std::exchange(entries_, {});
}

}  // namespace ddb::txn
