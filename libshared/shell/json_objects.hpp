// Splits JSON input into objects: one per line, elements of an array, or concatenated over several lines.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace ddb::shell {

/// Whether a text has an object a line, or something else that JsonObjects cuts. `beginning`: of the text; `whole`: that is all.
/// nullopt: more of it is needed.
std::optional<bool> has_objects_in_lines(std::string_view beginning, bool whole);

/// Hears a text, character by character.
class JsonObjects {
 public:
  enum class Heard : uint8_t {
    nothing,
    begins,  // an object, with this character
    ends,    // likewise
    wrong,   // something else than an object begins
  };
  Heard hear(char c);

  /// The text may end here: no object, and no array, is open.
  bool complete() const { return depth_ == 0 && !in_array_; }
  bool inside_object() const { return depth_ > 0; }

 private:
  size_t depth_ = 0;  // of brackets within the object
  bool in_array_ = false;
  bool in_string_ = false;
  bool escaped_ = false;
};

}  // namespace ddb::shell
