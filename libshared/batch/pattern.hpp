// LIKE and GLOB.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "batch/program.hpp"

namespace ddb::batch {

/// 'ab%c_e%f' has the segments "ab", "c_e" and "f". The first and last are anchored, and the others match as early as they can, so
/// nothing backtracks. Not thread-safe.
class Pattern {
 public:
  /// Matching takes at most this many steps for each byte of the text.
  static constexpr size_t bytes_max = 256;

  /// nullopt: the pattern is too long, is invalid, or uses something that is left to SQLite.
  static std::optional<Pattern> compile(std::string_view pattern, std::string_view escape, PatternKind kind);

  /// Whether matches() is defined for a text that passes is_plain_text(). It is for all ASCII.
  bool accepts(std::string_view text) const;
  bool matches(std::string_view text);

 private:
  explicit Pattern(PatternKind kind) : kind_{kind} {}
  bool folds() const { return kind_ == PatternKind::like_nocase || kind_ == PatternKind::ilike; }

  PatternKind kind_;
  std::vector<std::string> segments_{1};  // NUL stands for any character
  std::string folded_;
};

}  // namespace ddb::batch
