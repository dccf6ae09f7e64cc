// Statements ask all the time for the sources of routines, domains and triggers, for the names of types, and for search_path. Each such text
// is parsed once, for all versions of the schema and all sessions of a thread.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "sql/parse/long_call.hpp"

namespace ddb::pg {

/// What texts of one kind mean. Not thread-safe: see decoded().
template <class Decoded>
class Definitions {
 public:
  static constexpr size_t text_bytes_max = size_t{16} << 20;  // beyond that it forgets all

  /// `decode()` must depend on nothing but the text.
  template <class Decode>
  Decoded of(std::string_view text, const Decode& decode) {
    if (const auto found = known_.find(text); found != known_.end()) return found->second;
    const size_t bytes = text.size() + sizeof(Decoded) + entry_bytes;
    if (bytes_ + bytes > text_bytes_max) known_.clear(), bytes_ = 0;
    bytes_ += bytes;
    const sql::UndividedCall shared_by_fibers;
    return known_.emplace(text, decode()).first->second;
  }

 private:
  static constexpr size_t entry_bytes = 128;  // roughly what the map takes for an entry

  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  std::unordered_map<std::string, Decoded, Hash, std::equal_to<>> known_;
  size_t bytes_ = 0;
};

/// By the Definitions that this thread has for the lambda. It must not suspend the fiber.
template <class Decode>
auto decoded(std::string_view text, const Decode& decode) {
  thread_local Definitions<decltype(decode())> definitions;
  return definitions.of(text, decode);
}

}  // namespace ddb::pg
