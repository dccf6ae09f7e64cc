#include "sql/write/trigger_queue.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "env/yield.hpp"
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

Result<void> TriggerQueue::try_push(TriggerEvent event) {
  if (oldest_bytes_ <= memory_bytes) {
    oldest_bytes_ += event.bytes();
    oldest_.push_back(std::move(event));
    return {};
  }
  if (spilled_ == nullptr) spilled_ = std::make_unique<Spilled>();
  Bytes packed;
  append_plain(packed, kind_of(event));
  append_plain(packed, std::array{event.old_rowid, event.new_rowid});
  append_pair(packed, {pack_values(event.old_row), pack_values(event.new_row)});
  return spilled_->events.push(packed);
}

void TriggerQueue::push(TriggerEvent event) {
  if (spilled_ != nullptr && spilled_->error) return;
  if (auto pushed = try_push(std::move(event)); !pushed) spilled_->error = std::move(pushed.error());
}

SqlResult<void> TriggerQueue::append(TriggerQueue other) {
  if (!empty()) return other.for_each([this](TriggerEvent& event) { return push(std::move(event)), SqlResult<void>{}; });
  *this = std::move(other);
  return {};
}

SqlResult<void> TriggerQueue::for_each(const Visitor& visit) {
  if (spilled_ != nullptr && spilled_->error) return std::unexpected(to_sql_error(*spilled_->error));
  for (TriggerEvent& event : oldest_)
    if (auto done = visit(event); !done) return done;
  for (size_t i = oldest_.size(); i < size(); ++i) {
    auto event = env::offer_yield() ? at(i) : interruption();
    if (!event) return std::unexpected(to_sql_error(event.error()));
    if (auto done = visit(*event); !done) return done;
  }
  return {};
}

void TriggerQueue::truncate(size_t count) {
  if (count >= size()) return;
  if (count > oldest_.size()) return spilled_->events.truncate(count - oldest_.size());
  spilled_.reset();
  for (; oldest_.size() > count; oldest_.pop_back()) oldest_bytes_ -= oldest_.back().bytes();
}

size_t TriggerQueue::kind_of(const TriggerEvent& event) {
  std::vector<TriggerEvent>& kinds = spilled_->kinds;
  const auto is_same = [&](const TriggerEvent& kind) {
    return kind.triggers == event.triggers && kind.event == event.event && kind.skipped == event.skipped &&
           kind.deferred_place == event.deferred_place &&
           (kind.assigned == event.assigned || (kind.assigned && event.assigned && *kind.assigned == *event.assigned));
  };
  const auto place = static_cast<size_t>(std::ranges::find_if(kinds, is_same) - kinds.begin());
  if (place == kinds.size())
    kinds.push_back({.triggers = event.triggers,
                     .event = event.event,
                     .assigned = event.assigned,
                     .skipped = event.skipped,
                     .deferred_place = event.deferred_place});
  return place;
}

Result<TriggerEvent> TriggerQueue::at(size_t index) {
  if (index < oldest_.size()) return oldest_[index];
  auto packed = spilled_->reader.at(index - oldest_.size());
  if (!packed) return std::unexpected(packed.error());
  TriggerEvent event = spilled_->kinds.at(take_plain<size_t>(*packed));
  event.old_rowid = take_plain<int64_t>(*packed);
  event.new_rowid = take_plain<int64_t>(*packed);
  const SpillPair rows = take_pair(*packed);
  auto old_row = unpack_values(rows.key), new_row = unpack_values(rows.value);
  if (!old_row || !new_row) return std::unexpected((old_row ? new_row : old_row).error());
  event.old_row = *std::move(old_row);
  event.new_row = *std::move(new_row);
  return event;
}

}  // namespace ddb::sql
