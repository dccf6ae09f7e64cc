#include "sql/parse/edits.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "base/assert.hpp"

namespace ddb::sql {

void Edits::replace(size_t begin, size_t end, std::string text) {
  edits_.push_back({begin, end, std::move(text)});
  sorted_ = false;
}

void Edits::insert_first(size_t at, std::string text) {
  edits_.insert(edits_.begin(), {at, at, std::move(text)});
  sorted_ = false;
}

void Edits::overwrite(size_t begin, size_t end, std::string text) {
  std::erase_if(edits_, [&](const Edit& edit) { return edit.begin >= begin && edit.end <= end; });
  replace(begin, end, std::move(text));
}

void Edits::sort() {
  // At one place insertions come before what replaces the text behind them.
  const auto place = [](const Edit& edit) { return std::pair{edit.begin, edit.end}; };
  if (!std::exchange(sorted_, true)) std::ranges::stable_sort(edits_, {}, place);
}

std::string Edits::apply() { return apply(0, original_.size()); }

std::string Edits::apply(size_t begin, size_t end) {
  sort();
  std::string out;
  size_t at = begin;
  for (const Edit& edit : std::span{std::ranges::lower_bound(edits_, begin, {}, &Edit::begin), edits_.end()}) {
    if (edit.begin > end) break;
    if (edit.end > end) continue;
    if (edit.end <= at && edit.begin < at) continue;  // in a text that has given way
    DDB_ASSERT(edit.begin >= at);
    out += original_.substr(at, edit.begin - at);
    out += edit.text;
    at = edit.end;
  }
  return out += original_.substr(at, end - at);
}

size_t Edits::original_offset(size_t offset) const {
  size_t from = 0;  // of the original
  size_t to = 0;    // of the result
  for (const Edit& edit : edits_) {
    if (edit.begin < from) continue;
    const size_t kept = edit.begin - from;
    if (offset < to + kept) break;
    from = edit.end;
    to += kept + edit.text.size();
    if (offset < to) return edit.begin;
  }
  return std::min(from + (offset - to), original_.size());
}

}  // namespace ddb::sql
