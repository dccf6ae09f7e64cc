#include "gateway/gate.hpp"

#include "proto/overload.hpp"

namespace ddb::gateway {

using AdmissionOutcome = txn::Admission::Outcome;

sql::SqlResult<void> Gate::Pass::enter(const Account& account, std::string_view text, Instant arrived, Duration timeout,
                                       bool in_transaction, bool holds_locks) {
  if (gate_ == nullptr) return {};
  const Stake of_transaction = stake_ == Stake::none ? Stake::begun : Stake::work;
  stake_ = holds_locks ? Stake::work : in_transaction ? of_transaction : Stake::none;
  statement_ = {.id = account.session, .arrived = arrived, .timeout = timeout, .refusable = stake_ == Stake::none};
  interrupted_ = false;
  // It has spent its time behind others: in its client's pipeline, or waiting for this thread.
  if (timeout > Duration{} && net::Loop::now() >= arrived + timeout && classify(account, text))
    gate_->admission_.end(statement_, AdmissionOutcome::missed, net::Loop::now());
  if (!gate_->admission_.is_idle() && classify(account, text))
    if (auto admitted = await_turn(); !admitted) return admitted;
  *state_ = {.deadline = timeout > Duration{} ? arrived + timeout : Instant::max()};
  gate_->fibers_.statement = state_;
  return {};
}

void Gate::Pass::leave(const Account& account, std::string_view text, bool succeeded) {
  if (gate_ == nullptr) return;
  gate_->fibers_.statement = nullptr;
  const Instant deadline = std::exchange(state_->deadline, Instant::max());
  const bool missed = interrupted_ || (deadline != Instant::max() && net::Loop::now() > deadline);
  if ((!missed && gate_->admission_.is_idle()) || !classify(account, text)) return;
  AdmissionOutcome outcome = missed ? AdmissionOutcome::missed : AdmissionOutcome::in_time;
  if (state_->was_blocked || (!missed && !succeeded)) outcome = AdmissionOutcome::unknown;
  gate_->admission_.end(statement_, outcome, net::Loop::now());
  gate_->carry_out();
}

void Gate::Pass::interrupt() {
  interrupted_ = state_->is_interrupted = true;
  if (state_->wake) state_->wake();
  if (parking_) std::exchange(parking_, nullptr)->wake();
}

/// Sets the statement's kind. False: it is exempt from admission.
bool Gate::Pass::classify(const Account& account, std::string_view text) {
  if (stake_ == Stake::work) return false;
  if (statement_.kind != 0) return true;
  const auto [shape, verb] = gate_->statements_.identify(text, account.protocol);
  if (verb > Verb::erase) return false;
  statement_.kind = shape + account.key;
  return true;
}

void Gate::Pass::park() {
  const auto parking = parking_ = std::make_shared<client::Scheduler::Parking>();
  if (!gate_->fibers_.park_for(&Pauses::turn, parking)) interrupted_ = true;
  parking_ = nullptr;
}

sql::SqlResult<void> Gate::Pass::await_turn() {
  decision_.reset();
  gate_->undecided_[statement_.id] = this;
  gate_->admission_.arrive(statement_, net::Loop::now());
  gate_->carry_out();
  if (!decision_) {
    ++gate_->queued_;
    park();
  }
  if (interrupted_) {
    gate_->undecided_.erase(statement_.id);
    gate_->admission_.end(statement_, AdmissionOutcome::missed, net::Loop::now());
    gate_->carry_out();
    return std::unexpected(sql::SqlError{interruption().error(), "57014", {}});
  }
  if (!decision_->retry_after) return {};
  ++gate_->refused_;
  // A client that ignores the time to retry is answered late. Otherwise refusals would take all of the processor.
  const Duration delay = std::min(retry_at_, statement_.arrived + statement_.timeout / 2) - net::Loop::now();
  if (delay > Duration{}) {
    net::Timer timer{gate_->loop_};
    timer.after(delay, [this] { interrupt(); });
    park();
  }
  retry_at_ = net::Loop::now() + *decision_->retry_after;
  Error refusal = proto::come_back_in(*decision_->retry_after);
  refusal.message = "too many statements of this kind are running for it to finish within its timeout";
  return std::unexpected(sql::SqlError{std::move(refusal), "53000", {}});
}

void Gate::carry_out() {
  for (const txn::Admission::Decision& decision : admission_.take()) {
    Pass& pass = *undecided_.extract(decision.id).mapped();
    pass.decision_ = decision;
    if (pass.parking_) std::exchange(pass.parking_, nullptr)->wake();
  }
  if (admission_.is_idle() || ticker_.pending()) return;
  ticker_.after(std::chrono::milliseconds{10}, [this] {
    admission_.tick(net::Loop::now());
    carry_out();
  });
}

void Gate::add_to(net::Exposition& out) const {
  out.counter("ddb_statements_queued_total", "Statements that waited for admission.", queued_);
  out.counter("ddb_statements_refused_total", "Statements that were refused because they would have timed out.", refused_);
}

}  // namespace ddb::gateway
