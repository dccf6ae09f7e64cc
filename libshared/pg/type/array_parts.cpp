#include "pg/type/array_parts.hpp"

#include <algorithm>

namespace ddb::pg {

namespace {

using Extents = std::span<const SliceBounds>;

constexpr int64_t assigned_elements_max = 1 << 20;

int64_t length_of(const SliceBounds& bounds) { return bounds.last - bounds.first + 1; }

/// Stops counting above assigned_elements_max.
int64_t volume_of(Extents all) {
  int64_t out = 1;
  for (const SliceBounds& one : all) out = std::min(out * length_of(one), assigned_elements_max + 1);
  return out;
}

/// `old`: the bounds of the array; `grown`: those of the result. Takes the elements of the slice from the front of `elements`.
std::string overwritten(std::string_view array, Extents old, Extents grown, Extents slice,
                        std::span<const Array::value_type>& elements) {
  Array items = array_of(array);
  items.insert(items.begin(), static_cast<size_t>(old.front().first - grown.front().first), std::nullopt);
  items.resize(static_cast<size_t>(length_of(grown.front())));
  for (int64_t place = slice.front().first; place <= slice.front().last; ++place) {
    auto& item = items[static_cast<size_t>(place - grown.front().first)];
    if (slice.size() == 1) item = elements.front(), elements = elements.subspan(1);
    else item = overwritten(item.value_or(""), old.subspan(1), grown.subspan(1), slice.subspan(1), elements);
  }
  return slice.size() == 1 ? array_text(items) : nested_array_text(items);
}

}  // namespace

std::string slice_of(std::string_view array, Extents bounds) {
  if (bounds.empty()) return std::string{without_bounds(array)};
  const Array items = array_of(array);
  const int64_t origin = first_place(array), first = std::max<int64_t>(bounds.front().first - origin, 0);
  const int64_t end = std::min(bounds.front().last - origin + 1, std::ssize(items));
  if (first >= end) return "{}";
  Array kept{items.begin() + first, items.begin() + end};
  if (!holds_arrays(array)) return bounds.size() == 1 ? array_text(kept) : "{}";
  for (auto& item : kept) item = slice_of(placed_as(array, item.value_or(""), 1), bounds.subspan(1));
  return kept.front() == "{}" ? "{}" : nested_array_text(kept);
}

SqlResult<std::string> with_slice(std::string_view array, std::vector<SliceBounds> bounds, const Array& elements) {
  constexpr size_t dimensions_max = 6;
  constexpr SliceBounds omitted;
  std::vector<SliceBounds> old;
  for (const size_t size : sizes_of(array)) {
    const int64_t first = first_place(array, old.size() + 1);
    if (size > 0) old.push_back({first, first + static_cast<int64_t>(size) - 1});
  }
  if (bounds.size() > dimensions_max) return refuse("54000", "number of array dimensions exceeds the maximum allowed (6)");
  if (old.empty()) old = bounds;
  if (bounds.empty() || bounds.size() > old.size()) return refuse("2202E", "wrong number of array subscripts");
  bounds.resize(old.size());

  std::vector<SliceBounds> grown;
  std::vector<int64_t> origins;
  for (size_t i = 0; i < old.size(); ++i) {
    SliceBounds& one = bounds[i];
    const bool is_range = one.first != one.last;
    if (is_range && one.first == omitted.first) one.first = old[i].first;
    if (is_range && one.last == omitted.last) one.last = old[i].last;
    if (is_range && (one.first == omitted.first || one.last == omitted.last))
      return refuse("2202E", "array slice subscript must provide both boundaries");
    if (one.first > one.last) return refuse("2202E", "upper bound cannot be less than lower bound");
    grown.push_back({std::min(one.first, old[i].first), std::max(one.last, old[i].last)});
    origins.push_back(grown.back().first);
    if (old.size() > 1 && length_of(grown.back()) > length_of(old[i])) return refuse("2202E", "array subscript out of range");
  }
  if (volume_of(grown) > assigned_elements_max) return refuse("54000", "array size exceeds the maximum allowed");
  if (volume_of(bounds) > std::ssize(elements)) return refuse("2202E", "source array too small");
  std::span rest{elements};
  return placed_at(origins, overwritten(array, old, grown, bounds, rest));
}

}  // namespace ddb::pg
