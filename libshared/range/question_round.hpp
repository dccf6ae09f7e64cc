// A question round lets many tasks share one question to the oracle or to a quorum.
//
// An answer serves only the tasks that joined before its question was sent. The others wait for the next question.
#pragma once

#include <utility>
#include <vector>

#include "range/task.hpp"

namespace ddb::range {

class QuestionRound {
 public:
  void join(TaskId id) { joined_.push_back(id); }
  /// Returns true if tasks have joined and no question is under way.
  bool is_due() const { return cookie_ == 0 && !joined_.empty(); }
  /// Returns the cookie of the question under way, or zero.
  TaskId cookie() const { return cookie_; }

  /// Notes that a question is sent for all tasks that have joined.
  void begin(TaskId cookie) {
    cookie_ = cookie;
    asked_ = take_joined();
  }
  /// Ends the question under way, and returns the tasks that it was sent for.
  std::vector<TaskId> end() {
    cookie_ = 0;
    return std::exchange(asked_, {});
  }
  /// Removes and returns the tasks that wait for the next question.
  std::vector<TaskId> take_joined() { return std::exchange(joined_, {}); }

 private:
  TaskId cookie_ = 0;
  std::vector<TaskId> asked_;
  std::vector<TaskId> joined_;
};

}  // namespace ddb::range
