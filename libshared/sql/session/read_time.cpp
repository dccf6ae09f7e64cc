#include "sql/session/read_time.hpp"

#include <algorithm>
#include <chrono>

#include "regional/reading.hpp"
#include "sql/read/as_of.hpp"

namespace ddb::sql {

SqlResult<void> ReadTime::set(const std::string& when) {
  if (const auto at = resolve(when); !at) return std::unexpected(at.error());
  setting_ = when;
  fixed_setting_ = recent_age(when) ? "" : when;
  return {};
}

SqlResult<env::Past> ReadTime::resolve_past(const std::string& when) {
  if (const auto age_ms = recent_age(when)) return recent(*age_ms);
  // X1: the oracle need not be asked about a time that is known to have passed.
  if (const auto lately = kv_.lately(); lately.now) {
    const auto at = resolve_as_of(work_.db(), when, lately.now);
    if (at && *at <= lately.given) return env::Past{*at};
  }
  for (;;) {
    const auto now = kv_.now();
    if (!now) return std::unexpected(to_sql_error(now.error()));
    const auto at = resolve_as_of(work_.db(), when, *now);
    if (at) return env::Past{*at};
    // RC3: a session of another gateway may have read at a regional clock's timestamp, which the oracle is about to pass.
    const auto soon = resolve_as_of(work_.db(), when, regional::timestamp_at(regional::time_of(*now) + 3 * regional::error_max));
    if (!soon || soon->counter() < regional::oracle_counters) return std::unexpected(at.error());
  }
}

/// X2, X3. The gateway's estimate of the time is trusted for a second after it has heard from the oracle.
SqlResult<env::Past> ReadTime::recent(uint64_t age_ms) {
  constexpr Duration trusted = std::chrono::seconds{1};
  const auto lately = kv_.lately();
  const auto now = lately.now && lately.age <= trusted ? Result<Timestamp>{lately.now} : kv_.now();
  if (!now) return std::unexpected(to_sql_error(now.error()));
  const auto own = seen();
  if (!own) return std::unexpected(own.error());
  const Timestamp oldest{now->value - std::min(now->value - 1, Timestamp::of(age_ms, 0).value)};
  if (const auto schema = txn_.present_schema(); schema != searched_) searched_ = schema, last_change_ = last_change(*schema);
  return env::Past{std::max({oldest, *own, last_change_}), true};
}

SqlResult<Timestamp> ReadTime::seen() {
  if (txn_.seen() != unknown_commit) return txn_.seen();
  const auto now = kv_.now();
  if (!now) return std::unexpected(to_sql_error(now.error()));
  txn_.set_seen(*now);
  return *now;
}

}  // namespace ddb::sql
