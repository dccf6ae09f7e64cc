#include "pg/session/notifications.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

namespace {

/// Three texts for each, with a NUL behind it, which none has.
Bytes notifications_text(const std::vector<Notification>& notifications) {
  Bytes out;
  for (const auto& [process, channel, payload] : notifications) {
    for (const std::string& text : {std::to_string(process), channel, payload}) (out += text).push_back('\0');
  }
  return out;
}

}  // namespace

std::vector<Notification> read_notifications(BytesView bytes) {
  std::vector<Notification> out;
  const auto text = [&] {
    const BytesView taken = bytes.substr(0, bytes.find('\0'));
    bytes.remove_prefix(std::min(taken.size() + 1, bytes.size()));
    return taken;
  };
  while (!bytes.empty()) {
    Notification& one = out.emplace_back();
    const BytesView process = text();
    std::from_chars(process.begin(), process.end(), one.process);
    one.channel = text();
    one.payload = text();
  }
  return out;
}

Tag Notifications::listen(const ListenCommand& command) {
  if (!command.listens) {
    listens_.push_back(command);
    return "UNLISTEN";
  }
  if (!state_.surroundings.listen || state_.surroundings.locks.meta == nullptr)
    return refuse("0A000", "LISTEN is not supported here");
  if (const auto heard = state_.surroundings.listen(state_.surroundings.locks); !heard)
    return std::unexpected(sql::to_sql_error(heard.error()));
  listens_.push_back(command);
  return "LISTEN";
}

SqlResult<void> Notifications::notify(std::string channel, std::string payload) {
  if (channel.empty()) return refuse("22023", "channel name cannot be empty");
  if (channel.size() > 63) return refuse("22023", "channel name too long");
  if (payload.size() > notification_bytes_max) return refuse("22023", "payload string too long");
  if (state_.surroundings.locks.meta == nullptr) return refuse("0A000", "NOTIFY is not supported here");
  Notification one{state_.surroundings.process, std::move(channel), std::move(payload)};
  if (std::ranges::count(notifications_, one) == 0) notifications_.push_back(std::move(one));
  return {};
}

void Notifications::undo_to(const Mark& mark) {
  listens_.resize(std::min(listens_.size(), mark.listens));
  notifications_.resize(std::min(notifications_.size(), mark.notifications));
}

void Notifications::apply(const ListenCommand& command) {
  if (command.listens) channels_.insert(command.channel);
  else if (command.channel.empty()) channels_.clear();
  else channels_.erase(command.channel);
}

void Notifications::end_transaction(bool committed) {
  if (!committed) return undo_to({});
  if (!listens_.empty()) {
    for (const ListenCommand& command : std::exchange(listens_, {})) apply(command);
    std::erase_if(heard_, [&](const Notification& one) { return !channels_.contains(one.channel); });
  }
  if (notifications_.empty()) return;
  const auto all = std::exchange(notifications_, {});
  const auto sent = state_.surroundings.locks.meta->txn(
      {}, {{.key = notification_key, .value = notifications_text(all), .end = {}, .lease = {}}});
  if (!sent)
    notices_.notice(Severity::warning, "58000",
                    "the transaction was committed, but its NOTIFY may be lost: " + sent.error().message);
}

void Notifications::hear(const Notification& notification) {
  if (channels_.contains(notification.channel)) heard_.push_back(notification);
}

}  // namespace ddb::pg
