#include "lmdb/flush.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "lmdb/flush_image.hpp"
#include "lmdb/growth.hpp"
#include "lmdb/ordered_writer.hpp"

namespace ddb::lmdb {

namespace {

constexpr std::array row_tables{env::Table::data, env::Table::lock, env::Table::txn};
// Pages that slices have freed, and cannot use again yet: see Pages::committed(). Small slices that are synced each leave few.
constexpr uint64_t pages_in_transit = 6000;
constexpr size_t tight_slice_pages = 64;
constexpr uint64_t tight_pages_in_transit = 8 * tight_slice_pages;

size_t bytes_of(const Memtable::Entry& entry) { return entry.key().size() + (entry.erased() ? 0 : entry.value().size()); }

/// About.
uint64_t image_bytes_of(const Memtable& memtable) {
  constexpr uint64_t around_each = 6;
  uint64_t bytes = 0;
  for (int i = 0; i < env::table_count; ++i) {
    for (const Memtable::Entry& entry : memtable.table(static_cast<env::Table>(i)))
      bytes += around_each + bytes_of(entry);
  }
  return bytes;
}

Result<void> write(OrderedWriter& writer, const Memtable::Entry& entry) {
  return writer.write(entry.key(), entry.erased() ? std::nullopt : std::optional{entry.value()});
}

}  // namespace

StoreRecord KeptRecord::get() const {
  const std::lock_guard lock{mutex_};
  return record_;
}

Result<void> KeptRecord::commit(const Environment& env, WriteTxn& txn, Durability durability,
                                const std::function<void(StoreRecord&)>& edit) {
  const std::lock_guard lock{mutex_};
  StoreRecord edited = record_;
  edit(edited);
  auto done = save(env, txn, edited);
  if (done) done = txn.commit(durability);
  if (done) record_ = std::move(edited);
  return done;
}

FlushJob::FlushJob(FlushContext& context, std::shared_ptr<const Memtable> memtable, FlushPoint point,
                   const Slice& slice)
    : context_{context}, memtable_{std::move(memtable)}, point_{std::move(point)}, slice_{slice},
      sliced_{is_large()}, place_{start_of(0)} {}

bool FlushJob::is_large() const { return slice_.divides(memtable_->size()); }

FlushJob::Place FlushJob::start_of(size_t table) const {
  if (table == row_tables.size()) return {table, {}};
  return {table, memtable_->table(row_tables[table]).begin()};
}

Result<bool> FlushJob::step() {
  DDB_ASSERT(!done_);
  if (!is_planned_ && is_large()) {
    if (auto planned = plan(); !planned) return std::unexpected(planned.error());
    is_planned_ = true;
    return false;
  }
  auto done = attempt_with_all_space();
  if (done || has_begun_) return done;
  if (std::exchange(image_, std::nullopt)) remove_flush_image(context_.files, context_.directory);
  is_planned_ = false;
  return done;
}

/// A9: in slices if they fit, or else in one piece, which needs no image. store_full: neither does.
Result<void> FlushJob::plan() {
  const auto reach = context_.space.reach();
  if (!reach) return std::unexpected(reach.error());
  const uint64_t page_bytes = context_.env.pages().page_bytes();
  // Each row may need a copy of its leaf, and split it.
  const uint64_t worst = 2 * std::min(memtable_->size() * page_bytes, reach->used) + 4 * memtable_->bytes();
  bool slices_fit = true, whole_fits = true;
  if (worst + reach->reserve > reach->state) {
    const auto state = ReadTxn::begin(context_.env);
    if (!state) return std::unexpected(state.error());
    const Growth growth = estimate_growth(*state, *memtable_, page_bytes);
    const uint64_t image = image_bytes_of(*memtable_);
    // Tombstones split the leaves of the rows that they hide. They take less space in the log, and erasing these rows needs the reserve.
    const bool wastes_reserve = 2 * growth.peak > 3 * image && growth.peak + reach->reserve > reach->state;
    const uint64_t needed = image + growth.peak;
    is_tight_ = needed + pages_in_transit * page_bytes > reach->state;
    slices_fit = !wastes_reserve && needed + tight_pages_in_transit * page_bytes <= reach->state;
    whole_fits = !wastes_reserve && growth.added + growth.copied <= reach->state;
  }
  const auto prepared = slices_fit ? prepare_slices() : false;
  if (!prepared) return std::unexpected(prepared.error());
  sliced_ = *prepared;
  if (sliced_ || whole_fits) return {};
  context_.shrinker.make_way();
  return fail(Code::store_full, "the disk of " + context_.directory + " has no room for the changes that are in memory", "make space");
}

/// A2: nothing goes to LMDB in slices before all of it is safe elsewhere. False: there is no space for that.
Result<bool> FlushJob::prepare_slices() {
  auto written = write_flush_image(context_.files, context_.directory, *memtable_);
  if (!written && written.error().code == Code::store_full) {
    context_.shrinker.make_way();
    if (auto made = context_.space.make_way(); !made) return std::unexpected(made.error());
    written = write_flush_image(context_.files, context_.directory, *memtable_);
  }
  if (!written && written.error().code != Code::store_full) return std::unexpected(written.error());
  if (written) image_ = *written;
  return written.has_value();
}

/// A7: the reserve was kept back for this.
Result<bool> FlushJob::attempt_with_all_space() {
  auto done = attempt();
  if (done || done.error().code != Code::store_full) return done;
  context_.shrinker.make_way();
  if (auto made = context_.space.make_way(); !made) return std::unexpected(made.error());
  return attempt();
}

/// W4: when LMDB has aborted for want of space, nothing was written; the same slice is tried again.
Result<bool> FlushJob::attempt() {
  const Place before = place_;
  Result<void> done;
  {
    auto txn = WriteTxn::begin(context_.env);
    if (!txn) return std::unexpected(txn.error());
    if (first_write_ && !has_begun_) done = first_write_(*txn);
    if (done) done = write_slice(*txn);
    if (done) done = finish_slice(*txn, place_.table == row_tables.size());
  }
  if (!done) {
    place_ = before;
    return std::unexpected(explain_short_write(done.error(), context_.files, context_.directory));
  }
  has_begun_ = true;
  context_.commits.fetch_add(1, std::memory_order_release);
  if (place_.table < row_tables.size()) return false;
  if (image_) remove_flush_image(context_.files, context_.directory);
  auto released = context_.log.release(position_);
  if (!released) return std::unexpected(released.error());
  context_.shrinker.follow(*memtable_);
  done_ = true;
  return true;
}

/// Neighbours fall on the same pages: thousands of rows that were loaded cost the disk no more than a few hundred here and there.
bool FlushJob::is_full(const WriteTxn& txn, size_t ops) const {
  return sliced_ && (is_tight_ ? txn.pages() >= tight_slice_pages : ops >= slice_.ops && txn.pages() >= slice_.pages);
}

Result<void> FlushJob::write_slice(WriteTxn& txn) {
  size_t ops = 0;
  while (place_.table < row_tables.size() && !is_full(txn, ops)) {
    auto done = write_table(txn, ops);
    if (!done) return done;
  }
  return {};
}

Result<void> FlushJob::write_table(WriteTxn& txn, size_t& ops) {
  const env::Table table = row_tables[place_.table];
  const auto end = memtable_->table(table).end();
  OrderedWriter writer{txn, context_.env.table(table)};
  for (; place_.at != end && !is_full(txn, ops); ++place_.at, ++ops) {
    auto done = write(writer, *place_.at);
    if (!done) return done;
    if (table == env::Table::data) tree_writes_.row_bytes += bytes_of(*place_.at);
  }
  if (table == env::Table::data) tree_writes_.leaf_bytes += writer.leaves_with_new_rows() * context_.env.pages().page_bytes();
  if (place_.at == end) place_ = start_of(place_.table + 1);
  return writer.finish();
}

void FlushJob::note_format(StoreRecord& record) const {
  if (memtable_->has_long_keys()) record.format = std::max(record.format, store_format_with_long_keys);
}

/// A2: the first slice names the image; the last one moves the applied indexes, and with them what the log must keep. Until then a
/// crash may take slices back: the image holds them all, and if even its name is lost, nothing has changed.
Result<void> FlushJob::finish_slice(WriteTxn& txn, bool last) {
  if (!last)
    return context_.record.commit(context_.env, txn, is_tight_ ? Durability::now : Durability::late, [this](StoreRecord& record) {
      note_format(record);
      record.image = image_;
    });
  auto done = write_records(txn);
  if (!done) return done;
  position_ = context_.log.flushing(point_.synced, point_.replicas);
  return context_.record.commit(context_.env, txn, Durability::now, [this](StoreRecord& record) {
    note_format(record);
    record.image.reset();
    record.log = position_;
  });
}

Result<void> FlushJob::write_records(WriteTxn& txn) {
  OrderedWriter writer{txn, context_.env.table(env::Table::range)};
  for (const Memtable::Entry& entry : memtable_->table(env::Table::range)) {
    auto done = write(writer, entry);
    if (!done) return done;
  }
  return writer.finish();
}

}  // namespace ddb::lmdb
