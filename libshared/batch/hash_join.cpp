#include "batch/hash_join.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/assert.hpp"
#include "batch/vector_builder.hpp"

namespace ddb::batch {

namespace {

std::vector<Equality> join_equalities(std::span<const JoinKey> keys) {
  std::vector<Equality> all;
  for (const JoinKey& key : keys) all.push_back({key.collation});
  return all;
}

}  // namespace

HashJoin::HashJoin(Join join, Residual residual)
    : join_{std::move(join)},
      residual_{std::move(residual)},
      table_{join_equalities(join_.keys)},
      building_{join_.builds_left ? join_.left_columns : join_.right_columns} {
  DDB_ASSERT(!join_.null_aware || (join_.keys.size() == 1 && !residual_ && !returns_pairs()));
}

Chunk HashJoin::keys_of(const Chunk& chunk, bool is_left) {
  Chunk keys{.size = chunk.size};
  for (const JoinKey& key : join_.keys) keys.columns.push_back(chunk.columns[is_left ? key.left : key.right]);
  if (join_.null_aware && !is_left) {
    right_has_rows_ = true;
    for (uint32_t row = 0; row < chunk.size; ++row) right_has_null_ |= keys.columns[0].is_null(row);
  }
  return keys;
}

void HashJoin::build(const Chunk& chunk) {
  if (chunk.size == 0) return;
  Rows ids;
  const Rows added = table_.insert(keys_of(chunk, join_.builds_left), ids);
  if (returns_pairs() || residual_ || join_.builds_left) {
    building_.append(chunk);
    next_.insert(next_.end(), ids.begin(), ids.end());
  } else {  // one row of each key decides
    building_.append(gather(chunk, added));
    for (const uint32_t row : added) next_.push_back(ids[row]);
  }
}

void HashJoin::finish_build() {
  built_ = building_.take();
  heads_.assign(table_.size(), no_row);
  for (uint32_t row = built_.size; row-- > 0;) next_[row] = std::exchange(heads_[next_[row]], row);
  if (join_.builds_left) matched_.resize(built_.size);
}

bool HashJoin::ignores_unmatched_probes() const {
  return join_.kind == JoinKind::inner || join_.kind == JoinKind::semi || (join_.builds_left && !join_.null_aware);
}

const Vector& HashJoin::built_keys(size_t key) const {
  return built_.columns[join_.builds_left ? join_.keys[key].left : join_.keys[key].right];
}

std::optional<KeyFilter> HashJoin::key_filter(size_t key) const {
  if (!ignores_unmatched_probes() || join_.keys[key].nulls_match) return std::nullopt;
  return KeyFilter::of(built_keys(key), join_.keys[key].collation);
}

size_t HashJoin::memory_bytes() const {
  return table_.memory_bytes() + building_.memory_bytes() + built_.memory_bytes() +
         (next_.capacity() + table_.size()) * sizeof(uint32_t);
}

Result<void> HashJoin::probe(const Chunk& chunk, const Sink& sink) {
  if (chunk.size == 0) return {};
  const Rows ids = key_ids(chunk);
  if (!join_.builds_left) matched_.assign(chunk.size, 0);
  if (returns_pairs()) return match_pairs(chunk, ids, sink);
  if (join_.builds_left) return match_built_rows(chunk, ids, sink);
  if (auto done = match_probing_rows(chunk, ids, sink); !done) return done;
  return emit_left_rows(chunk, 0, chunk.size, sink);
}

Result<void> HashJoin::finish(const Sink& sink) {
  if (!join_.builds_left || join_.kind == JoinKind::inner) return {};
  for (uint32_t begin = 0; begin < built_.size; begin += chunk_rows)
    if (auto done = emit_left_rows(built_, begin, std::min(begin + chunk_rows, built_.size), sink); !done) return done;
  return {};
}

/// Returns the id of each probing row's key, or no_row if it matches none.
Rows HashJoin::key_ids(const Chunk& chunk) {
  const Chunk keys = keys_of(chunk, !join_.builds_left);
  Rows ids;
  table_.find(keys, ids);
  for (size_t i = 0; i < join_.keys.size(); ++i)
    if (const uint8_t* const nulls = keys.columns[i].nulls.get(); nulls != nullptr && !join_.keys[i].nulls_match)
      for (size_t row = 0; row < ids.size(); ++row) ids[row] = nulls[row] != 0 ? no_row : ids[row];
  return ids;
}

/// Returns true if the pending pairs fill a chunk.
inline bool HashJoin::add_pair(uint32_t probe_row, uint32_t built_row) {
  probe_rows_.push_back(probe_row);
  built_rows_.push_back(built_row);
  return probe_rows_.size() == chunk_rows;
}

Result<void> HashJoin::match_pairs(const Chunk& chunk, RowSpan ids, const Sink& sink) {
  const bool pads = pads_probing_rows();
  if (table_.size() == built_.size && !(pads && residual_)) {  // the keys are unique, so their ids are their rows
    probe_rows_.resize(ids.size());
    built_rows_.resize(ids.size());
    size_t count = 0;
    for (uint32_t row = 0; row < ids.size(); ++row) {
      probe_rows_[count] = row;
      built_rows_[count] = ids[row];
      count += int{pads} | int{ids[row] != no_row};
    }
    probe_rows_.resize(count);
    built_rows_.resize(count);
    return flush_pairs(chunk, sink);
  }
  for (uint32_t row = 0; row < ids.size(); ++row) {
    for (uint32_t built = ids[row] == no_row ? no_row : heads_[ids[row]]; built != no_row; built = next_[built])
      if (add_pair(row, built))
        if (auto done = flush_pairs(chunk, sink); !done) return done;
    if (pads && (ids[row] == no_row || residual_) && add_pair(row, no_row))
      if (auto done = flush_pairs(chunk, sink); !done) return done;
  }
  return flush_pairs(chunk, sink);
}

/// Each round tries a few more candidates for every row that has no match yet, so an early match saves the rest of a long chain.
Result<void> HashJoin::match_probing_rows(const Chunk& chunk, RowSpan ids, const Sink& sink) {
  if (!residual_) {
    std::ranges::transform(ids, matched_.begin(), [](uint32_t id) { return id != no_row; });
    return {};
  }
  struct Search {
    uint32_t row;
    uint32_t built;
  };
  std::vector<Search> searches;
  for (uint32_t row = 0; row < ids.size(); ++row)
    if (ids[row] != no_row) searches.push_back({row, heads_[ids[row]]});
  while (!searches.empty()) {
    const size_t share = std::max<size_t>(chunk_rows / searches.size(), 1);
    for (Search& search : searches)
      for (size_t i = 0; i < share && search.built != no_row; ++i, search.built = next_[search.built])
        add_pair(search.row, search.built);
    if (auto done = flush_pairs(chunk, sink); !done) return done;
    std::erase_if(searches, [&](const Search& search) { return search.built == no_row || matched_[search.row] != 0; });
  }
  return {};
}

/// A built row leaves its chain when it has a match, so later probes do not meet it again.
Result<void> HashJoin::match_built_rows(const Chunk& chunk, RowSpan ids, const Sink& sink) {
  for (uint32_t row = 0; row < ids.size(); ++row) {
    if (ids[row] == no_row) continue;
    for (uint32_t* link = &heads_[ids[row]]; *link != no_row;) {
      const uint32_t built = *link;
      if (!residual_ || matched_[built] != 0) {
        matched_[built] = 1;
        *link = next_[built];
        continue;
      }
      link = &next_[built];
      if (add_pair(row, built))
        if (auto done = flush_pairs(chunk, sink); !done) return done;
    }
  }
  return flush_pairs(chunk, sink);
}

Result<void> HashJoin::flush_pairs(const Chunk& chunk, const Sink& sink) {
  Result<void> done;
  if (residual_ && !probe_rows_.empty()) {
    done = apply_residual(chunk);
  } else if (join_.builds_left) {
    for (const uint32_t row : built_rows_) matched_[row] = 1;
  }
  if (done && returns_pairs() && !probe_rows_.empty()) done = sink(gather_pairs(chunk, join_.output));
  probe_rows_.clear();
  built_rows_.clear();
  return done;
}

/// Keeps the pending pairs that match. A row's pair with NULLs comes after its candidates, and stays if none of them has matched.
Result<void> HashJoin::apply_residual(const Chunk& chunk) {
  Rows passed = all_rows(static_cast<uint32_t>(built_rows_.size()));
  if (pads_probing_rows()) std::erase_if(passed, [&](uint32_t pair) { return built_rows_[pair] == no_row; });
  if (auto done = residual_(gather_pairs(chunk, all_rows(join_.left_columns + join_.right_columns)), passed); !done) return done;
  for (const uint32_t pair : passed) matched_[join_.builds_left ? built_rows_[pair] : probe_rows_[pair]] = 1;
  if (pads_probing_rows()) {
    const Rows matches = std::exchange(passed, {});
    Rows padded;
    for (uint32_t pair = 0; pair < built_rows_.size(); ++pair)
      if (built_rows_[pair] == no_row && matched_[probe_rows_[pair]] == 0) padded.push_back(pair);
    std::ranges::merge(matches, padded, std::back_inserter(passed));
  }
  for (Rows* const side : {&probe_rows_, &built_rows_}) {
    for (size_t i = 0; i < passed.size(); ++i) (*side)[i] = (*side)[passed[i]];
    side->resize(passed.size());
  }
  return {};
}

Chunk HashJoin::gather_pairs(const Chunk& chunk, RowSpan columns) const {
  Chunk pairs{.size = static_cast<uint32_t>(probe_rows_.size())};
  const bool has_each_row_once = pairs.size == chunk.size && std::ranges::adjacent_find(probe_rows_) == probe_rows_.end();
  for (const uint32_t column : columns) {
    const bool is_left = column < join_.left_columns;
    const uint32_t at = is_left ? column : column - join_.left_columns;
    if (is_left != join_.builds_left)
      pairs.columns.push_back(has_each_row_once ? chunk.columns[at] : gather(chunk.columns[at], probe_rows_));
    else if (pads_probing_rows()) pairs.columns.push_back(gather_or_null(built_.columns[at], built_rows_));
    else pairs.columns.push_back(gather(built_.columns[at], built_rows_));
  }
  return pairs;
}

/// Emits what depends only on matched_, which must be final for these rows.
Result<void> HashJoin::emit_left_rows(const Chunk& left, uint32_t begin, uint32_t end, const Sink& sink) const {
  Rows rows(end - begin);
  VectorBuilder marks;
  Chunk out;
  for (uint32_t row = begin; row < end; ++row) {
    const bool matches = matched_[row] != 0;
    const bool is_unknown = right_has_rows_ && !matches && (right_has_null_ || left.columns[join_.keys[0].left].is_null(row));
    if (join_.kind == JoinKind::mark) marks.add(is_unknown ? Cell{} : Cell::of_integer(matched_[row]));
    rows[out.size] = row;
    out.size += int{join_.kind == JoinKind::mark} | int{!is_unknown && matches == (join_.kind == JoinKind::semi)};
  }
  if (out.size == 0) return {};
  rows.resize(out.size);
  const Vector right = join_.kind == JoinKind::mark ? marks.finish() : Vector::repeat({}, out.size);
  for (const uint32_t column : join_.output)
    out.columns.push_back(column < join_.left_columns ? gather(left.columns[column], rows) : right);
  return sink(out);
}

}  // namespace ddb::batch
