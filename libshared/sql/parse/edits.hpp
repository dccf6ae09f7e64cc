// Edits of a text by offsets. A pass over a statement that has a tree uses ../tree/replacements.hpp instead.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::sql {

/// A text made by replacing parts of another, from left to right.
class Edits {
 public:
  explicit Edits(std::string_view original) : original_{original} {}

  /// Text [begin, end) of the original gives way to `text`. Edits may be added in any order; two at one place apply
  /// in the order of adding.
  void replace(size_t begin, size_t end, std::string text);
  void insert(size_t at, std::string text) { replace(at, at, std::move(text)); }
  /// As insert(), but before all that was inserted there so far.
  void insert_first(size_t at, std::string text);
  /// As replace(), but the edits so far that lie in this text go with it, also insertions at its ends.
  void overwrite(size_t begin, size_t end, std::string text);
  bool empty() const { return edits_.empty(); }

  /// The text after all edits. They must not overlap, but for those within a text that a replacement takes away.
  std::string apply();
  /// The original's part [begin, end) after the edits that lie in it.
  std::string apply(size_t begin, size_t end);
  /// Where in the original an offset of the last apply() of the whole comes from: inside a replacement, its start.
  size_t original_offset(size_t offset) const;

 private:
  struct Edit {
    size_t begin;
    size_t end;
    std::string text;
  };
  void sort();

  std::string_view original_;
  std::vector<Edit> edits_;
  bool sorted_ = true;
};

}  // namespace ddb::sql
