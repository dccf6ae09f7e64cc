#include "gateway/default_limits.hpp"

#include <algorithm>
#include <charconv>

#include "sql/catalog/databases.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::gateway {

namespace {

constexpr size_t cached_logins_max = 4096;
constexpr Duration limits_age_max = std::chrono::minutes{1};  // a watch that falls behind misses changes
constexpr std::string_view unnamed_main{"\0", 1};             // no client of PostgreSQL can send this name

/// Times are stored as SHOW prints them: a whole number and its unit.
Duration stored_time(std::string_view text) {
  int32_t count = 0;
  const char* const end = text.data() + text.size();
  const std::string_view unit{std::from_chars(text.data(), end, count).ptr, end};
  if (unit == "d") return std::chrono::days{count};
  if (unit == "h") return std::chrono::hours{count};
  if (unit == "min") return std::chrono::minutes{count};
  if (unit == "s") return std::chrono::seconds{count};
  return std::chrono::milliseconds{count};
}

}  // namespace

Result<void> DefaultLimits::read(const Login& login, Instant now) {
  const auto& [database, role] = login;
  const uint64_t as_of = changes_;
  auto all = sql::read_defaults(meta_, role);
  if (!all) return std::unexpected(all.error());
  if (database.empty() && !std::ranges::all_of(*all, &std::string::empty, &sql::SessionDefaults::database)) {
    const auto databases = sql::Databases{meta_}.list();
    if (!databases) return std::unexpected(databases.error());
    for (const sql::SessionDefaults& one : std::vector{*all}) {
      const auto named = std::ranges::find(*databases, one.database, &sql::NamedDatabase::name);
      if (named != databases->end() && named->record.kind == sql::DatabaseKind::main)
        all->emplace_back(one).database = unnamed_main;
    }
  }
  if (cached_.size() >= cached_logins_max) cached_.clear();
  cached_[login] = {sql::settings_of(*all, database.empty() ? unnamed_main : std::string_view{database}, role), as_of, now};
  return {};
}

Result<SessionLimits> DefaultLimits::of(const std::string& database, const sql::DefaultsRole& role, Instant now) {
  if (watch_) std::exchange(watch_, nullptr)([this] { ++changes_; });
  const Login login{database, role};
  const auto is_current = [&] { return cached_.contains(login) && cached_.at(login).as_of == changes_; };
  if (!is_current() || now - cached_.at(login).read_at > limits_age_max) {
    if (is_current()) cached_.at(login).read_at = now;
    if (const auto done = read(login, now); !done && !is_current()) return std::unexpected(done.error());
  }
  SessionLimits limits;
  for (const auto& [name, value] : cached_.at(login).settings) {
    if (sql::same_name(name, "default_transaction_read_only")) limits.read_only = value == "on";
    if (sql::same_name(name, "statement_timeout")) limits.statement_timeout = stored_time(value);
    if (sql::same_name(name, "lock_timeout")) limits.lock_timeout = stored_time(value);
    if (sql::same_name(name, "role") && !sql::same_name(value, "none")) limits.role = value;
  }
  return limits;
}

}  // namespace ddb::gateway
