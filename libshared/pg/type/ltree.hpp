// Values of ltree, such as Top.Science.Astronomy, and patterns for them, lquery. Both are stored as text, by which paths also sort.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/error.hpp"

namespace ddb::pg {

/// The same text, if it is a path. 42601, 42622.
SqlResult<std::string> ltree_of(std::string_view text);
/// They refer to it. The empty path has none.
std::vector<std::string_view> labels_of_path(std::string_view path);

/// Top.*{0,2}.sport*@.!football|tennis{1,}
class LabelPattern {
 public:
  /// 42601.
  static SqlResult<LabelPattern> of(std::string_view text);
  std::string text() const;
  /// Takes time for each label of the path and each item of the pattern.
  bool matches(std::string_view path) const;

 private:
  struct Choice {
    std::string word;
    bool by_words = false, any_case = false, prefix = false;  // %, @ and *
    bool matches(std::string_view label) const;
  };
  struct Item {
    std::vector<Choice> choices;  // none: *
    bool negated = false;
    bool counted = false;  // it has braces
    size_t least = 1, most = 1;
  };
  static bool read_item(std::string_view text, Item& item);

  std::vector<Item> items_;
};

}  // namespace ddb::pg
