#include "mvcc/committed_cursor.hpp"

#include "base/assert.hpp"
#include "mvcc/key.hpp"
#include "mvcc/lock.hpp"
#include "mvcc/lock_mark.hpp"

namespace ddb::mvcc {

namespace {

class CommittedCursor final : public env::Cursor {
 public:
  CommittedCursor(env::State& state, const Committed& committed, BytesView end)
      : mark_{committed.attempt},
        commit_ts_{committed.commit_ts},
        versions_{state.cursor(env::Table::data, end)},
        locks_{state.cursor(env::Table::lock, end)} {}

  /// After the first time only forwards, and a short way: the locks are passed one by one.
  bool seek(BytesView key) override {
    versions_->seek(key);
    if (!is_placed_) take_lock(locks_->seek(key));
    is_placed_ = true;
    while (has_lock_ && key_ < key) take_lock(locks_->next());
    return choose();
  }

  /// A prepare that came late may have locked a key that has its version already: both go at once.
  bool next() override {
    const bool is_version = !is_lock_ || (versions_->valid() && versions_->key() == key_);
    if (is_lock_) take_lock(locks_->next());
    if (is_version) versions_->next();
    return choose();
  }

  bool seek_before(BytesView) override { return prev(); }
  bool prev() override {
    DDB_ASSERT(false);
    return false;
  }

  bool valid() const override { return is_lock_ || versions_->valid(); }
  BytesView key() const override { return is_lock_ ? key_ : versions_->key(); }
  BytesView value() const override { return is_lock_ ? value_ : versions_->value(); }

 private:
  void take_lock(bool on) {
    while (on && !mark_.is_on(locks_->value())) on = locks_->next();
    has_lock_ = on;
    if (!on) return;
    key_ = version_key(locks_->key(), commit_ts_);
    const auto lock = decode_lock(locks_->key(), locks_->value());
    value_ = lock ? encode_version(key_, version_of(*lock, commit_ts_)) : Bytes{};
  }

  bool choose() {
    is_lock_ = has_lock_ && (!versions_->valid() || key_ <= versions_->key());
    return valid();
  }

  const LockMark mark_;
  const Timestamp commit_ts_;
  const std::unique_ptr<env::Cursor> versions_;
  const std::unique_ptr<env::Cursor> locks_;
  bool is_placed_ = false;
  bool has_lock_ = false;  // locks_ is at one of the attempt's; key_ and value_ are its version
  bool is_lock_ = false;   // that comes first
  Bytes key_;
  Bytes value_;
};

}  // namespace

std::unique_ptr<env::Cursor> committed_cursor(env::State& state, const Committed& committed, BytesView end) {
  return std::make_unique<CommittedCursor>(state, committed, end);
}

}  // namespace ddb::mvcc
