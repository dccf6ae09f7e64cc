// NOTIFY: what sessions tell each other, on whichever gateway. Those of a commit are put under one key of the metadata store, which all
// gateways that somebody listens at watch: a watch sees every value, one after the other.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "pg/define/command.hpp"
#include "pg/session/notices.hpp"
#include "pg/session/state.hpp"

namespace ddb::pg {

constexpr const char* notification_key = "notify";
constexpr size_t notification_bytes_max = 7'999;  // of a payload

struct Notification {
  uint32_t process = 0;
  std::string channel;
  std::string payload;

  bool operator==(const Notification&) const = default;
};

/// Of a value of that key.
std::vector<Notification> read_notifications(BytesView bytes);

/// What one session sends and listens to. Not thread-safe.
class Notifications {
 public:
  Notifications(const SessionState& state, Notices& notices) : state_{state}, notices_{notices} {}

  /// LISTEN and UNLISTEN. They take effect when the transaction commits.
  Tag listen(const ListenCommand& command);
  /// Those that the client listens to, as of its last commit.
  std::vector<std::string> channels() const { return {channels_.begin(), channels_.end()}; }
  /// Sent when the transaction commits; twice the same is once.
  SqlResult<void> notify(std::string channel, std::string payload);

  struct Mark {
    size_t listens = 0;
    size_t notifications = 0;
  };
  Mark mark() const { return {listens_.size(), notifications_.size()}; }
  /// Drops each listen() and notify() since the mark.
  void undo_to(const Mark& mark);
  void end_transaction(bool committed);

  /// Keeps it for take_heard(), if the client listens to its channel.
  void hear(const Notification& notification);
  bool has_heard() const { return !heard_.empty(); }
  std::vector<Notification> take_heard() { return std::exchange(heard_, {}); }

 private:
  void apply(const ListenCommand& command);

  const SessionState& state_;
  Notices& notices_;
  std::set<std::string> channels_;
  std::vector<ListenCommand> listens_;       // of the transaction
  std::vector<Notification> notifications_;  // of the transaction
  std::vector<Notification> heard_;
};

}  // namespace ddb::pg
