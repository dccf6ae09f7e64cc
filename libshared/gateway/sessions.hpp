// The registry of a gateway's sessions of all protocols, by session id.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "gateway/activity.hpp"

namespace ddb::gateway {

/// By the wall clock, since 1970.
int64_t unix_microseconds();

/// Used on its loop's thread.
class Sessions {
 public:
  struct Member {
    std::function<std::optional<Activity>()> activity;  // nullopt: it has not logged in
    std::function<void(bool ends)> signal;              // interrupts its statement, or ends its connection
  };

  /// `random` chooses the first number, so that sessions of two gateways seldom have the same.
  explicit Sessions(uint32_t random) : last_{(random & 0x3fffU) << 16} {}

  /// Between 1 and INT32_MAX, and of no member.
  uint32_t next_number();
  void add(uint32_t number, Member member) { members_.emplace(number, std::move(member)); }
  void remove(uint32_t number) { members_.erase(number); }
  /// Sets Activity::gateway.
  void rename(std::string gateway) { gateway_ = std::move(gateway); }

  /// In the order of their numbers.
  std::vector<Activity> list() const;
  /// `connected_at` tells the session from one with the same number, at another gateway or later. False: it is not here.
  bool signal(uint32_t number, int64_t connected_at, bool ends);

  uint64_t accepted() const { return accepted_; }  // connections so far

 private:
  uint32_t last_;
  std::string gateway_;
  uint64_t accepted_ = 0;
  std::map<uint32_t, Member> members_;
};

}  // namespace ddb::gateway
