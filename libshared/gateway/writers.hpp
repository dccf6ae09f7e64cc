// How the programs that write to an adopted database share it. The choice is stored in the cluster, so all copies of a program agree.
//
//   metadata key             value
//   setting/sqlite_writers   Writers, as a number; not there: concurrent
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.hpp"
#include "env/clock.hpp"
#include "env/meta.hpp"

namespace ddb::gateway {

/// Stored: never reuse a number.
enum class Writers : uint8_t {
  concurrent = 0,  // only BEGIN IMMEDIATE and changes of virtual tables take the write lock
  turns = 1,       // every writer takes it, and may lend it (sqlite/write_lock.hpp)
  single = 2,      // every writer takes it, and keeps it
};

/// With Writers::turns.
inline constexpr Duration idle_before_lending = std::chrono::milliseconds{200};

inline constexpr std::string_view writers_key = "setting/sqlite_writers";

std::string_view name_of(Writers writers);
/// Errors: usage.
Result<Writers> parse_writers(std::string_view name);
/// A value that only a later release knows counts as `single`, which keeps every promise about a transaction.
Writers decode_writers(BytesView value);

/// `meta` is the database's own. Errors: of env::Meta.
Result<void> store_writers(env::Meta& meta, Writers writers);

}  // namespace ddb::gateway
