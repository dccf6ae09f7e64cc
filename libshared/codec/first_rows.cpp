#include "codec/first_rows.hpp"

#include <algorithm>
#include <utility>

namespace ddb::codec {

bool FirstRows::offer(BytesView key, SelectedRow& row) {
  const bool is_full = first_.size() == selection_.first;
  std::optional<int64_t> leading;
  part_.clear();
  for (const SelectOrder& term : selection_.order) {
    ValueView value;
    if (!row.read(term.column, value)) return false;
    if (const auto* integer = std::get_if<int64_t>(&value); integer != nullptr && part_.empty()) {
      const bool is_known = is_full && first_.front().leading;
      if (is_known && (term.descending ? *integer < *first_.front().leading : *integer > *first_.front().leading)) return true;
      leading = *integer;
    }
    part_.push_back(is_null(value) == term.nulls_last ? '1' : '0');
    append_key_part(part_, value, {.collation = term.collation, .descending = term.descending});
    if (is_full && part_ >= first_.front().place) return true;  // later terms only make it longer
  }
  const auto wanted = row.project();
  if (!wanted) return false;
  is_full ? void(std::pop_heap(first_.begin(), first_.end())) : void(first_.emplace_back());
  Ranked& last = first_.back();
  bytes_ += part_.size() + key.size() + wanted->size();
  bytes_ -= last.place.size() + last.row.key.size() + last.row.value.size();
  last.place = part_;
  last.leading = leading;
  last.number = ranked_++;
  last.row.key = key;
  last.row.value = *wanted;
  std::push_heap(first_.begin(), first_.end());
  return true;
}

std::vector<env::KeyValue> FirstRows::take() {
  bytes_ = 0;
  std::ranges::sort(first_, {}, &Ranked::number);
  std::vector<env::KeyValue> rows;
  for (Ranked& one : std::exchange(first_, {})) rows.push_back(std::move(one.row));
  return rows;
}

}  // namespace ddb::codec
