// Lets the caller of a session take back what functions have done outside of SQL, when the session runs a statement again (K13).
#pragma once

namespace ddb::sql {

class RowSink;

/// Follows the attempts of one session's statements. A statement that runs within another one begins and ends in between.
class AttemptWatcher {
 public:
  virtual ~AttemptWatcher() = default;
  virtual void begin_attempt() = 0;
  /// Takes back what has happened since the innermost begin_attempt(). False: that is impossible, so the statement must not run again.
  /// May suspend the caller, and must not use the session.
  virtual bool undo_attempt() = 0;
  virtual void end_attempt() = 0;
  /// From now on, each message that the client gets beside rows is also passed to `sink`, as a row. nullptr: no longer.
  virtual void copy_messages_to(RowSink* sink) = 0;
};

/// The scope of a loop that repeats a statement.
class AttemptScope {
 public:
  /// `watcher` may be nullptr.
  explicit AttemptScope(AttemptWatcher* watcher) : watcher_{watcher} {
    if (watcher_ != nullptr) watcher_->begin_attempt();
  }
  ~AttemptScope() {
    if (watcher_ != nullptr) watcher_->end_attempt();
  }
  AttemptScope(const AttemptScope&) = delete;
  AttemptScope& operator=(const AttemptScope&) = delete;

  /// Call it before each repetition. False: there must be none.
  bool undo() const { return watcher_ == nullptr || watcher_->undo_attempt(); }

 private:
  AttemptWatcher* const watcher_;
};

/// The scope in which messages are copied.
class MessageCopy {
 public:
  /// Either may be nullptr.
  MessageCopy(AttemptWatcher* watcher, RowSink* sink) : watcher_{sink != nullptr ? watcher : nullptr} {
    if (watcher_ != nullptr) watcher_->copy_messages_to(sink);
  }
  ~MessageCopy() {
    if (watcher_ != nullptr) watcher_->copy_messages_to(nullptr);
  }
  MessageCopy(const MessageCopy&) = delete;
  MessageCopy& operator=(const MessageCopy&) = delete;

 private:
  AttemptWatcher* const watcher_;
};

}  // namespace ddb::sql
