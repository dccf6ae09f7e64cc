// The shape of a statement: its text without values and comments. Statements are summed up and logged by it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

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

}  // namespace ddb::gateway
