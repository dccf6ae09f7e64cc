#include "runs/slice_list.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/rule.hpp"

namespace ddb::runs {

namespace {

void add_figures(LayerFigures& sum, const LayerFigures& more) {
  sum.bytes += more.bytes;
  sum.entries += more.entries;
  sum.tombstones += more.tombstones;
  sum.has_tree = sum.has_tree || more.has_tree;
}

/// Visits the items that `others` lacks. Both ascend by `start_of`, which is not asked for items that are the same.
template <class Item>
void each_missing(const std::vector<Item>& items, const std::vector<Item>& others, auto is_same, auto start_of, auto visit) {
  auto other = others.begin();
  for (const Item& item : items) {
    while (other != others.end() && !is_same(*other, item) && start_of(*other) <= start_of(item)) ++other;
    if (other != others.end() && is_same(*other, item)) ++other;
    else visit(item);
  }
}

}  // namespace

struct SliceList::Chunk {
  explicit Chunk(std::vector<SlicePtr> own) : slices{std::move(own)} {
    runs.reserve(slices.size());
    for (const SlicePtr& slice : slices) {
      const Run& run = slice->run;
      runs.push_back(run.id);
      add_figures(figures, {.bytes = slice->bytes(),
                            .entries = slice->share(run.entries),
                            .tombstones = slice->share(run.tombstones),
                            .has_tree = run.is_tree()});
    }
    std::ranges::sort(runs);
  }

  bool has_any(std::span<const uint64_t> ids) const {
    return std::any_of(std::ranges::lower_bound(ids, runs.front()), std::ranges::upper_bound(ids, runs.back()),
                       [&](uint64_t id) { return std::ranges::binary_search(runs, id); });
  }

  std::vector<SlicePtr> slices;  // at least one
  std::vector<uint64_t> runs;    // their ids, ascending
  LayerFigures figures;
};

std::vector<SliceList::Part>::const_iterator SliceList::part_of(size_t number) const {
  return std::ranges::upper_bound(parts_, number, {}, &Part::end);
}

const SlicePtr& SliceList::operator[](size_t number) const {
  const Part& part = *part_of(number);
  return part.chunk->slices[number - part.first];
}

SliceList::View SliceList::view(size_t first, size_t end) const {
  return View{std::views::iota(static_cast<uint32_t>(first), static_cast<uint32_t>(std::max(first, end))), Lookup{this}};
}

/// `holds` for the first slices, and for no later one.
size_t SliceList::count_while(const auto& holds) const {
  if (empty()) return 0;
  const auto part =
      std::partition_point(parts_.begin(), parts_.end() - 1, [&](const Part& one) { return holds(one.chunk->slices.back()); });
  const auto& slices = part->chunk->slices;
  return part->first + static_cast<size_t>(std::ranges::partition_point(slices, holds) - slices.begin());
}

size_t SliceList::ending_by(BytesView key) const {
  return count_while([&](const SlicePtr& slice) { return slice->ends_by(key); });
}

size_t SliceList::ending_by(BytesView key, size_t guess) const {
  const bool is_right = (guess == size() || !(*this)[guess]->ends_by(key)) && (guess == 0 || (*this)[guess - 1]->ends_by(key));
  return is_right ? guess : ending_by(key);
}

size_t SliceList::starting_below(BytesView end) const {
  return end.empty() ? size() : count_while([&](const SlicePtr& slice) { return slice->keys.start < end; });
}

LayerFigures SliceList::figures() const {
  LayerFigures sum;
  for (const Part& part : parts_) add_figures(sum, part.chunk->figures);
  return sum;
}

std::vector<const Slice*> SliceList::of_runs(std::span<const uint64_t> ids) const {
  std::vector<const Slice*> found;
  for (const Part& part : parts_) {
    if (!part.chunk->has_any(ids)) continue;
    for (const SlicePtr& slice : part.chunk->slices)
      if (std::ranges::binary_search(ids, slice->run.id)) found.push_back(slice.get());
  }
  return found;
}

std::vector<const Slice*> SliceList::unshared_with(const SliceList& other) const {
  std::vector<const Slice*> found;
  const auto is_same = [](const Part& left, const Part& right) { return left.chunk == right.chunk; };
  const auto start_of = [](const Part& part) { return BytesView{part.chunk->slices.front()->keys.start}; };
  each_missing(parts_, other.parts_, is_same, start_of, [&](const Part& part) {
    for (const SlicePtr& slice : part.chunk->slices) found.push_back(slice.get());
  });
  return found;
}

std::vector<const Slice*> SliceList::missing_in(const SliceList& other) const {
  std::vector<const Slice*> found;
  const auto start_of = [](const Slice* slice) { return BytesView{slice->keys.start}; };
  each_missing(unshared_with(other), other.unshared_with(*this), std::equal_to{}, start_of,
               [&](const Slice* slice) { found.push_back(slice); });
  return found;
}

void SliceList::replace(size_t first, size_t end, std::span<const SlicePtr> slices) {
  DDB_ASSERT(first <= end && end <= size());
  if (first == end && slices.empty()) return;
  // The parts [low, high) are made anew, from `all`.
  auto low = parts_.cbegin(), high = parts_.cend();
  std::vector<SlicePtr> all{slices.begin(), slices.end()};
  if (!empty()) {
    low = part_of(std::min(first, size() - 1));
    high = (first == end ? low : part_of(end - 1)) + 1;
    const auto before = std::span{low->chunk->slices}.first(first - low->first);
    const auto after = std::span{high[-1].chunk->slices}.subspan(end - high[-1].first);
    all.insert(all.begin(), before.begin(), before.end());
    all.insert(all.end(), after.begin(), after.end());
  }
  if (all.size() < chunk_max / 4 && high - low < std::ssize(parts_)) {
    const bool takes_next = high != parts_.cend();
    const auto& neighbours = (takes_next ? high++ : --low)->chunk->slices;
    all.insert(takes_next ? all.end() : all.begin(), neighbours.begin(), neighbours.end());
  }

  std::vector<Part> made(DDB_KEEPS("LS14") ? (all.size() + chunk_max - 1) / chunk_max : std::min<size_t>(all.size(), 1));
  const auto bound = [&](size_t i) { return std::move_iterator{all.data() + all.size() * i / made.size()}; };
  for (size_t i = 0; i < made.size(); ++i)
    made[i].chunk = std::make_shared<const Chunk>(std::vector<SlicePtr>(bound(i), bound(i + 1)));
  for (auto part = parts_.insert(parts_.erase(low, high), made.begin(), made.end()); part != parts_.end(); ++part) {
    part->first = part == parts_.begin() ? 0 : part[-1].end;
    part->end = part->first + part->chunk->slices.size();
  }
}

}  // namespace ddb::runs
