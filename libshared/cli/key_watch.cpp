#include "cli/key_watch.hpp"

#include <utility>

#include "net/keys.hpp"

namespace ddb::cli {

namespace {

constexpr Duration key_poll_interval = std::chrono::seconds{2};

}  // namespace

void tell_key_concern(Log& log) {
  const std::string concern = net::Keys::in_use()->concern();
  if (concern.empty()) return;
  log.warning(as_event("keys", "other machines do not take its certificate: " + concern + ": ddb-keys renew makes a new one"));
}

KeyWatch::KeyWatch(net::Loop& loop, Log& log) : log_{log}, timer_{loop} {
  if (!net::Keys::in_use()) return;
  net::Keys::in_use()->stop_refreshing();
  poll_later();
}

void KeyWatch::poll_later() {
  timer_.after(key_poll_interval, [this] {
    if (net::Keys::in_use()->has_changed()) load();
    poll_later();
  });
}

void KeyWatch::reload() {
  trouble_.clear();
  if (net::Keys::in_use()) load();
}

void KeyWatch::load() {
  net::Keys& keys = *net::Keys::in_use();
  const auto loaded = keys.reload();
  if (loaded && keys.loaded()) {
    trouble_.clear();
    log_.info(as_event("keys", "has read its keys anew"));
    return tell_key_concern(log_);
  }
  const std::string state = keys.loaded() ? "keeps the keys that it has: " : "still has no keys: ";
  const std::string trouble = loaded ? "there are no keys yet" : state + to_string(loaded.error());
  if (std::exchange(trouble_, trouble) != trouble) log_.write(loaded ? Level::info : Level::warning, as_event("keys", trouble));
}

}  // namespace ddb::cli
