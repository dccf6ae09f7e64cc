// The task table holds a leader's tasks, their latches, and the queue of those that may go on.
//
// A task that releases its latches makes their waiters ready. They go on only in run(), so no task is evaluated in the middle of
// another one.
#pragma once

#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "proto/range.hpp"
#include "range/latches.hpp"
#include "range/task.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

class TaskTable {
 public:
  using Tasks = std::map<TaskId, Task>;

  explicit TaskTable(size_t latched_many) : latches_{latched_many} {}

  /// Returns a number that no task or cookie of this replica has had. It is never zero.
  TaskId next_id() { return ++last_id_; }
  /// `id` is the last result of next_id(), and `bytes` is the size of the encoded request.
  Task& add(TaskId id, replica::RequestToken from, proto::RangeRequest&& request, size_t bytes);
  /// Releases the task's latches and removes it. The task lives as long as the result.
  Tasks::node_type remove(Tasks::iterator task);
  /// Removes and returns all tasks, and forgets all latches and the queue.
  Tasks take_all();

  Task& at(TaskId id) { return tasks_.at(id); }
  Tasks::iterator find(TaskId id) { return tasks_.find(id); }
  Tasks::iterator end() { return tasks_.end(); }
  const Tasks& all() const { return tasks_; }
  bool empty() const { return tasks_.empty(); }
  size_t size() const { return tasks_.size(); }
  /// Returns the size of all encoded requests.
  size_t bytes() const { return bytes_; }

  /// Upkeep takes latches too, under an id that has no task. Give them up by release() or unlatch(), which queue their waiters.
  Latches& latches() { return latches_; }
  const Latches& latches() const { return latches_; }
  void release(TaskId owner) { latches_.release(owner, ready_); }
  /// Releases the task's latches, if it has any, and drops what was valid only under them.
  void unlatch(TaskId id, Task& task);

  void make_ready(TaskId id) { ready_.push_back(id); }
  /// Calls `proceed` with each ready id in order, including those that become ready meanwhile.
  void run(const auto& proceed) {
    while (!ready_.empty()) {
      std::vector<TaskId> due = std::exchange(ready_, {});
      for (const TaskId id : due) proceed(id);
      due.clear();
      if (ready_.empty()) ready_.swap(due);  // for its memory
    }
  }
  /// OV13: frees the spare memory of the queue.
  void shrink() { ready_.shrink_to_fit(); }

 private:
  Tasks tasks_;
  size_t bytes_ = 0;
  TaskId last_id_ = 0;
  Latches latches_;
  std::vector<TaskId> ready_;
};

}  // namespace ddb::range
