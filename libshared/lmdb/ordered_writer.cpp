#include "lmdb/ordered_writer.hpp"

#include <algorithm>

#include "base/below.hpp"
#include "lmdb/long_rows.hpp"
#include "runs/entry.hpp"

namespace ddb::lmdb {

namespace {

constexpr size_t lifting_run = 128;           // rows, after which more are likely to come than are lifted
constexpr size_t lifted_bytes_max = 8 << 10;  // long values have pages of their own, which are not worth writing again
constexpr size_t page_head_bytes = 16;
constexpr size_t row_head_bytes = 11;  // of a node, its pointer and its padding

}  // namespace

Result<void> OrderedWriter::write(BytesView key, std::optional<BytesView> value) {
  if (run_ > 0 && !run_end_.empty() && !is_below(key, run_end_))
    if (auto ended = finish(); !ended) return ended;
  if (!value) return txn_.erase(table_, key);
  if (is_long(key)) return txn_.put(table_, key, *value);
  if (run_ >= lifting_run) return append(key, *value);
  if (run_ > 0) {
    auto done = txn_.put_next(table_, key, *value);
    return done && ++run_ == lifting_run ? lift() : done;
  }
  if (auto done = txn_.put(table_, key, *value); !done) return done;
  const PageCursor& old = txn_.old_place(table_);
  run_end_ = old.valid() ? old.key() : BytesView{};
  run_ = run_end_ == key ? 0 : 1;
  if (runs::stem_of(run_end_) != runs::stem_of(key) && std::exchange(counted_leaf_, old.leaf()) != old.leaf()) ++leaves_;
  return {};
}

/// The old rows that follow the run on its page.
Result<void> OrderedWriter::lift() {
  PageCursor old = txn_.old_place(table_);
  const char* const leaf = old.leaf();
  if (PageCursor before = old; !old.valid() || !before.prev() || before.leaf() != leaf) return {};
  size_t bytes = 0;
  for (; old.valid() && old.leaf() == leaf && bytes <= lifted_bytes_max; old.next()) {
    lifted_.emplace_back(old.key(), old.value());
    bytes += old.value().size();
  }
  if (bytes > lifted_bytes_max) lifted_.clear();
  for (const auto& [key, value] : lifted_)
    if (auto erased = txn_.erase(table_, key); !erased) return erased;
  return {};
}

Result<void> OrderedWriter::append(BytesView key, BytesView value) {
  const size_t bytes = row_head_bytes + key.size() + value.size();
  const size_t before = std::exchange(last_bytes_, bytes);
  if (bytes <= room_) {
    room_ -= bytes;
    held_.emplace_back(key, value);
    return {};
  }
  if (auto done = put_held(); !done) return done;
  const MDB_stat old = txn_.stat(table_);
  if (auto done = txn_.put_next(table_, key, value); !done) return done;
  // A split moves the last row of the full page to the new one.
  const size_t used = page_head_bytes + before + bytes;
  if (txn_.stat(table_).ms_leaf_pages > old.ms_leaf_pages && used < old.ms_psize) room_ = old.ms_psize - used;
  return {};
}

Result<void> OrderedWriter::put_held() {
  room_ = 0;
  if (!held_.empty()) std::rotate(held_.begin(), held_.end() - 1, held_.end());
  for (const auto& [key, value] : held_)
    if (auto done = txn_.put_next(table_, key, value); !done) return done;
  held_.clear();
  return {};
}

Result<void> OrderedWriter::finish() {
  run_ = 0;
  if (auto done = put_held(); !done) return done;
  for (const auto& [key, value] : lifted_)
    if (auto back = txn_.put(table_, key, value); !back) return back;
  lifted_.clear();
  return {};
}

}  // namespace ddb::lmdb
