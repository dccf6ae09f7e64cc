#include "sql/write/trigger_queue.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "sql/parse/sql_error.hpp"
#include "sql/row/spill_queue.hpp"

namespace ddb::sql {

size_t TriggerEvent::bytes() const {
  size_t sum = sizeof *this;
  for (const std::vector<Value>* const row : {&old_row, &new_row}) {
    for (const Value& value : *row) {
      sum += sizeof value;
      if (const auto* const text = std::get_if<std::string>(&value)) sum += text->size();
      if (const auto* const blob = std::get_if<codec::Blob>(&value)) sum += blob->bytes.size();
    }
  }
  return sum;
}

void TriggerQueue::push(TriggerEvent event) {
  if (newest_bytes_ > memory_bytes) spill();
  newest_bytes_ += event.bytes();
  newest_.push_back(std::move(event));
}

SqlResult<void> TriggerQueue::append(TriggerQueue other) {
  if (!empty()) return other.for_each([this](TriggerEvent& event) { return push(std::move(event)), SqlResult<void>{}; });
  *this = std::move(other);
  return {};
}

SqlResult<void> TriggerQueue::for_each(const Visitor& visit) {
  if (spilled_ != nullptr && spilled_->error) return std::unexpected(to_sql_error(*spilled_->error));
  Bytes block;
  for (size_t i = 0; spilled_ != nullptr && i < spilled_->blocks.size(); ++i) {
    if (auto read = spilled_->file.read(spilled_->blocks[i], block); !read) return std::unexpected(to_sql_error(read.error()));
    for (BytesView rest = block; !rest.empty();) {
      auto event = take_event(rest);
      if (!event) return std::unexpected(to_sql_error(event.error()));
      if (auto done = visit(*event); !done) return done;
    }
  }
  for (TriggerEvent& event : newest_)
    if (auto done = visit(event); !done) return done;
  return {};
}

void TriggerQueue::spill() {
  if (spilled_ == nullptr) spilled_ = std::make_unique<Spilled>();
  Bytes block;
  for (const TriggerEvent& event : newest_) {
    append_plain(block, kind_of(event));
    append_plain(block, std::array{event.old_rowid, event.new_rowid});
    append_pair(block, {pack_values(event.old_row), pack_values(event.new_row)});
  }
  newest_.clear();
  newest_bytes_ = 0;
  if (const auto extent = spilled_->file.append(block)) spilled_->blocks.push_back(*extent);
  else spilled_->error = extent.error();
}

size_t TriggerQueue::kind_of(const TriggerEvent& event) {
  std::vector<TriggerEvent>& kinds = spilled_->kinds;
  const auto is_same = [&](const TriggerEvent& kind) {
    return kind.triggers == event.triggers && kind.event == event.event && kind.skipped == event.skipped &&
           (kind.assigned == event.assigned || (kind.assigned && event.assigned && *kind.assigned == *event.assigned));
  };
  const auto place = static_cast<size_t>(std::ranges::find_if(kinds, is_same) - kinds.begin());
  if (place == kinds.size())
    kinds.push_back({.triggers = event.triggers, .event = event.event, .assigned = event.assigned, .skipped = event.skipped});
  return place;
}

Result<TriggerEvent> TriggerQueue::take_event(BytesView& block) const {
  TriggerEvent event = spilled_->kinds.at(take_plain<size_t>(block));
  event.old_rowid = take_plain<int64_t>(block);
  event.new_rowid = take_plain<int64_t>(block);
  const SpillPair rows = take_pair(block);
  auto old_row = unpack_values(rows.key), new_row = unpack_values(rows.value);
  if (!old_row || !new_row) return std::unexpected((old_row ? new_row : old_row).error());
  event.old_row = *std::move(old_row);
  event.new_row = *std::move(new_row);
  return event;
}

}  // namespace ddb::sql
