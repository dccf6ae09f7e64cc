// Cuts the text of a date, a time or an interval into fields, as PostgreSQL's ParseDateTime() does.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::pg {

/// A part of a text, in lower case. Kinds are told by their letters alone: a zone may be a number with its sign.
struct WrittenField {
  enum class Kind : uint8_t { number, word, date, time, zone };
  Kind kind;
  std::string text;
};
/// Without the space and the punctuation between; nullopt: there is a letter that belongs to no time.
std::optional<std::vector<WrittenField>> written_fields(std::string_view text);

namespace time_reader {

// Of words in lower case.
/// From 1; nullopt: it names none.
std::optional<int> month_of(std::string_view word);
bool is_weekday(std::string_view word);
bool is_julian(std::string_view word);

}  // namespace time_reader

}  // namespace ddb::pg
