#include "batch/hash_aggregate.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "batch/accumulator.hpp"
#include "batch/evaluator.hpp"

namespace ddb::batch {

namespace {

/// The constant last column of each chunk of a partial result. On the wire.
enum PartialSection : int64_t {
  first_groups = 0,  // keys and subtotals
  further_groups = 1,
  forwarded_terms = 2,  // plus the position of their aggregate: positions of groups, and terms
};

void label_section(Chunk& chunk, int64_t section) {
  chunk.columns.push_back(Vector::repeat(Cell::of_integer(section), chunk.size));
}

std::unexpected<Error> malformed_partial() { return fail(Code::bad_data, "the partial result of an aggregation is malformed"); }

std::vector<Equality> equalities_of(std::span<const GroupKey> keys) {
  std::vector<Equality> all;
  for (const GroupKey& key : keys) all.push_back(key.equality);
  return all;
}

Vector vector_of_ids(RowSpan ids, uint32_t groups) {
  Vector out{.type = Type::integer, .size = static_cast<uint32_t>(ids.size()), .low = 0, .high = groups - 1};
  std::ranges::copy(ids, allocate(out.integers, ids.size()));
  return out;
}

/// Values with the ids of their groups.
class GroupedTerms {
 public:
  /// Leaves out the NULLs.
  GroupedTerms(Vector all, RowSpan all_ids) : values{std::move(all)}, ids{all_ids} {
    if (!values.nulls) return;
    Rows rows(values.size);
    size_t count = 0;
    for (uint32_t row = 0; row < rows.size(); ++row) {
      rows[count] = row;
      count += 1 - values.nulls[row];
    }
    rows.resize(count);
    values.nulls = nullptr;
    keep(std::move(rows));
  }

  void keep(Rows rows) {
    if (rows.size() == ids.size()) return;
    values = gather(values, rows);
    for (uint32_t& row : rows) row = ids[row];
    ids = kept_ids_ = std::move(rows);
  }

  Vector values;
  RowSpan ids;

 private:
  Rows kept_ids_;
};

}  // namespace

struct HashAggregate::State {
  Aggregate aggregate;
  std::unique_ptr<Accumulator> accumulator;
  std::optional<size_t> column{};      // of its argument among expressions_; without an accumulator, in first_rows_
  std::optional<KeyTable> seen{};      // for DISTINCT: terms with their groups
  std::optional<KeyTable> variants{};  // the same by identity (BT5)
  ChunkBuffer forwarded{2};
};

HashAggregate::HashAggregate(Aggregation aggregation, Output output)
    : output_{output}, key_count_{aggregation.keys.size()}, table_{equalities_of(aggregation.keys)} {
  constexpr Equality identity{.separates_reals = true};
  for (const GroupKey& key : aggregation.keys) {
    if (key.any_order) uniform_inputs_.push_back(expressions_.size());
    expressions_.push_back(key.expression);
  }
  uniform_firsts_ = uniform_inputs_;
  for (Aggregate& aggregate : aggregation.aggregates) {
    using enum AggregateFunction;
    // Their subtotals are of integers only, and stay integers.
    if (output == Output::partial && (aggregate.function == total || aggregate.function == real_sum)) aggregate.function = sum;
    State& state = states_.emplace_back(State{aggregate, Accumulator::of(aggregate)});
    if (aggregate.distinct) state.seen.emplace(std::vector<Equality>(key_count_ > 0 ? 2 : 1, Equality{aggregate.collation}));
    if (aggregate.distinct && aggregate.any_order && aggregate.function != count)
      state.variants.emplace(std::vector(key_count_ > 0 ? 2 : 1, identity));
    if (!state.accumulator) {
      state.column = key_count_ + first_expressions_.size();
      first_expressions_.push_back(aggregate.argument);
      if (!aggregate.any_order) continue;
      uniform_firsts_.push_back(*state.column);
      uniform_inputs_.push_back(expressions_.size());
      expressions_.push_back(aggregate.argument);
    } else if (!aggregate.filter && aggregate.function != count_rows) {
      state.column = expressions_.size();
      expressions_.push_back(aggregate.argument);
    }
  }
  variants_ = KeyTable{std::vector(uniform_inputs_.size() + 1, identity)};
  first_rows_ = ChunkBuffer{key_count_ + first_expressions_.size()};
}

HashAggregate::HashAggregate(HashAggregate&&) noexcept = default;
HashAggregate& HashAggregate::operator=(HashAggregate&&) noexcept = default;
HashAggregate::~HashAggregate() = default;

Result<void> HashAggregate::add(Evaluator& evaluator, const Chunk& chunk, RowSpan rows) {
  if (rows.empty()) return {};
  const auto values = evaluator.project(expressions_, chunk, rows);
  if (!values) return std::unexpected(values.error());
  Chunk keys = *values;
  keys.columns.resize(key_count_);
  auto added = assign_groups(keys);
  if (!added) return std::unexpected(added.error());
  if (auto uniform = check_uniform(*values, uniform_inputs_); !uniform) return uniform;
  if (!added->empty()) {
    Chunk first = gather(keys, *added);
    for (uint32_t& row : *added) row = rows[row];
    const auto others = evaluator.project(first_expressions_, chunk, *added);
    if (!others) return std::unexpected(others.error());
    first.columns.insert(first.columns.end(), others->columns.begin(), others->columns.end());
    first_rows_.append(first);
  }
  for (State& state : states_) {
    if (!state.accumulator) continue;
    auto done = state.aggregate.filter ? add_filtered(state, evaluator, chunk, rows)
                : state.column         ? add_terms(state, values->columns[*state.column], ids_)
                                       : state.accumulator->add({}, ids_);
    if (!done) return done;
  }
  return {};
}

/// Sets ids_, and returns the rows that begin new groups.
Result<Rows> HashAggregate::assign_groups(const Chunk& keys) {
  Rows added = table_.insert(keys, ids_);
  for (const State& state : states_) {
    if (state.accumulator) state.accumulator->resize(groups());
    if (state.aggregate.function == AggregateFunction::sole && added.size() < keys.size) return decline(depends_on_order);
  }
  return added;
}

Result<void> HashAggregate::check_uniform(const Chunk& values, std::span<const size_t> columns) {
  if (columns.empty()) return {};
  Chunk tuples{values.size, {vector_of_ids(ids_, groups())}};
  for (const size_t column : columns) tuples.columns.push_back(values.columns[column]);
  Rows tuple_ids;
  variants_.insert(tuples, tuple_ids);
  return variants_.size() == groups() ? Result<void>{} : decline(depends_on_order);
}

Result<void> HashAggregate::add_filtered(State& state, Evaluator& evaluator, const Chunk& chunk, RowSpan rows) {
  Rows passed{rows.begin(), rows.end()};
  if (auto done = evaluator.filter(*state.aggregate.filter, chunk, passed); !done || passed.empty()) return done;
  Rows ids(passed.size());
  if (groups() > 1) {
    Rows id_of_row(chunk.size);
    for (size_t i = 0; i < rows.size(); ++i) id_of_row[rows[i]] = ids_[i];
    for (size_t i = 0; i < passed.size(); ++i) ids[i] = id_of_row[passed[i]];
  }
  if (state.aggregate.function == AggregateFunction::count_rows) return state.accumulator->add({}, ids);
  auto terms = evaluator.evaluate(state.aggregate.argument, chunk, passed);
  return terms ? add_terms(state, *std::move(terms), ids) : std::unexpected(terms.error());
}

Result<void> HashAggregate::add_terms(State& state, Vector terms, RowSpan ids) {
  GroupedTerms kept{std::move(terms), ids};
  if (state.seen && !kept.ids.empty()) {
    Chunk pairs{kept.values.size, {kept.values}};
    if (key_count_ > 0) pairs.columns.push_back(vector_of_ids(kept.ids, groups()));
    Rows pair_ids;
    kept.keep(state.seen->insert(pairs, pair_ids));
    if (state.variants && state.variants->insert(pairs, pair_ids).size() != kept.ids.size()) return decline(depends_on_order);
  }
  if (kept.ids.empty()) return {};
  if (output_ == Output::complete || (!state.seen && state.forwarded.size() == 0 && state.accumulator->stays_exact(kept.values)))
    return state.accumulator->add(kept.values, kept.ids);
  state.forwarded.append({kept.values.size, {vector_of_ids(kept.ids, groups()), kept.values}});
  return {};
}

Result<void> HashAggregate::merge(const Chunk& partial) {
  if (partial.size == 0 || partial.columns.empty()) return malformed_partial();
  const int64_t section = partial.columns.back().cell(0).number;
  if (section < 0 || section >= forwarded_terms + std::ssize(states_)) return malformed_partial();
  if (section >= forwarded_terms) return merge_terms(states_[static_cast<size_t>(section - forwarded_terms)], partial);
  if (section == first_groups) merged_ids_.clear();
  return merge_groups(partial);
}

Result<void> HashAggregate::merge_groups(const Chunk& partial) {
  if (partial.columns.size() != key_count_ + states_.size() + 1) return malformed_partial();
  Chunk first = partial;
  first.columns.resize(key_count_);
  const auto added = assign_groups(first);
  if (!added) return std::unexpected(added.error());
  merged_ids_.insert(merged_ids_.end(), ids_.begin(), ids_.end());
  for (size_t i = 0; i < states_.size(); ++i) {
    const Vector& column = partial.columns[key_count_ + i];
    if (!states_[i].accumulator) {
      first.columns.push_back(column);
    } else if (const GroupedTerms subtotals{column, ids_}; !subtotals.ids.empty()) {
      if (auto done = states_[i].accumulator->merge(subtotals.values, subtotals.ids); !done) return done;
    }
  }
  first_rows_.append(gather(first, *added));
  return check_uniform(first, uniform_firsts_);
}

Result<void> HashAggregate::merge_terms(State& state, const Chunk& partial) {
  if (!state.accumulator || partial.columns.size() != 3 || partial.columns[0].type != Type::integer) return malformed_partial();
  ids_.resize(partial.size);
  for (uint32_t row = 0; row < ids_.size(); ++row) {
    const auto position = static_cast<uint64_t>(partial.columns[0].integers[row]);
    if (position >= merged_ids_.size()) return malformed_partial();
    ids_[row] = merged_ids_[position];
  }
  return add_terms(state, partial.columns[1], ids_);
}

Result<std::vector<Chunk>> HashAggregate::finish() {
  if (groups() == 0 && key_count_ == 0 && output_ == Output::complete) {
    (void)assign_groups({.size = 1});
    first_rows_.append({1, std::vector<Vector>(first_expressions_.size(), Vector::repeat({}, 1))});
  }
  std::vector<Chunk> out;
  uint32_t begin = 0;
  for (const Chunk& first : first_rows_.take_chunks()) {
    Chunk& chunk = out.emplace_back(first);
    chunk.columns.resize(key_count_);
    for (const State& state : states_) {
      auto column = state.accumulator ? state.accumulator->results(begin, begin + first.size) : first.columns[*state.column];
      if (!column) return std::unexpected(column.error());
      chunk.columns.push_back(*std::move(column));
    }
    if (output_ == Output::partial) label_section(chunk, begin == 0 ? first_groups : further_groups);
    begin += first.size;
  }
  for (int64_t section = forwarded_terms; State & state : states_) {
    for (Chunk& terms : state.forwarded.take_chunks()) label_section(out.emplace_back(std::move(terms)), section);
    ++section;
  }
  return out;
}

size_t HashAggregate::memory_bytes() const {
  size_t bytes = table_.memory_bytes() + variants_.memory_bytes() + first_rows_.memory_bytes();
  for (const State& state : states_)
    bytes += (state.accumulator ? state.accumulator->memory_bytes() : 0) + (state.seen ? state.seen->memory_bytes() : 0) +
             (state.variants ? state.variants->memory_bytes() : 0) + state.forwarded.memory_bytes();
  return bytes;
}

}  // namespace ddb::batch
