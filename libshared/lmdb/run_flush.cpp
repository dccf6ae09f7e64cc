#include "lmdb/run_flush.hpp"

#include "base/rule.hpp"
#include "lmdb/run_tables.hpp"
#include "lmdb/run_view.hpp"
#include "runs/gaps.hpp"
#include "runs/policy.hpp"

namespace ddb::lmdb {

namespace {

constexpr size_t gap_blocks_min = 8;  // each cut adds slices to the manifest

std::shared_ptr<const Memtable> without_data(const Memtable& memtable) {
  auto rest = std::make_shared<Memtable>();
  for (const env::Table table : {env::Table::range, env::Table::lock, env::Table::txn}) {
    for (const Memtable::Entry& entry : memtable.table(table))
      rest->write(table, entry.key(), entry.erased() ? std::nullopt : std::optional{entry.value()});
  }
  return rest;
}

bool has_tree_rows(const ReadTxn& txn) {
  constexpr size_t data = Environment::table(env::Table::data);
  return txn.tree(data).rows + txn.tree(Environment::long_table(data)).rows > 0;
}

}  // namespace

RunFlush::RunFlush(FlushContext& context, RunStore& store, RunMerger& merger, std::shared_ptr<const Memtable> memtable,
                   FlushPoint point, const FlushJob::Slice& slice, bool is_short_of_space)
    : context_{context},
      store_{store},
      merger_{merger},
      memtable_{std::move(memtable)},
      point_{std::move(point)},
      slice_{slice},
      is_short_of_space_{is_short_of_space},
      rows_{source_of(*memtable_)} {}

bool RunFlush::sliced() const { return slice_.divides(memtable_->size() - memtable_->table(env::Table::data).size()); }

/// After a failure it starts over, which discards the runs that it has written.
Result<bool> RunFlush::step() {
  auto is_done = advance();
  if (!is_done && !has_begun()) {
    rest_.reset();
    draft_.reset();
  }
  store_.set_flushing(draft_ && !done());
  return is_done;
}

Result<bool> RunFlush::advance() {
  if (!draft_ || rows_->valid()) {
    if (auto stepped = draft_ ? write_run() : begin(); !stepped) return std::unexpected(stepped.error());
    return false;
  }
  if (!rest_) begin_rest();
  auto is_done = rest_->step();
  if (is_done.value_or(false)) context_.shrinker.follow_pieces(0, change_.freed_pieces);
  return is_done;
}

Result<void> RunFlush::begin() {
  const auto manifest = store_.begin_change();
  if (!manifest) return std::unexpected(manifest.error());
  const size_t runs_expected = 1 + memtable_->bytes() / 2 / store_.sizes().run;
  if (merge_steps_++ < runs_expected * runs::merge_steps_per_run((*manifest)->layers.size())) {
    auto stepped = merger_.step(is_short_of_space_);
    if (!merger_.is_busy()) merge_steps_ = UINT32_MAX;
    return stepped;
  }
  before_ = *manifest;
  if (before_->generation == 0) {  // LS10, also if this flush only cuts
    if (auto noted = store_.store(nullptr, {}); !noted) return noted;
  }
  draft_.emplace(store_.draft_of(*before_));
  layer_ = draft_->new_id();
  auto is_cut = cut_gaps();
  rows_->seek({});
  return is_cut;
}

Result<void> RunFlush::cut_gaps() {
  const auto txn = ReadTxn::begin(context_.env);
  if (!txn) return std::unexpected(txn.error());
  if (before_->generation == 0 && has_tree_rows(*txn)) draft_->add(0, runs::Slice{});  // the whole tree, as the oldest layer
  RunView view{*txn, draft_->next_generation()};
  for (const env::KeySpan& span : memtable_->erased_spans().all()) {
    if (!DDB_KEEPS("LS12.cut")) break;
    if (auto is_cut = draft_->cut(view.reader(), span); !is_cut) return is_cut;
  }
  runs::MergeCursor table{{}};
  view.open(table, std::array{memtable_.get()});
  const auto gaps = runs::find_gaps(*rows_, table, gap_blocks_min * store_.sizes().block);
  if (!gaps) return std::unexpected(gaps.error());
  for (const env::KeySpan& gap : *gaps)
    if (auto is_cut = draft_->cut(view.reader(), gap); !is_cut) return is_cut;
  return {};
}

Result<void> RunFlush::write_run() {
  runs::RunBuilder builder{draft_->new_id(), store_.sizes()};
  for (; rows_->valid() && !builder.is_full(); rows_->next()) {
    const runs::Entry& entry = rows_->entry();
    if (!entry.is_tombstone || draft_->manifest().may_hold(entry.key, layer_)) builder.add(entry);  // LS4
  }
  if (builder.empty()) return {};
  const runs::BuiltRun built = std::move(builder).finish();
  draft_->add(layer_, built);
  return store_.store(&built, {});
}

void RunFlush::begin_rest() {
  change_ = store_.prepare(before_, *draft_);
  rest_.emplace(context_, without_data(*memtable_), point_, slice_);
  if (DDB_KEEPS("LS2")) rest_->begin_with([this](WriteTxn& txn) { return write_change(txn, change_); });
  else (void)store_.store(nullptr, change_);
}

}  // namespace ddb::lmdb
