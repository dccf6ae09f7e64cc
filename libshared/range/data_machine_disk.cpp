// What a range does while its rows come from the disk (OV6, OV7, OV9).
#include <algorithm>
#include <utility>

#include "base/rule.hpp"
#include "range/data_machine.hpp"
#include "range/refusals.hpp"

namespace ddb::range {

namespace {

constexpr Duration cold_lasts = std::chrono::seconds{5};  // after a scan has missed
constexpr uint64_t cold_page_bytes = 1 << 20;             // of rows that a cold scan looks at for one page, about
constexpr uint64_t assumed_row_bytes = 1 << 10;
constexpr uint64_t cold_page_keys_max = 8'192;
constexpr uint64_t cold_batch_keys_max = 1'024;  // each may cost a read

}  // namespace

void DataMachine::await_disk(TaskId id, Task& task) {
  task.confirmed = false;
  if (task.progress == nullptr) task.progress = std::make_unique<CommitProgress>();
  if (std::exchange(task.progress->has_advanced, false)) task.disk.note_progress();
  note_miss(task.request.body);
  cold_tasks_.push_back(id);
  host_.await_fetch();
}

void DataMachine::await_disk(ColdRead read) {
  cold_reads_.push_back(std::move(read));
  host_.await_fetch();
}

void DataMachine::note_miss(const proto::RangeRequestBody& body) {
  const auto* read = std::get_if<proto::ReadRequest>(&body);
  if (read != nullptr && (read->scan || !read->spans.empty())) cold_until_ = host_.now() + cold_lasts;
}

/// OV7: each attempt begins its page anew, so pages are short while scans miss.
ReadLimits DataMachine::read_limits(const proto::ReadRequest& read) const {
  ReadLimits limits = options_.read;
  if (host_.now() >= cold_until_) return limits;
  // An uneven split leaves counts that are too low, and removals then take them down to nothing.
  const bool are_counts_possible = record().versions > 0 && record().versions >= record().rows;
  const uint64_t row_bytes = are_counts_possible ? record().bytes / record().versions + 1 : assumed_row_bytes;
  const uint64_t keys =
      std::clamp<uint64_t>(cold_page_bytes / row_bytes, 1, read.scan ? cold_page_keys_max : cold_batch_keys_max);
  limits.versions_max = std::min(limits.versions_max, static_cast<uint32_t>(keys));
  return limits;
}

void DataMachine::fetched() {
  for (const TaskId id : std::exchange(cold_tasks_, {})) {
    Task& task = tasks_.at(id);
    if (task.disk.is_pending()) cold_tasks_.push_back(id);
    else if (task.latched || !DDB_KEEPS("OV6.latch")) tasks_.make_ready(id);
    else latch(id, task);  // R1: a read holds nothing, so a commit below it may be under way by now
  }
  run();
  for (ColdRead& read : std::exchange(cold_reads_, {})) {
    if (read.disk.is_pending()) cold_reads_.push_back(std::move(read));
    else request(read.from, read.body, std::move(read.disk));
  }
  const bool may_collect = collector_disk_.has_missed() && collector_.sweeping() && !barred(host_, record()) && host_.lease_valid();
  if (may_collect && wants_upkeep()) follow_collector();
  if (!cold_tasks_.empty() || !cold_reads_.empty() || collector_disk_.is_pending()) host_.await_fetch();
}

void DataMachine::list_disk_waiters(std::vector<replica::RequestToken>& out, bool is_log_slow) const {
  for (const ColdRead& read : cold_reads_) out.push_back(read.from);
  if (cold_tasks_.empty() && !applier_.awaits_disk() && !is_log_slow) return;
  for (const auto& [id, task] : tasks_.all()) {
    if (task.from.connection) out.push_back(task.from);
  }
}

}  // namespace ddb::range
