#include "pg/function/memoized_order.hpp"

#include <atomic>
#include <utility>

#include "pg/function/memo.hpp"

namespace ddb::pg {

namespace {

/// nullptr: the thread is ending, and a program still runs statements.
Memo* sort_key_memo() {
  thread_local bool has_ended = false;
  struct Holder {
    Memo memo{size_t{8} << 20};
    ~Holder() { has_ended = true; }
  };
  if (has_ended) return nullptr;
  thread_local Holder holder;
  return &holder.memo;
}

}  // namespace

MemoizedOrder::MemoizedOrder(std::unique_ptr<const codec::TextOrder> order) : order_{std::move(order)} { forget_keys(); }

void MemoizedOrder::forget_keys() {
  static std::atomic<uint64_t> last = 0;
  number_ = ++last;
}

std::strong_ordering MemoizedOrder::compare(std::string_view a, std::string_view b) const {
  if (a == b) return std::strong_ordering::equal;
  if (const Memo* const memo = sort_key_memo()) {
    const auto left = memo->find(number_, a), right = memo->find(number_, b);
    if (left && right) return *left <=> *right;
  }
  const Bytes left = key(a);
  return left <=> key(b);
}

Bytes MemoizedOrder::key(std::string_view text) const {
  Memo* const memo = sort_key_memo();
  if (memo == nullptr) return order_->key(text);
  if (const auto known = memo->find(number_, text)) return Bytes{*known};
  Bytes made = order_->key(text);
  memo->add(number_, text, made);
  return made;
}

}  // namespace ddb::pg
