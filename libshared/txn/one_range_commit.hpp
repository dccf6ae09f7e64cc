// A commit within one range is a single request (P8). This class keeps that request, and what its copies have met.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "proto/range.hpp"
#include "proto/wire.hpp"
#include "txn/calls.hpp"
#include "txn/obstacle.hpp"

namespace ddb::txn {

class OneRangeCommit {
 public:
  /// `calls` outlive it.
  explicit OneRangeCommit(Calls& calls) : calls_{calls} {}

  /// A new attempt begins, of which nothing has left yet.
  void begin_attempt() { in_doubt_ = false; }
  void set_request(std::shared_ptr<const proto::RangeRequestBody> request) { request_ = std::move(request); }
  /// Sends the request, also again. `done` has to pass its answer to note_answer().
  void send(const Bytes& anchor, Calls::Done&& done, proto::Errand errand) {
    call_ = calls_.call(anchor, request_, std::move(done), errand);
  }
  void note_answer(const Answer& answer);

  /// True if the answers leave open that a copy of the request is under way, or has been carried out.
  bool in_doubt() const { return in_doubt_; }
  /// Returns why there is no verdict yet, and whether the attempt may commit all the same.
  Calls::Trouble trouble() const;

 private:
  Calls& calls_;
  std::shared_ptr<const proto::RangeRequestBody> request_;
  Calls::CallId call_ = 0;
  bool in_doubt_ = false;
  std::optional<Obstacle> obstacle_;  // that the last answer named
};

}  // namespace ddb::txn
