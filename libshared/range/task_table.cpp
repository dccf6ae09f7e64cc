#include "range/task_table.hpp"

#include "base/assert.hpp"

namespace ddb::range {

Task& TaskTable::add(TaskId id, replica::RequestToken from, proto::RangeRequest&& request, size_t bytes) {
  DDB_ASSERT(id == last_id_);
  DDB_ASSERT(tasks_.empty() || tasks_.rbegin()->first < id);
  bytes_ += bytes;
  return tasks_.try_emplace(tasks_.end(), id, from, std::move(request), bytes)->second;
}

TaskTable::Tasks::node_type TaskTable::remove(Tasks::iterator task) {
  unlatch(task->first, task->second);
  DDB_ASSERT(bytes_ >= task->second.bytes);
  bytes_ -= task->second.bytes;
  DDB_ASSERT(tasks_.size() > 1 || bytes_ == 0);
  return tasks_.extract(task);
}

TaskTable::Tasks TaskTable::take_all() {
  bytes_ = 0;
  latches_.clear();
  ready_.clear();
  return std::exchange(tasks_, {});
}

/// What it writes may be read again: a timestamp that it has taken is too old (R3).
void TaskTable::unlatch(TaskId id, Task& task) {
  if (!std::exchange(task.latched, false)) return;
  latches_.release(id, ready_);
  task.fresh = {};
  task.progress = nullptr;
}

}  // namespace ddb::range
