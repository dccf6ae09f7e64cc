// The shape of a statement: its text without values and comments. Statements are summed up and logged by it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/crash_context.hpp"
#include "gateway/activity.hpp"

namespace ddb::gateway {

enum class Verb : uint8_t { select, insert, update, erase, begin, commit, rollback, definition, other };
constexpr size_t verb_count = 9;
/// In lower case, as SQL has it.
std::string_view name_of(Verb verb);

struct StatementShape {
  uint64_t id = 0;  // a hash of all tokens, whatever their case and the space between them; the same in every release
  Verb verb = Verb::other;
  std::string text;  // as shown_part() cuts it
};

/// Constants, parameters and names of savepoints become $1, $2 and so on. A list of them after IN keeps only its first, and VALUES only
/// its first row. Takes any bytes, in linear time; an unfinished literal is a constant.
StatementShape shape_of(std::string_view statement, Protocol protocol);

/// Appends the beginning of a statement with a question mark for each value. Unlike shape_of(), it is safe in a signal handler.
void add_crash_shape(CrashLine& line, std::string_view statement, Protocol protocol);

/// `statement`, a string or a view, is read only at a crash: it may change meanwhile, and must outlive the scope.
template <class Text>
auto statement_crash_scope(const Text& statement, Protocol protocol) {
  return CrashScope{[&statement, protocol](CrashLine& line) { add_crash_shape(line, statement, protocol); }};
}

}  // namespace ddb::gateway
