#include "client/lock_watch.hpp"

namespace ddb::client {

namespace {

constexpr Duration interval = std::chrono::milliseconds{50};

}  // namespace

void LockWatch::add(Watched& one) {
  one.place_ = watched_.size();
  watched_.push_back(&one);
  if (!timer_.pending()) look_later();
}

void LockWatch::remove(Watched& one) {
  watched_.back()->place_ = one.place_;
  watched_[one.place_] = watched_.back();
  watched_.pop_back();
}

/// From the last one down, because a look may remove any of them, and the last one takes that place.
void LockWatch::look_later() {
  timer_.after(interval, [this] {
    const Instant now = net::Loop::now();
    for (size_t i = watched_.size(); i-- > 0;) {
      if (i < watched_.size()) watched_[i]->look(now);
    }
    if (!watched_.empty()) look_later();
  });
}

}  // namespace ddb::client
