#include "sql/report/pipeline.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/assert.hpp"
#include "batch/hash_aggregate.hpp"
#include "batch/vector_builder.hpp"
#include "codec/row.hpp"
#include "env/yield.hpp"
#include "sql/fragment/fragment_output.hpp"
#include "sql/report/operator_tree.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql::report {

namespace {

constexpr size_t pipeline_depth_max = 160;  // operators recurse, on a fiber's stack
constexpr size_t pipeline_buffer_bytes = 256 << 10;

/// Reserves twice the bytes, because operators copy what they hold when they grow or finish. A quarter of the budget stays for others.
Result<void> reserve_for_operator(MemoryReservation& memory, size_t bytes) {
  constexpr size_t bytes_max = size_t{2} << 30;  // rows are numbered in 32 bits
  const size_t wanted = 2 * bytes;
  if (wanted <= memory.bytes() + pipeline_buffer_bytes) return {};
  const MemoryBudget& budget = MemoryBudget::of_process();
  const bool fits = bytes <= bytes_max && wanted + budget.capacity() / 4 <= memory.bytes() + budget.available();
  return fits && memory.try_resize(wanted) ? Result<void>{} : batch::decline("the gateway lacks memory");
}

std::vector<uint32_t> positions_in(std::span<const ColumnId> layout, std::span<const ColumnId> columns) {
  std::vector<uint32_t> positions;
  for (const ColumnId id : columns) {
    positions.push_back(static_cast<uint32_t>(std::ranges::find(layout, id) - layout.begin()));
    DDB_ASSERT(positions.back() < layout.size());
  }
  return positions;
}

batch::Chunk columns_at(const batch::Chunk& chunk, std::span<const uint32_t> positions) {
  batch::Chunk picked{chunk.size};
  for (const uint32_t position : positions) picked.columns.push_back(chunk.columns[position]);
  return picked;
}

Result<void> push_chunks(const std::vector<batch::Chunk>& chunks, std::span<const uint32_t> positions, const ChunkSink& sink) {
  for (const batch::Chunk& chunk : chunks)
    if (auto taken = sink(columns_at(chunk, positions)); !taken) return taken;
  return {};
}

std::vector<Scalar> column_scalars(std::span<const ColumnId> columns) {
  std::vector<Scalar> values;
  for (const ColumnId id : columns) values.push_back(column_scalar(id));
  return values;
}

/// Returns the position of the value, which it appends if it is new.
uint32_t find_or_append(std::vector<Scalar>& values, const Scalar& value) {
  const auto position = static_cast<uint32_t>(std::ranges::find(values, value) - values.begin());
  if (position == values.size()) values.push_back(value);
  return position;
}

/// A join in terms of positions. Each side has the columns of its input, and then its computed keys.
struct JoinLayout {
  JoinLayout(const Operator& one, const Join& join)
      : left{column_scalars(one.inputs[0].columns)},
        right{column_scalars(one.inputs[1].columns)},
        spec{.kind = join.kind, .builds_left = join.builds_left, .null_aware = join.null_aware} {
    constexpr ColumnId unnamed = UINT32_MAX;
    for (const Join::Key& key : join.keys)
      spec.keys.push_back({find_or_append(left, key.left), find_or_append(right, key.right), key.collation});
    spec.left_columns = static_cast<uint32_t>(left.size());
    spec.right_columns = static_cast<uint32_t>(right.size());
    for (const auto* const side : {&left, &right})
      for (const Scalar& value : *side) pairs.push_back(value.kind == Scalar::Kind::column ? value.column : unnamed);
    std::vector<ColumnId> results = pairs;
    if (join.kind == JoinKind::mark) results.insert(results.begin() + spec.left_columns, join.mark);
    spec.output = positions_in(results, one.columns);
  }

  std::vector<Scalar> left;
  std::vector<Scalar> right;
  batch::Join spec;
  std::vector<ColumnId> pairs;  // what its conditions read
};

Result<void> append_as_rows(const batch::Chunk& chunk, FragmentOutput& output) {
  constexpr uint64_t output_bytes_max = uint64_t{1} << 30;  // SQLite may need no temporary file for these rows
  if (output.parts().front().bytes > output_bytes_max) return batch::decline("they return too many rows");
  std::vector<batch::TextBuffer> texts(chunk.columns.size());
  std::vector<ValueView> cells(std::max<size_t>(chunk.columns.size(), 1));
  std::vector<env::KeyValue> rows;
  for (uint32_t row = 0; row < chunk.size; rows.clear()) {
    for (size_t bytes = 0; row < chunk.size && bytes < pipeline_buffer_bytes; ++row) {
      for (size_t i = 0; i < texts.size(); ++i) cells[i] = chunk.columns[i].cell(row).view(texts[i]);
      rows.push_back({{}, codec::encode_row(0, cells)});
      bytes += rows.back().value.size();
    }
    if (auto appended = output.append(0, rows); !appended) return appended;
  }
  return {};
}

}  // namespace

Pipeline::Pipeline(Context context)
    : context_{std::move(context)},
      scalars_{context_.db, context_.parameters, [this](const std::string& sql) { return first_column(sql); }} {}

Result<void> Pipeline::run_step(const Step& step, FragmentOutput& output) {
  for (const Scalar& constant : step.constants)
    if (const auto value = scalars_.value_of(constant); !value) return std::unexpected(value.error());
  for (const Operator& check : step.checks)
    if (auto done = run(check, [](const batch::Chunk&) { return Result<void>{}; }); !done) return done;
  return run(step.root, [&](const batch::Chunk& chunk) { return append_as_rows(chunk, output); });
}

Result<void> Pipeline::run(const Operator& one, const ChunkSink& sink) {
  if (depth_ == pipeline_depth_max) return batch::decline("the plan is too deep");
  ++depth_;
  auto done = std::visit([&](const auto& action) { return run(one, action, counted(one, sink)); }, one.action);
  --depth_;
  return done;
}

Result<void> Pipeline::run(const Operator& one, const Scan&, const ChunkSink& sink) {
  TableScan scan = scan_of(one);
  return compute_in_nodes(scan, column_scalars(one.columns), sink);
}

Result<void> Pipeline::run(const Operator& one, const Subquery& subquery, const ChunkSink& sink) const {
  const std::vector<uint32_t> positions = positions_in(subquery.results, one.columns);
  std::vector<batch::VectorBuilder> builders(positions.size());
  uint32_t rows = 0;
  size_t bytes = 0;
  const auto flush = [&] {
    batch::Chunk chunk{std::exchange(rows, 0)};
    for (batch::VectorBuilder& builder : builders) chunk.columns.push_back(builder.finish());
    bytes = 0;
    return sink(chunk);
  };
  auto done = context_.run_query(subquery.sql, [&](const Query& query) {
    for (size_t i = 0; i < positions.size(); ++i) {
      const batch::Cell cell = batch::Cell::of(query.column(static_cast<int>(positions[i])));
      builders[i].add(cell);
      bytes += cell.bytes.size();
    }
    return ++rows < batch::chunk_rows && bytes < pipeline_buffer_bytes ? Result<void>{} : flush();
  });
  return done && rows > 0 ? flush() : done;
}

Result<void> Pipeline::run(const Operator& one, const Filter& filter, const ChunkSink& sink) {
  const Operator& input = one.inputs.front();
  const auto keep = predicate(filter.conditions, input.columns);
  if (!keep) return std::unexpected(keep.error());
  const std::vector<uint32_t> positions = positions_in(input.columns, one.columns);
  return run(input, [&](const batch::Chunk& chunk) {
    batch::Rows rows = batch::all_rows(chunk.size);
    if (auto kept = *keep ? (*keep)(chunk, rows) : Result<void>{}; !kept || rows.empty()) return kept;
    return sink(batch::gather(columns_at(chunk, positions), rows));
  });
}

Result<void> Pipeline::run(const Operator& one, const Project& project, const ChunkSink& sink) {
  const Operator& input = one.inputs.front();
  std::vector<Scalar> values;
  for (const ColumnId id : one.columns) {
    const auto computed = std::ranges::find(project.columns, id, &Computed::id);
    values.push_back(computed != project.columns.end() ? computed->value : column_scalar(id));
  }
  if (!runs_in_nodes(one, input)) return compute(input, values, sink);
  TableScan scan = scan_of(input);
  return compute_in_nodes(scan, values, counted(input, sink));
}

Result<void> Pipeline::run(const Operator& one, const Join& join, const ChunkSink& sink) {
  const JoinLayout layout{one, join};
  auto residual = predicate(join.conditions, layout.pairs);
  if (!residual) return std::unexpected(residual.error());
  const auto table = std::make_unique<batch::HashJoin>(layout.spec, *std::move(residual));
  const auto run_side = [&](bool is_left, const ChunkSink& take) {
    return compute(one.inputs[is_left ? 0 : 1], is_left ? layout.left : layout.right, take);
  };
  MemoryReservation memory{MemoryUse::sort};
  bool is_empty = true;
  auto done = run_side(join.builds_left, [&](const batch::Chunk& chunk) {
    table->build(chunk);
    is_empty = false;
    return reserve_for_operator(memory, table->memory_bytes());
  });
  if (!done) return done;
  table->finish_build();
  memory.resize(table->memory_bytes());
  if (table->ignores_unmatched_probes()) {
    if (is_empty && !can_fail(one.inputs[join.builds_left ? 1 : 0])) return table->finish(sink);
    for (size_t i = 0; i < join.keys.size(); ++i)
      if (const auto& number = join.keys[i].filter) built_keys_[*number] = {table->built_keys(i), table->key_filter(i)};
  }
  done = run_side(!join.builds_left, [&](const batch::Chunk& chunk) { return table->probe(chunk, sink); });
  for (const Join::Key& key : join.keys)
    if (key.filter) built_keys_.erase(*key.filter);
  return done ? table->finish(sink) : done;
}

Result<void> Pipeline::run(const Operator& one, const Aggregate& aggregate, const ChunkSink& sink) {
  const Operator& input = one.inputs.front();
  auto scan = runs_in_nodes(one, input) ? std::optional{scan_of(input)} : std::nullopt;
  batch::Program program;
  const auto aggregation =
      scan ? lower(aggregate, scan->layout(), scan->program().program) : lower(aggregate, input.columns, program);
  if (!aggregation) return std::unexpected(aggregation.error());
  auto evaluator = batch::Evaluator::open(std::move(program), input.columns.size(), scalars_.hook());
  if (!evaluator) return std::unexpected(evaluator.error());
  auto groups = std::make_unique<batch::HashAggregate>(*aggregation);
  MemoryReservation memory{MemoryUse::sort};
  const ChunkSink add = [&](const batch::Chunk& chunk) {
    auto added = scan ? groups->merge(chunk) : groups->add(*evaluator, chunk, batch::all_rows(chunk.size));
    return added ? reserve_for_operator(memory, groups->memory_bytes()) : added;
  };
  if (scan) scan->program().aggregation = *aggregation;
  if (auto done = scan ? scan->run(context_.reader, context_.log, counted(input, add)) : run(input, add); !done) return done;
  const auto chunks = std::exchange(groups, nullptr)->finish();
  if (!chunks) return std::unexpected(chunks.error());
  memory.resize(memory.bytes() / 2);
  std::vector<ColumnId> results;
  for (const Computed& key : aggregate.keys) results.push_back(key.id);
  for (const Aggregate::Call& call : aggregate.calls) results.push_back(call.id);
  return push_chunks(*chunks, positions_in(results, one.columns), sink);
}

Result<void> Pipeline::run(const Operator& one, const TopN& top, const ChunkSink& sink) {
  const Operator& input = one.inputs.front();
  const auto value = scalars_.value_of(top.count);
  if (!value) return std::unexpected(value.error());
  const auto* const count = std::get_if<int64_t>(&*value);
  if (count == nullptr || *count < 0) return batch::decline("LIMIT is no number of rows");
  if (*count == 0) return {};
  std::vector<Scalar> values = column_scalars(one.columns);
  std::vector<batch::SortKey> order;
  for (const TopN::Term& term : top.order)
    order.push_back({find_or_append(values, term.key), term.key.collation(), term.descending, !term.nulls_first});
  batch::TopN first{values.size(), order, static_cast<uint64_t>(*count)};
  MemoryReservation memory{MemoryUse::sort};
  const ChunkSink add = [&](const batch::Chunk& chunk) {
    first.add(chunk);
    return reserve_for_operator(memory, first.memory_bytes());
  };
  auto scan = runs_in_nodes(one, input) ? std::optional{scan_of(input)} : std::nullopt;
  if (scan) {
    scan->program().limit = *count;
    scan->program().order = std::move(order);
  }
  if (auto done = scan ? compute_in_nodes(*scan, values, counted(input, add)) : compute(input, values, add); !done) return done;
  return push_chunks(first.finish(), positions_in(one.columns, one.columns), sink);
}

Result<void> Pipeline::run(const Operator& one, const Append&, const ChunkSink& sink) {
  for (const Operator& input : one.inputs)
    if (auto done = compute(input, column_scalars(one.columns), sink); !done) return done;
  return {};
}

Result<void> Pipeline::run(const Operator& one, const OrderCheck& check, const ChunkSink& sink) {
  const Operator& input = one.inputs.front();
  batch::Program program;
  const auto aggregation = lower(check.aggregate, input.columns, program);
  if (!aggregation) return std::unexpected(aggregation.error());
  auto evaluator = batch::Evaluator::open(std::move(program), input.columns.size(), scalars_.hook());
  if (!evaluator) return std::unexpected(evaluator.error());
  const auto groups = std::make_unique<batch::HashAggregate>(*aggregation);
  const std::vector<uint32_t> positions = positions_in(input.columns, one.columns);
  MemoryReservation memory{MemoryUse::sort};
  auto done = run(input, [&](const batch::Chunk& chunk) {
    auto added = groups->add(*evaluator, chunk, batch::all_rows(chunk.size));
    if (added) added = reserve_for_operator(memory, groups->memory_bytes());
    return added ? sink(columns_at(chunk, positions)) : added;
  });
  return done && !groups->finish() ? batch::decline(batch::depends_on_order) : done;
}

/// Runs the input, and passes on a column for each value.
Result<void> Pipeline::compute(const Operator& input, const std::vector<Scalar>& values, const ChunkSink& sink) {
  if (values == column_scalars(input.columns)) return run(input, sink);
  batch::Program program;
  const auto expressions = lower(values, input.columns, program);
  if (!expressions) return std::unexpected(expressions.error());
  auto evaluator = batch::Evaluator::open(std::move(program), input.columns.size(), scalars_.hook());
  if (!evaluator) return std::unexpected(evaluator.error());
  return run(input, [&](const batch::Chunk& chunk) {
    const auto computed = evaluator->project(*expressions, chunk, batch::all_rows(chunk.size));
    return computed ? sink(*computed) : std::unexpected(computed.error());
  });
}

Result<void> Pipeline::compute_in_nodes(TableScan& scan, const std::vector<Scalar>& values, const ChunkSink& sink) {
  auto expressions = lower(values, scan.layout(), scan.program().program);
  if (!expressions) return std::unexpected(expressions.error());
  scan.program().projection = *std::move(expressions);
  return scan.run(context_.reader, context_.log, sink);
}

Result<std::vector<uint32_t>> Pipeline::lower(const std::vector<Scalar>& values, ScalarRuntime::Layout layout,
                                              batch::Program& program) {
  std::vector<uint32_t> expressions;
  for (const Scalar& value : values) {
    const auto expression = scalars_.lower(value, layout, program);
    if (!expression) return std::unexpected(expression.error());
    expressions.push_back(*expression);
  }
  return expressions;
}

Result<batch::Aggregation> Pipeline::lower(const Aggregate& aggregate, ScalarRuntime::Layout layout, batch::Program& program) {
  batch::Aggregation aggregation;
  for (const Computed& key : aggregate.keys) {
    const auto expression = scalars_.lower(key.value, layout, program);
    if (!expression) return std::unexpected(expression.error());
    aggregation.keys.push_back({*expression,
                                {key.value.collation(), aggregate.separates_reals},
                                aggregate.any_order && !groups_identical_values(key.value)});
  }
  for (const Aggregate::Call& call : aggregate.calls) {
    const auto lowered = scalars_.lower(call.call, layout, program);
    if (!lowered) return std::unexpected(lowered.error());
    aggregation.aggregates.push_back(*lowered);
  }
  return aggregation;
}

/// Empty if there are no conditions. It yields, because a join may test many pairs without returning one.
Result<batch::HashJoin::Residual> Pipeline::predicate(const std::vector<Scalar>& conditions, ScalarRuntime::Layout layout) {
  if (conditions.empty()) return batch::HashJoin::Residual{};
  batch::Program program;
  const auto condition = scalars_.lower(kernel_scalar(batch::Op::logical_and, conditions), layout, program);
  if (!condition) return std::unexpected(condition.error());
  auto opened = batch::Evaluator::open(std::move(program), layout.size(), scalars_.hook());
  if (!opened) return std::unexpected(opened.error());
  const auto evaluator = std::make_shared<batch::Evaluator>(*std::move(opened));
  return [this, evaluator, all = *condition](const batch::Chunk& chunk, batch::Rows& rows) {
    auto goes_on = offer_yield();
    return goes_on ? evaluator->filter(all, chunk, rows) : goes_on;
  };
}

/// The sink for the chunks of an operator. It borrows `sink`.
ChunkSink Pipeline::counted(const Operator& one, const ChunkSink& sink) {
  return [this, &sink, &rows = row_counts_[&one]](const batch::Chunk& chunk) {
    rows += chunk.size;
    auto goes_on = offer_yield();
    return goes_on && chunk.size > 0 ? sink(chunk) : goes_on;
  };
}

Result<std::vector<Value>> Pipeline::first_column(const std::string& sql) {
  std::vector<Value> values;
  const auto done = context_.run_query(sql, [&](const Query& query) {
    const ValueView value = query.column(0);
    values.push_back(codec::to_owned(value));
    constants_bytes_ += sizeof(Value) + batch::Cell::of(value).bytes.size();
    return reserve_for_operator(constants_memory_, constants_bytes_);
  });
  if (!done) return std::unexpected(done.error());
  return values;
}

Result<void> Pipeline::offer_yield() const {
  return env::offer_yield() && !context_.interrupted ? Result<void>{} : interruption();
}

}  // namespace ddb::sql::report
