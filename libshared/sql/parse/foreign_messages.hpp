// The only code that reads error messages: those of SQLite and libpg_query, and those of other processes, whose errors arrive without a cause.
//
// A pattern has to match a whole message, and the result code goes first. So a name or value within a message cannot pass for another
// message. The errors of ddb's own functions are not read at all (sqlite_error.hpp).
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "base/cause.hpp"

namespace ddb::sql {

/// SV3. The placeholder of a definition fails with this mark and its reason, as the name of a table or by raise_error().
constexpr std::string_view placeholder_mark = "$needs: ";
/// A stage has these around the expression of each CHECK.
constexpr std::string_view check_guard = "CASE WHEN \"$live\"() = 1 THEN ", check_guard_end = " END";
/// Takes the id of a table. Returns 1 if the session may add rows that violate its CHECKs with exceptions, as a dump or a rebuild does.
constexpr std::string_view check_waiver_function = "\"$waives\"";

/// The error for SQLite's extended result code and message, without internal names. `raised` is the last error of a callback: it is
/// the result if the message is its own.
Error read_sqlite_message(int code, std::string_view message, std::optional<Error> raised = std::nullopt);
/// The error for a message of PostgreSQL's grammar, which libpg_query returns without a code.
Error read_grammar_message(std::string_view message);
/// Restores the cause and the facts of an error that a gateway has sent with this SQLSTATE.
void read_gateway_message(Error& error, std::string_view sqlstate);
/// True if a gateway has refused to give a table another primary key.
bool is_second_primary_key(const Error& error);

// The store's messages have no user's text: they show keys in hexadecimal.

/// True if a node has refused a lock because too many wait for it.
bool is_lock_queue_full(const Error& error);
/// Replaces each "key 0102" in the message of a conflict or a wait with what `describe` returns, unless that is empty.
void describe_keys(Error& error, const std::function<std::string(BytesView key)>& describe);
/// Adds the table to the message of a range that has no leader.
void describe_range(Error& error, std::string_view table);
/// Of Code::deadlock: who waits for whom, or else the hint.
std::string deadlock_cycle(const Error& error);

}  // namespace ddb::sql
