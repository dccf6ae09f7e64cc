#include "txn/detour.hpp"

#include "base/assert.hpp"
#include "base/rule.hpp"

namespace ddb::txn {

namespace {

constexpr Duration search_time = std::chrono::seconds{3};   // two connections with TLS, one after the other
constexpr Duration search_pause = std::chrono::seconds{1};  // after one in vain: most likely the server is down

}  // namespace

void Detour::want() {
  if (is_idle() && DDB_KEEPS("FW1")) state_ = State::wanted;
}

Detour::Step Detour::step(const proto::LinkHealth& direct, Instant now) {
  switch (state_) {
    case State::direct: return Step::wait;
    case State::wanted:
      if (!direct.is_impaired(now)) state_ = State::direct;
      if (!direct.is_broken(now) || now < next_search_) return Step::wait;
      state_ = State::searching;
      search_ends_ = now + search_time;
      return Step::search;
    case State::searching:
      if (direct.is_impaired(now) && now < search_ends_) return Step::wait;
      break;
    case State::active:
      if (direct.is_refused()) break;
      if (!(DDB_KEEPS("FW4") ? direct.is_stable(now) : direct.is_up())) return Step::probe;
      state_ = State::direct;
      return Step::resume;
  }
  state_ = State::direct;
  return Step::close;
}

void Detour::found() {
  DDB_ASSERT(is_searching());
  state_ = State::active;
}

void Detour::lost(Instant now) {
  if (is_searching()) next_search_ = now + search_pause;
  state_ = State::direct;
}

}  // namespace ddb::txn
