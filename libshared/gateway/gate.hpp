// Makes statements of all protocols wait, run or fail as txn::Admission decides.
#pragma once

#include <map>
#include <memory>
#include <string_view>

#include "gateway/statements.hpp"
#include "sql/parse/answer.hpp"
#include "txn/admission.hpp"

namespace ddb::gateway {

/// Used on its loop's thread. Until a statement misses its deadline, each costs two readings of the clock.
class Gate {
 public:
  Gate(net::Loop& loop, TimedFibers& fibers, Statements& statements)
      : loop_{loop}, fibers_{fibers}, statements_{statements}, ticker_{loop} {}

  /// What a session has at stake (OV3).
  enum class Stake : uint8_t {
    none,
    begun,  // a transaction that has run nothing: the statement may wait, but is not refused
    work,   // earlier statements or locks: it runs at once
  };

  /// One session's way through the gate.
  class Pass {
   public:
    /// `gate` must outlive it; null: every statement runs at once.
    explicit Pass(Gate* gate) : gate_{gate} {}

    /// In the statement's fiber, which may wait here. `timeout` counts from `arrived`; zero: none.
    /// `holds_locks`: true if the session holds locks although it has no open transaction.
    /// Errors: try_again (53000), with a time to retry; failed (57014): interrupted.
    sql::SqlResult<void> enter(const Account& account, std::string_view text, Instant arrived, Duration timeout,
                               bool in_transaction, bool holds_locks = false);
    /// After each successful enter(), in the same fiber and with the same text.
    void leave(const Account& account, std::string_view text, bool succeeded);
    /// The statement has timed out or was cancelled, or the client is gone.
    void interrupt();

   private:
    friend class Gate;
    bool classify(const Account& account, std::string_view text);
    sql::SqlResult<void> await_turn();
    void park();

    Gate* const gate_;
    const std::shared_ptr<client::StatementState> state_ = std::make_shared<client::StatementState>();
    txn::Admission::Statement statement_;
    std::optional<txn::Admission::Decision> decision_;
    std::shared_ptr<client::Scheduler::Parking> parking_;  // while it waits
    Stake stake_ = Stake::none;
    bool interrupted_ = false;
    Instant retry_at_{};  // as the client was last told
  };

  void add_to(net::Exposition& out) const;

 private:
  void carry_out();

  net::Loop& loop_;
  TimedFibers& fibers_;
  Statements& statements_;
  txn::Admission admission_;
  std::map<uint64_t, Pass*> undecided_;  // by session
  net::Timer ticker_;
  uint64_t queued_ = 0;
  uint64_t refused_ = 0;
};

}  // namespace ddb::gateway
