// The settings of ALTER ROLE and ALTER DATABASE ... SET that restrict a session, for clients of RPC and HTTP.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "env/clock.hpp"
#include "sql/catalog/session_defaults.hpp"

namespace ddb::gateway {

struct SessionLimits {
  bool read_only = false;
  Duration statement_timeout{};  // zero: none
  Duration lock_timeout{};       // zero: none
  std::string role{};            // for SET ROLE; empty: the one that has logged in
};

/// Caches the settings, because HTTP opens a session for each request. Belongs to one loop and its thread.
class DefaultLimits {
 public:
  /// `meta` is the cluster's, and outlives this. `watch` is called once, and has its argument called when the settings change.
  DefaultLimits(env::Meta& meta, std::function<void(std::function<void()>)> watch) : meta_{meta}, watch_{std::move(watch)} {}

  /// An empty `database` is the main one, with the settings of all its names. May suspend the caller. Errors: as read_defaults().
  Result<SessionLimits> of(const std::string& database, const sql::DefaultsRole& role, Instant now);

 private:
  using Login = std::pair<std::string, sql::DefaultsRole>;  // with its database
  struct Cached {
    std::vector<sql::SessionDefaults::Setting> settings;
    uint64_t as_of = 0;  // changes_, when the read began
    Instant read_at{};
  };

  Result<void> read(const Login& login, Instant now);

  env::Meta& meta_;
  std::function<void(std::function<void()>)> watch_;
  std::map<Login, Cached> cached_;
  uint64_t changes_ = 0;  // that the watch has reported
};

}  // namespace ddb::gateway
