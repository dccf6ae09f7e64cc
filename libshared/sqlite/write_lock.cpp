#include "sqlite/write_lock.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/node_search.hpp"
#include "sqlite/answer.hpp"

namespace ddb::sqlite {

namespace {

constexpr Duration writer_patience = std::chrono::seconds{30};
/// If this thread has left the other writer idle, only another one could end it, or have it give up its rows (WL5).
constexpr Duration writer_patience_within_thread = 3 * WriteLock::least_wait;
/// WL4: after this time a holder is stalled although another thread could continue it. It is below the usual busy timeout of 5 s.
constexpr Duration idle_before_stalled = std::chrono::seconds{3};

/// Queries that differ only in their literals have the same.
uint64_t digest_of_shape(std::string_view query) { return mix(1, std::string_view{sql::without_values(query)}); }

}  // namespace

WriteLock::WriteLock(ClusterClient& home, const Seat& seat, const std::atomic<bool>& interrupted)
    : home_{home},
      seat_{seat},
      shared_{*seat.shared},
      interrupted_{interrupted},
      idle_timer_{home.loop()},
      rowids_{home.fibers(), seat} {}

Result<void> WriteLock::take(Duration wait, std::string_view statement) {
  constexpr size_t opening_bytes_max = 128;
  const uint64_t opening = digest_of_shape(statement.substr(0, opening_bytes_max));
  if (!lock_ && writers() != Writers::concurrent) rowids_.expect(opening);
  wanted_to_write_ = true;
  const std::thread::id self = std::this_thread::get_id();
  if (shared_.first_writer == std::thread::id{}) shared_.first_writer = self;
  shared_.has_other_writers = shared_.has_other_writers || shared_.first_writer != self;

  // A pool of threads may run the holder's next statement on another one, so the holder gets its time there.
  if (!lock_ && lender() != nullptr && shared_.has_other_writers) {
    if (auto taken = acquire(idle_before_lending); !taken && taken.error().code != Code::busy) return taken;
  }
  if (WriteLock* const holder = lock_ ? nullptr : lender()) {
    if (!shared_.has_other_writers || net::Loop::now() - holder->idle_since_ >= idle_before_lending) holder->lend();
  }
  if (!lock_) {
    net::Timer timer{home_.loop()};
    if (wait > least_wait && shared_.holder != nullptr) watch_holder(timer, self);
    if (auto taken = acquire(wait); !taken) return taken;
  }
  DDB_ASSERT(lock_ != nullptr);
  state_ = State::held;
  shared_.lenders.erase(this);
  if (writers() != Writers::concurrent) rowids_.begin(opening);
  return {};
}

void WriteLock::take_early(std::string_view query) {
  if (first_query_ != 0 || state_ != State::free) return;
  if (writers() != Writers::turns || shared_.first_writer == std::thread::id{}) return;
  first_query_ = digest_of_shape(query);
  const bool would_wait_in_vain = shared_.holder != nullptr && shared_.holder->thread_ == std::this_thread::get_id();
  if (shared_.begins_readers.contains(first_query_) || would_wait_in_vain || !acquire(least_wait)) return;
  state_ = State::early;
  idle_timer_.after(idle_before_lending, [this] { state_ == State::early ? release() : lend_if_idle(); });
}

Result<void> WriteLock::acquire(Duration wait) {
  DDB_ASSERT(lock_ == nullptr);
  auto locked = home_.lock_database(shared_.name, wait, interrupted_, seat_.session->identity());
  if (!locked) return std::unexpected(locked.error());
  lock_ = *std::move(locked);
  shared_.holder = this;
  return {};
}

WriteLock* WriteLock::lender() const {
  WriteLock* const holder = shared_.holder;
  if (holder == nullptr || holder->is_exclusive() || !holder->is_idle_ || holder->thread_ != std::this_thread::get_id())
    return nullptr;
  return holder->lending_ == Lending::within_thread || holder->lending_ == Lending::when_idle || is_lent() ? holder : nullptr;
}

/// WL4: makes a stalled holder lend the lock, for as long as `timer` exists. A timer lets the waiter keep its place in the queue.
void WriteLock::watch_holder(net::Timer& timer, std::thread::id waiter) {
  timer.after(idle_before_lending, [this, &timer, waiter] {
    if (WriteLock* const holder = shared_.holder; holder != nullptr && holder->is_idle_) {
      const bool may = holder->lending_ == Lending::when_stalled ? holder->thread_ == waiter : holder->lending_ != Lending::never;
      const Duration idle = net::Loop::now() - holder->idle_since_;
      if (may && (!shared_.has_other_writers || idle >= idle_before_stalled)) holder->lend();
    }
    watch_holder(timer, waiter);
  });
}

bool WriteLock::shares_thread_with_lender() const {
  return std::ranges::any_of(
      shared_.lenders, [&](const WriteLock* other) { return other != this && other->thread_ == std::this_thread::get_id(); });
}

Duration WriteLock::least_wait_of_writer() const {
  return shares_thread_with_lender() && !is_lent() ? writer_patience_within_thread : writer_patience;
}

bool WriteLock::lends_for_row() const { return is_held() && lending_ == Lending::when_idle && !shares_thread_with_lender(); }

void WriteLock::lend() {
  const bool has_written = is_held();
  release();
  if (!has_written) return;
  state_ = State::lent;
  shared_.lenders.insert(this);
}

/// Before the next writer can ask for them.
void WriteLock::return_rowids() {
  is_idle_ = false;
  rowids_.wait();
  if (is_held()) rowids_.end();
  rowids_.wait();
}

void WriteLock::release() {
  if (is_held()) rowids_.end();
  lock_.reset();
  state_ = State::free;
  shared_.lenders.erase(this);
  if (shared_.holder == this) shared_.holder = nullptr;
}

void WriteLock::end_transaction() {
  if (is_held()) return_rowids();
  const bool had_lock = lock_ != nullptr;
  if (is_exclusive() && (is_held() || state_ == State::kept)) state_ = State::kept, lending_ = Lending::never;
  else release();
  if (had_lock) home_.loop_lock().flush();  // the next writer is not to wait while the program computes
  std::set<uint64_t>& known = shared_.begins_readers;
  if (first_query_ != 0 && wanted_to_write_) known.erase(first_query_);
  if (first_query_ != 0 && !wanted_to_write_) {
    if (known.size() >= begins_readers_max) known.clear();
    known.insert(first_query_);
  }
  first_query_ = 0;
  wanted_to_write_ = false;
}

void WriteLock::set_exclusive(bool on) {
  wants_exclusive_ = on;
  if (is_exclusive() && is_held()) lending_ = Lending::never;
  if (!on && state_ == State::kept) end_transaction();
}

void WriteLock::begin_statement() {
  is_idle_ = false;
  if (lock_ && lock_->is_lost()) lend();
}

void WriteLock::end_statement(Lending lending) {
  if (!lock_) return;
  is_idle_ = true;
  idle_since_ = net::Loop::now();
  thread_ = std::this_thread::get_id();
  lending_ = state_ == State::early ? Lending::when_idle : is_exclusive() ? Lending::never : lending;
  if (lending_ == Lending::when_idle && !idle_timer_.pending())
    idle_timer_.after(idle_before_lending, [this] { lend_if_idle(); });
}

/// The timer is not set anew for each statement, so it may be early.
void WriteLock::lend_if_idle() {
  if (!lock_ || !is_idle_ || lending_ != Lending::when_idle) return;
  const Duration left = idle_since_ + idle_before_lending - net::Loop::now();
  if (left <= Duration::zero()) lend();
  else idle_timer_.after(left, [this] { lend_if_idle(); });
}

}  // namespace ddb::sqlite
