// Functions and operators of ltree.
#include <fmt/format.h>

#include <algorithm>

#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/ltree.hpp"

namespace ddb::pg {

/// An array of paths or of patterns.
using LabelTexts = std::vector<std::string>;
static bool read_argument(const Call& call, int i, LabelTexts& out) {
  for (auto& one : array_of(call.bytes(i))) {
    if (!one) return call.fail(refuse("22004", "array must not contain nulls")), false;
    out.push_back(*std::move(one));
  }
  return true;
}

namespace {

size_t count_labels(std::string_view path) { return labels_of_path(path).size(); }

std::string join_paths(const std::string& a, const std::string& b) { return a + (a.empty() || b.empty() ? "" : ".") + b; }

/// What sorts after a path and its descendants, and before all later paths: a slash is between the point and the characters of labels.
std::string descendants_end(const std::string& path) { return path.empty() ? "\xf4\x8f\xbf\xbf" : path + "/"; }

/// From 0, without `end`.
SqlResult<std::string> subpath_between(std::string_view path, int64_t first, int64_t end) {
  const auto labels = labels_of_path(path);
  if (first < 0 || first >= std::ssize(labels) || first > end) return refuse("22023", "invalid positions");
  return fmt::to_string(fmt::join(labels.begin() + first, labels.begin() + std::min(end, std::ssize(labels)), "."));
}

/// Negative ones count from the end.
SqlResult<std::string> labels_from(std::string_view path, int64_t offset, std::optional<int64_t> wanted) {
  const int64_t size = std::ssize(labels_of_path(path)), length = wanted.value_or(size), first = offset + (offset < 0 ? size : 0);
  return subpath_between(path, first, length < 0 ? size + length : first + length);
}

/// -1: it is not there.
int64_t find_labels(std::string_view path, std::string_view part, int64_t offset) {
  const auto labels = labels_of_path(path), wanted = labels_of_path(part);
  const int64_t size = std::ssize(labels), from = std::clamp<int64_t>(offset + (offset < 0 ? size : 0), 0, size);
  const auto found = std::search(labels.begin() + from, labels.end(), wanted.begin(), wanted.end());
  return found == labels.end() || wanted.empty() ? -1 : found - labels.begin();
}

/// The longest path above all of them. Nothing is above the empty one.
std::optional<std::string> common_ancestor(const LabelTexts& paths) {
  if (paths.empty() || std::ranges::count(paths, "") > 0) return std::nullopt;
  std::vector<std::string_view> common = labels_of_path(paths.front());
  for (const std::string& path : paths) {
    std::vector<std::string_view> above = labels_of_path(path);
    above.pop_back();
    common.erase(std::ranges::mismatch(common, above).in1, common.end());
  }
  return fmt::to_string(fmt::join(common, "."));
}

void common_ancestor_of_all(const Call& call, const Array& paths) {
  if (std::ranges::count(paths, std::optional<std::string>{}) == 0) call_body(common_ancestor, call);
}

template <bool ancestor>
bool has_relative(const LabelTexts& paths, const std::string& path) {
  return std::ranges::any_of(paths, [&](const std::string& one) {
    const std::string &above = ancestor ? one : path, &below = ancestor ? path : one;
    return above.empty() || (below + '.').starts_with(above + '.');
  });
}

SqlResult<bool> path_matches_any(std::string_view path, const LabelTexts& patterns) {
  for (const std::string& text : patterns) {
    const auto pattern = LabelPattern::of(text);
    if (!pattern) return std::unexpected(pattern.error());
    if (pattern->matches(path)) return true;
  }
  return false;
}
SqlResult<bool> path_matches_pattern(std::string_view path, const std::string& one) { return path_matches_any(path, {one}); }

}  // namespace

constinit const FunctionList ltree_functions{
    Function{"nlevel", strict<count_labels>},
    Function{"pg_ltree_join", strict<join_paths>},
    Function{"pg_descendants_end", 1, strict<descendants_end>}.steadily(),
    Function{"subltree", strict<subpath_between>},
    Function{"subpath", strict<labels_from>},
    Function{"pg_ltree_index", strict<find_labels>},
    Function{"pg_common_ancestor", strict<common_ancestor>},
    Function{"pg_ancestor_of_all", 1, strict<common_ancestor_of_all>},
    Function{"pg_ltree_has_ancestor", strict<has_relative<true>>},
    Function{"pg_ltree_has_descendant", strict<has_relative<false>>},
    Function{"pg_ltree_matches", strict<path_matches_pattern>},
    Function{"pg_ltree_matches_any", strict<path_matches_any>},
};

}  // namespace ddb::pg
