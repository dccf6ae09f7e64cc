// A transaction waits for at most one timestamp at a time. This class knows whether it waits, and whether the caller has yet to
// hear of that.
#pragma once

#include <utility>

#include "base/ids.hpp"

namespace ddb::txn {

class WantedTimestamp {
 public:
  /// What the caller has yet to be told. The fields are those of Effects.
  struct Notice {
    bool want_timestamp = false;
    Timestamp known_above;
    bool spare_will_do = false;
  };

  /// Asks for a timestamp, unless one is wanted already.
  void ask(Timestamp known_above = {});
  /// P14: says whether a spare timestamp may answer the request.
  void allow_spare(bool allowed) { notice_.spare_will_do = allowed; }
  bool is_wanted() const { return is_wanted_; }
  /// Ends the wait. Returns false if there was none, so that an answer is late.
  bool end() { return std::exchange(is_wanted_, false); }

  /// A new statement begins, which must not read at a timestamp that was requested before.
  void mark_stale() { is_stale_ = is_wanted_; }
  /// Returns whether the answer is stale, and forgets that.
  bool take_stale() { return std::exchange(is_stale_, false); }

  bool has_notice() const { return notice_.want_timestamp; }
  Notice take_notice() { return std::exchange(notice_, {}); }
  /// A request that the caller has not taken never leaves.
  void withdraw_notice() { notice_.want_timestamp = false; }

 private:
  bool is_wanted_ = false;
  bool is_stale_ = false;  // the wanted one was requested before the present statement began
  Notice notice_;
};

}  // namespace ddb::txn
