// Functions and operators of ltree.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/ltree.hpp"

namespace ddb::pg {

namespace {

/// Of an argument that is an array; nullopt: the call has failed.
std::optional<std::vector<std::string>> paths_at(const Call& call, int i) {
  std::vector<std::string> out;
  for (auto& one : array_of(call.text(i))) {
    if (!one) return call.fail(refuse("22004", "array must not contain nulls").error()), std::nullopt;
    out.push_back(*std::move(one));
  }
  return out;
}

void count_labels(const Call& call) { call.give(std::ssize(labels_of_path(call.text(0)))); }

void join_paths(const Call& call) {
  const std::string first = call.text(0), second = call.text(1);
  call.give(first + (first.empty() || second.empty() ? "" : ".") + second);
}

/// What sorts after a path and its descendants, and before all later paths: a slash is between the point and the characters of labels.
void descendants_end(const Call& call) { call.give(call.text(0).empty() ? "\xf4\x8f\xbf\xbf" : call.text(0) + "/"); }

/// From 0, without `end`.
void give_labels(const Call& call, const std::vector<std::string_view>& labels, int64_t first, int64_t end) {
  if (first < 0 || first >= std::ssize(labels) || first > end) return call.fail(refuse("22023", "invalid positions").error());
  call.give(fmt::to_string(fmt::join(labels.begin() + first, labels.begin() + std::min(end, std::ssize(labels)), ".")));
}

void labels_between(const Call& call) { give_labels(call, labels_of_path(call.text(0)), call.integer(1), call.integer(2)); }

/// subpath(path, offset[, length]): negative ones count from the end.
void labels_from(const Call& call) {
  const std::string path = call.text(0);
  const auto labels = labels_of_path(path);
  const int64_t size = std::ssize(labels), length = call.count() > 2 ? call.integer(2) : size;
  const int64_t first = call.integer(1) + (call.integer(1) < 0 ? size : 0);
  give_labels(call, labels, first, length < 0 ? size + length : first + length);
}

/// index(path, part[, offset]); -1: it is not there.
void find_labels(const Call& call) {
  const std::string path = call.text(0), part = call.text(1);
  const auto labels = labels_of_path(path), wanted = labels_of_path(part);
  const int64_t size = std::ssize(labels),
                from = std::clamp<int64_t>(call.integer(2) + (call.integer(2) < 0 ? size : 0), 0, size);
  const auto found = std::search(labels.begin() + from, labels.end(), wanted.begin(), wanted.end());
  call.give(found == labels.end() || wanted.empty() ? -1 : found - labels.begin());
}

/// The longest path above all of an array's. Nothing is above the empty one.
void common_ancestor(const Call& call) {
  const auto paths = paths_at(call, 0);
  if (!paths || paths->empty() || std::ranges::count(*paths, "") > 0) return;
  std::vector<std::string_view> common = labels_of_path(paths->front());
  for (const std::string& path : *paths) {
    std::vector<std::string_view> above = labels_of_path(path);
    above.pop_back();
    common.erase(std::ranges::mismatch(common, above).in1, common.end());
  }
  call.give(fmt::to_string(fmt::join(common, ".")));
}

void common_ancestor_of_all(const Call& call) {
  if (std::ranges::count(array_of(call.text(0)), std::optional<std::string>{}) == 0) common_ancestor(call);
}

/// (array, path)
template <bool ancestor>
void has_relative(const Call& call) {
  const std::string path = call.text(1);
  const auto is_it = [&](const std::string& one) {
    const std::string &above = ancestor ? one : path, &below = ancestor ? path : one;
    return above.empty() || (below + '.').starts_with(above + '.');
  };
  if (const auto paths = paths_at(call, 0)) call.give(int64_t{std::ranges::any_of(*paths, is_it)});
}

void give_match(const Call& call, const std::vector<std::string>& patterns) {
  for (const std::string& text : patterns) {
    const auto pattern = LabelPattern::of(text);
    if (!pattern) return call.fail(pattern.error());
    if (pattern->matches(call.text(0))) return call.give(int64_t{1});
  }
  call.give(int64_t{0});
}

void path_matches_pattern(const Call& call) { give_match(call, {call.text(1)}); }
void path_matches_any(const Call& call) {
  if (const auto patterns = paths_at(call, 1)) give_match(call, *patterns);
}

constexpr std::array ltree_table{
    Function{"nlevel", strict<count_labels>},
    Function{"pg_ltree_join", strict<join_paths>},
    Function{"pg_descendants_end", 1, strict<descendants_end>}.steadily(),
    Function{"subltree", strict<labels_between>},
    Function{"subpath", strict<labels_from>},
    Function{"pg_ltree_index", strict<find_labels>},
    Function{"pg_common_ancestor", strict<common_ancestor>},
    Function{"pg_ancestor_of_all", 1, strict<common_ancestor_of_all>},
    Function{"pg_ltree_has_ancestor", strict<has_relative<true>>},
    Function{"pg_ltree_has_descendant", strict<has_relative<false>>},
    Function{"pg_ltree_matches", strict<path_matches_pattern>},
    Function{"pg_ltree_matches_any", strict<path_matches_any>},
};

}  // namespace

std::span<const Function> ltree_functions() { return ltree_table; }

}  // namespace ddb::pg
