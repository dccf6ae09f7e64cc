// SQL/JSON paths (PostgreSQL 15, section 9.16.2): '$.items[*] ? (@.price > 10).name'.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/error.hpp"
#include "pg/type/json.hpp"

namespace ddb::pg {

enum class JsonStep : uint8_t {
  // What a path begins with.
  literal,
  variable,
  root,
  current,
  last,
  // What goes on from an item.
  member,
  members,
  elements,
  subscripts,
  descendants,
  filter,
  method,
  // Of numbers.
  arithmetic,
  sign,
  // Of truth.
  all,
  any,
  negated,
  is_unknown,
  comparison,
  starts_with,
  like_regex,
  exists
};

/// One step of a path, and the way to those behind it. Paths within it are `left`, `right` and the bounds of subscripts.
struct JsonPathStep {
  JsonStep kind = JsonStep::root;
  Json value = {};        // of a literal
  std::string name = {};  // of a member, a variable or a method; of an operator its symbol; of like_regex the flags
  std::unique_ptr<JsonPathStep> left = {};
  std::unique_ptr<JsonPathStep> right = {};
  std::vector<std::pair<std::unique_ptr<JsonPathStep>, std::unique_ptr<JsonPathStep>>> bounds = {};  // the second one may lack
  uint32_t first_level = 0;                                                                          // of descendants
  uint32_t last_level = 0;
  std::unique_ptr<JsonPathStep> next = {};
};

constexpr uint32_t any_json_level = UINT32_MAX;  // of descendants: the last there is

struct JsonPath {
  static constexpr uint32_t type = 4072;  // in pg_type

  std::unique_ptr<JsonPathStep> start;
  bool strict = false;

  /// 42601; 0A000: what is not known here, or a path of more than 200 steps, or nested more than 60 deep.
  static SqlResult<JsonPath> parse(std::string_view text);

  /// As PostgreSQL shows it. That may lack parentheses which the path needs, so the written text is what gets stored.
  std::string text() const;

  /// Whether a text has a part that is like the regular expression; flags are of "imsxq". nullopt: this one is not supported.
  using Matches =
      std::function<std::optional<bool>(const std::string& text, const std::string& pattern, const std::string& flags)>;

  /// Returns the seconds that the session's zone is east of UTC when its clocks show `wall`, which without `dated` is a time of today.
  using Offsets = std::function<int64_t(int64_t wall, bool dated)>;

  struct Found {
    std::vector<Json> items;
    std::optional<SqlError> error;  // behind those items
  };
  /// `variables`: an object. `first`: of more than one item the first is enough, where the path is lax.
  /// Without `offsets`, comparing a time that has a zone with one that has none is an error.
  Found find(const Json& root, const Json& variables, const Matches& matches, bool first = false,
             const Offsets& offsets = {}) const;
};

}  // namespace ddb::pg
