// A pool of reusable fiber stacks.
#pragma once

#include <boost/context/protected_fixedsize_stack.hpp>
#include <cstddef>
#include <vector>

namespace ddb::client {

/// A fiber per request would spend more on mapping its stack, and on faulting in its pages, than on the request. So as many stay
/// as were in use at once lately; release_unneeded(), called now and then, tells what lately means.
class Stacks {
 public:
  static constexpr size_t idle_min = 16;  // stay in any case

  explicit Stacks(size_t bytes) : source_{bytes} {}
  ~Stacks();
  Stacks(const Stacks&) = delete;
  Stacks& operator=(const Stacks&) = delete;

  boost::context::stack_context take();
  void give_back(boost::context::stack_context& stack);

  /// Frees what was not needed since the last call. True: there is more than idle_min left, so call again later.
  bool release_unneeded();
  size_t idle() const { return idle_.size(); }

 private:
  boost::context::protected_fixedsize_stack
      source_;  // the guard page below a stack turns an overflow into a crash instead of damage
  std::vector<boost::context::stack_context> idle_;  // the last to come back is the first to go out: its pages are warm
  size_t idle_lowest_ = 0;                           // since the last release_unneeded(): so many were never needed
};

}  // namespace ddb::client
