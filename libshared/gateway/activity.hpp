// The records in which gateways report their sessions and statements. Append only: they are stored in the metadata.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/field_list.hpp"
#include "sql/parse/access.hpp"

namespace ddb::gateway {

/// The protocol of a client, which also decides how its SQL is read. A program runs its SQL itself, without a server.
enum class Protocol : uint8_t { postgresql, rpc, http, program };
constexpr std::string_view name_of(Protocol protocol) {
  if (protocol == Protocol::program) return "program";
  return protocol == Protocol::postgresql ? "postgresql" : protocol == Protocol::rpc ? "rpc" : "http";
}

/// The lock that a session waits for.
enum class Awaits : uint8_t { nothing, row, table, advisory };

/// One client of a gateway, as pg_stat_activity shows it. Moments are microseconds since 1970 by its gateway's clock; zero: none.
struct Activity {
  uint32_t process = 0;
  uint64_t role = sql::everybody;
  std::string user{};
  std::string database{};
  std::string application{};
  std::string address{};    // empty: a local socket
  std::string state{};      // active, idle, idle in transaction, idle in transaction (aborted)
  std::string statement{};  // the last one
  int64_t connected_at = 0;
  int64_t transaction_at = 0;
  int64_t statement_at = 0;
  Awaits awaits = Awaits::nothing;
  std::string advisory_lock{};         // that it waits for
  std::vector<uint32_t> blocked_by{};  // at a table or an advisory lock; only the leaders of ranges know those at rows
  Protocol protocol = Protocol::postgresql;
  std::string gateway{};  // its address
  int64_t seen_at = 0;    // when all this was true
  std::string machine{};  // these two only of a program
  uint32_t pid = 0;

  static constexpr auto fields() {
    return FieldList<&Activity::process, &Activity::role, &Activity::user, &Activity::database, &Activity::application,
                     &Activity::address, &Activity::state, &Activity::statement, &Activity::connected_at,
                     &Activity::transaction_at, &Activity::statement_at, &Activity::awaits, &Activity::advisory_lock,
                     &Activity::blocked_by, &Activity::protocol, &Activity::gateway, &Activity::seen_at, &Activity::machine,
                     &Activity::pid>{};
  }
};

/// The statements of one shape that one user has run in one database. Times are microseconds, of those that succeeded.
struct StatementTotals {
  uint64_t shape = 0;  // StatementShape::id
  uint64_t role = sql::everybody;
  std::string user{};
  std::string database{};
  std::string text{};
  uint64_t calls = 0;  // that succeeded
  uint64_t errors = 0;
  uint64_t rows = 0;  // returned or changed
  int64_t total = 0;
  int64_t least = 0;
  int64_t most = 0;
  double squares = 0;  // the sum of the squares of the times

  double mean() const { return calls == 0 ? 0 : static_cast<double>(total) / static_cast<double>(calls); }

  static constexpr auto fields() {
    return FieldList<&StatementTotals::shape, &StatementTotals::role, &StatementTotals::user, &StatementTotals::database,
                     &StatementTotals::text, &StatementTotals::calls, &StatementTotals::errors, &StatementTotals::rows,
                     &StatementTotals::total, &StatementTotals::least, &StatementTotals::most, &StatementTotals::squares>{};
  }
};

constexpr size_t statement_bytes_shown = 1023;  // as in PostgreSQL

/// The beginning of a statement: at most statement_bytes_shown, and no half of a character.
inline std::string_view shown_part(std::string_view statement) {
  size_t size = std::min(statement.size(), statement_bytes_shown);
  while (size > 0 && size < statement.size() && (statement[size] & 0xc0) == 0x80) --size;
  return statement.substr(0, size);
}

}  // namespace ddb::gateway
