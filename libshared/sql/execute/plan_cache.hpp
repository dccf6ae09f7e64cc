// The plans of the texts that a session has run most recently.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "sql/execute/plan.hpp"

namespace ddb::sql {

struct ViewPaths;

/// A text has one plan for each role and view path that it was checked for, and for each run within another. Not thread-safe.
class PlanCache {
 public:
  /// Borrows all that it refers to.
  struct Key {
    std::string_view text;
    uint64_t role;
    const ViewPaths* view_paths;  // nullptr: none
  };

  /// Returns a plan that is not running; nullptr: there is none. The pointer is valid until the next keep() or clear().
  const std::shared_ptr<Plan>* find(const Key& key);
  /// Does nothing if find() already has a plan, or if the text is so long that it will hardly come again.
  void keep(const Key& key, std::shared_ptr<Plan> plan);
  void clear();
  /// The number of texts.
  size_t size() const { return texts_.size(); }

 private:
  static constexpr size_t texts_max = 256;
  static constexpr size_t text_bytes_max = 16 << 10;

  struct Entry {
    uint64_t role;
    std::shared_ptr<const ViewPaths> view_paths;
    std::shared_ptr<Plan> plan;
  };
  struct Text {
    std::string text;
    std::vector<Entry> entries;  // oldest first
  };

  Text* use(std::string_view text);

  std::list<Text> texts_;  // most recently used first
  std::unordered_map<std::string_view, std::list<Text>::iterator> by_text_;
};

}  // namespace ddb::sql
