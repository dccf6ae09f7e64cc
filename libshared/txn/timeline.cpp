#include "txn/timeline.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/rule.hpp"

namespace ddb::txn {

Timeline::Timeline(const Options& options)
    : isolation_{options.isolation},
      is_given_{options.read_ts},
      read_ts_{options.read_ts},
      choosing_{options.read_ts && options.newest} {}

void Timeline::inherit_id(Timestamp id) {
  DDB_ASSERT(!has_read_);
  id_ = latest_read_ = id;  // P2
}

Timestamp Timeline::highest() const { return std::max({read_ts_, latest_read_, now_since_.value_or(Timestamp{}), id_}); }

Timestamp Timeline::oldest() const {
  if (current_ && choosing_) return {};
  return isolation_ == env::Isolation::read_committed && id_ ? id_ : read_ts_;
}

void Timeline::begin_read() {
  if (current_ && !has_read_) read_ts_ = current_->known(), choosing_ = true;
  if (!std::exchange(has_read_, true) && snapshot_ != env::Snapshot::fresh) read_ts_ = latest_read_;
}

bool Timeline::begin_read_now() {
  if (has_read_ || read_ts_ || snapshot_ != env::Snapshot::fresh) return false;
  has_read_ = true;
  current_.reset();
  return true;
}

void Timeline::stamp(proto::ReadRequest& request) const {
  request.wants_newest = reuses_snapshot();
  request.wants_current = current_.has_value();
  request.newest = choosing_;
  request.read_ts = read_ts_;
}

void Timeline::settle_at(Timestamp ts) {
  read_ts_ = ts;
  current_.reset();
  now_since_.reset();
}

void Timeline::read_anew() {
  forget_current();
  if (read_ts_ && !is_given_) now_since_ = std::exchange(read_ts_, {});
}

bool Timeline::takes_turn(uint64_t read) {
  if (choosing_ && chooser_ != 0 && chooser_ != read) return false;
  if (choosing_) chooser_ = read;
  return true;
}

bool Timeline::leave_choice(uint64_t read) {
  if (!choosing_ || read != chooser_) return false;
  chooser_ = 0;
  return true;
}

/// Older programs read at the least.
void Timeline::choose(const proto::ReadReply& reply) {
  choosing_ = false;
  read_ts_ = std::max(read_ts_, reply.read_ts);
  if (reply.is_fresh) current_.reset();
}

void Timeline::read_current(Timestamp known) {
  if (known && !has_read_ && !read_ts_ && !id_ && !latest_read_) current_.emplace(known);
}

void Timeline::forget_current() {
  if (current_) choosing_ = false, chooser_ = 0;
  current_.reset();
}

void Timeline::borrow_snapshot(env::Snapshot source) {
  const bool has_earlier = isolation_ == env::Isolation::read_committed && latest_read_ && id_ && !is_given_;
  if (has_earlier && !has_read_) snapshot_ = source;
}

bool Timeline::end_reuse() {
  snapshot_ = env::Snapshot::fresh;
  if (current_ && (choosing_ || !has_read_)) forget_current();
  if (!read_ts_) return false;
  now_since_ = std::exchange(read_ts_, {});
  return true;
}

Timestamp Timeline::end_statement() {
  forget_current();
  const Timestamp read_ts = now_since_.value_or(read_ts_);
  latest_read_ = std::max(latest_read_, read_ts);
  has_read_ = false;
  now_since_.reset();
  read_ts_ = {};
  return read_ts;
}

void Timeline::begin_commit() {
  if (now_since_) read_ts_ = *std::exchange(now_since_, {});  // what else has changed since then, P3 tells
  latest_read_ = std::max(latest_read_, read_ts_);
}

void Timeline::rest_on(Timestamp oldest) {
  has_read_ = static_cast<bool>(oldest);
  read_ts_ = DDB_KEEPS("P13") ? oldest : latest_read_;
}

void Timeline::raise_latest_read(Timestamp floor) { latest_read_ = std::max(latest_read_, floor); }

}  // namespace ddb::txn
