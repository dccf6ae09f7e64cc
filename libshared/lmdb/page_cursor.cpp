#include "lmdb/page_cursor.hpp"

#include <algorithm>
#include <vector>

#include "base/below.hpp"
#include "lmdb/branch_cache.hpp"
#include "lmdb/pages.hpp"
#include "lmdb/residency.hpp"

namespace ddb::lmdb {

bool PageCursor::start() {
  valid_ = placed_ = false;
  damaged_ = 0;
  before_ = {};
  if (tree_.root == no_page) return false;
  return tree_.depth > 0 && tree_.depth <= levels_max ? true : lose(0, tree_.root);
}

/// Whoever asks for it is at `level`, and its parents are in place.
bool PageCursor::lose(size_t level, uint64_t number) {
  valid_ = placed_ = false;
  damaged_level_ = level;
  damaged_ = number;
  return false;
}

std::pair<Bytes, Bytes> PageCursor::lost() const {
  std::pair<Bytes, Bytes> span;
  for (size_t level = 0; level < damaged_level_; ++level) {
    const Level& at = path_[level];
    if (at.index > 0) span.first = node_at(at.page, false, at.index).key;
    if (at.index + 1 < at.nodes) span.second = node_at(at.page, false, at.index + 1).key;
  }
  return span;
}

bool PageCursor::enter(size_t level, uint64_t number) {
  const auto page = is_leaf(level)         ? pages_.read(number, leaf_page)
                    : branches_ != nullptr ? branches_->read(pages_, number)
                                           : pages_.read(number, branch_page);
  if (!page) return lose(level, number);
  path_[level] = {*page, 0, node_count(*page)};
  return path_[level].nodes > 0 || lose(level, number);
}

/// The first node at or above `from` whose key is not below `key`.
[[gnu::flatten]] size_t PageCursor::lower_bound(const Level& level, bool leaf, size_t from, BytesView key) const {
  size_t low = from, high = level.nodes;
  while (low < high) {
    const size_t middle = (low + high) / 2;
    is_below(node_at(level.page, leaf, middle).key, key) ? low = middle + 1 : high = middle;
  }
  return low;
}

/// Whether the first key >= `key` is in this leaf, or none is and this is the last one, or the next leaf begins with it.
bool PageCursor::is_here(BytesView key) const {
  if (!placed_) return false;
  const Level& leaf = path_[tree_.depth - 1U];
  if (key < node_at(leaf.page, true, 0).key) return !before_.empty() && before_ < key;
  if (key <= node_at(leaf.page, true, leaf.nodes - 1).key) return true;
  for (size_t level = tree_.depth - 1U; level-- > 0;) {
    const Level& at = path_[level];
    if (at.index + 1 < at.nodes) return key < node_at(at.page, false, at.index + 1).key;
  }
  return true;
}

bool PageCursor::seek(BytesView key) {
  damaged_ = 0;
  const size_t bottom = tree_.depth - 1U;
  // Rows that belong together are asked for one after the other: mostly this leaf has the next one too, or would have it.
  if (!is_here(key)) {
    if (!start()) return false;
    uint64_t number = tree_.root;
    for (size_t level = 0; level < bottom; ++level) {
      if (!enter(level, number)) return false;
      Level& at = path_[level];
      // The first key of a branch means nothing: its child has all that is below the second.
      const size_t found = lower_bound(at, false, 1, key);
      at.index = found < at.nodes && node_at(at.page, false, found).key == key ? found : found - 1;
      number = node_of(level).number;
    }
    if (!enter(bottom, number)) return false;
    placed_ = true;
  }
  Level& leaf = path_[bottom];
  leaf.index = lower_bound(leaf, true, 0, key);
  if (leaf.index < leaf.nodes) return take();
  leaf.index = leaf.nodes - 1;
  const BytesView last = node_at(leaf.page, true, leaf.index).key;
  if (!step(false)) return false;
  before_ = last;
  return true;
}

bool PageCursor::check_neighbours() {
  if (!placed_ || path_[tree_.depth - 1U].page.data() == checked_) return true;
  for (size_t level = 1; level < tree_.depth; ++level) {
    const Level& parent = path_[level - 1];
    for (size_t i = parent.index == 0 ? 1 : parent.index - 1; i < std::min(parent.index + 2, parent.nodes); i += 2) {
      const uint64_t number = node_at(parent.page, false, i).number;
      if (!pages_.read(number, is_leaf(level) ? leaf_page : branch_page)) return lose(level, number);
    }
  }
  // Those below other parents, which may have been merged by then.
  for (const bool back : {false, true}) {
    PageCursor beside = *this;
    Level& leaf = beside.path_[tree_.depth - 1U];
    leaf.index = back ? 0 : leaf.nodes - 1;
    if (!beside.step(back) && beside.damaged_ != 0) return lose(0, beside.damaged_);
  }
  checked_ = path_[tree_.depth - 1U].page.data();
  return true;
}

/// From `level` down, to the first or last row below that page.
bool PageCursor::settle(size_t level, uint64_t number, bool at_end, bool scans) {
  before_ = {};
  placed_ = false;  // a page that is not in memory ends the move halfway
  for (;; ++level) {
    if (!enter(level, number)) return false;
    path_[level].index = at_end ? path_[level].nodes - 1 : 0;
    if (is_leaf(level)) break;
    if (scans && is_leaf(level + 1)) read_ahead(level, at_end);
    number = node_of(level).number;
  }
  placed_ = true;
  return take();
}

/// The walk has come to a node of this level that refers to a leaf or to a long value. The longer it has lasted, the more of those
/// that follow are asked for. One look tells whether that is needed, so a walk in memory pays for few system calls.
void PageCursor::read_ahead(size_t level, bool back) {
  constexpr size_t nodes_max = 256;
  constexpr uint64_t pages_max = 1024;
  const bool leaf = is_leaf(level);
  Passed& passed = leaf ? long_values_ : leaves_;
  if (++passed.pages <= passed.asked) return;
  const Level& at = path_[level];
  const size_t nodes = std::min({4 * passed.pages, nodes_max, back ? at.index + 1 : at.nodes - at.index});
  std::vector<std::pair<uint64_t, uint64_t>> runs;  // first page, and how many
  uint64_t pages = 0;
  passed.asked = passed.pages - 1;
  for (size_t i = 0; i < nodes && pages < pages_max; ++i) {
    const PageNode node = node_at(at.page, leaf, back ? at.index - i : at.index + i);
    if (leaf && (node.flags & elsewhere) == 0) continue;
    const uint64_t first = leaf ? load<uint64_t>(node.value, 0) : node.number;
    const uint64_t count = leaf ? (page_header_bytes + node.number - 1) / pages_.page_bytes() + 1 : 1;
    ++passed.asked;
    pages += count;
    runs.emplace_back(first, count);
  }
  // Where only some pages are in memory, each of the others would cost an attempt (OV6).
  const ResidencyCheck* const check = ResidencyCheck::current();
  if ((check == nullptr || check->is_sampling()) && pages_.is_in_memory(runs.back().first)) return;
  if (!leaf && level > 0 && nodes == (back ? at.index + 1 : at.nodes - at.index)) {  // the next branch, too
    const Level& above = path_[level - 1];
    if (const size_t next = back ? above.index - 1 : above.index + 1; next < above.nodes)
      runs.emplace_back(node_at(above.page, false, next).number, 1);
  }
  std::ranges::sort(runs);
  for (auto run = runs.begin(); run != runs.end();) {
    auto [first, count] = *run;
    for (++run; run != runs.end() && run->first == first + count; ++run) count += run->second;
    pages_.read_ahead(first, count);
  }
}

[[gnu::noinline]] bool PageCursor::step(bool back, bool scans) {
  damaged_ = 0;
  if (!placed_) return valid_ = false;
  for (size_t level = tree_.depth; level-- > 0;) {
    Level& at = path_[level];
    if (back ? at.index == 0 : at.index + 1 == at.nodes) continue;
    back ? --at.index : ++at.index;
    if (is_leaf(level)) {
      if (scans && has_met_long_ && (node_of(level).flags & elsewhere) != 0) read_ahead(level, back);
      return take();
    }
    if (scans && is_leaf(level + 1)) {
      read_ahead(level, back);
      next_leaf_ = !back && at.index + 1 < at.nodes ? pages_.address(node_at(at.page, false, at.index + 1).number) : nullptr;
    }
    return settle(level + 1, node_of(level).number, back, scans);
  }
  return valid_ = false;
}

/// A leaf is read whole for its checksum as soon as it is entered. So each step fetches a line of the next one into the cache.
[[gnu::flatten]] bool PageCursor::next() {
  constexpr size_t line_bytes = 64;
  if (!valid_ || has_met_long_) return step(false, true);
  Level& leaf = path_[tree_.depth - 1U];
  if (leaf.index + 1 == leaf.nodes) return step(false, true);
  if (const size_t line = leaf.index * line_bytes; next_leaf_ != nullptr && line < leaf.page.size())
    __builtin_prefetch(next_leaf_ + line);
  ++leaf.index;
  return take();
}

[[gnu::flatten]] bool PageCursor::take() {
  const Level& leaf = path_[tree_.depth - 1U];
  const auto [key, number, flags, value] = node_at(leaf.page, true, leaf.index);
  node_.key = {key.data(), key.size()};  // by their parts: a copy of the whole would wait for these to be written
  node_.value = {value.data(), value.size()};
  node_.number = number;
  node_.flags = flags;
  return valid_ = (flags & elsewhere) == 0 || take_long();
}

[[gnu::noinline]] bool PageCursor::take_long() {
  has_met_long_ = true;
  const uint64_t first = load<uint64_t>(node_.value, 0);
  const auto value = verified_ == LongValues::whole ? pages_.read_long(first, node_.number)
                                                    : pages_.find_long(first, node_.number, verified_ == LongValues::header);
  if (!value) return lose(tree_.depth - 1U, first);
  node_.value = *value;
  return true;
}

}  // namespace ddb::lmdb
