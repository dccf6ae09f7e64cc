#include "lmdb/stopped_store.hpp"

#include <algorithm>
#include <iterator>
#include <optional>

#include "base/assert.hpp"
#include "env/span.hpp"
#include "lmdb/flush_image.hpp"
#include "lmdb/long_rows.hpp"
#include "wal/posix_fs.hpp"

namespace ddb::lmdb {

Result<std::unique_ptr<StoppedStore>> StoppedStore::open(const std::string& directory, PageFile::Complain complain, bool strict) {
  std::unique_ptr<StoppedStore> store{new StoppedStore};
  store->directory_ = directory;
  if (auto loaded = store->load(std::move(complain), strict); !loaded) return std::unexpected(loaded.error());
  return store;
}

Result<void> StoppedStore::load(PageFile::Complain complain, bool strict) {
  auto& files = wal::posix_files();
  const auto names = files.list(directory_);
  if (!names && names.error().code != Code::not_found) return std::unexpected(names.error());
  const auto has = [&](const char* name) { return names && std::ranges::find(*names, name) != names->end(); };
  if (!has("state") && !has("log")) return fail(Code::usage, directory_ + " holds no store", "name what the server was given as --data");
  auto lock = wal::lock_idle(directory_);
  if (!lock) return std::unexpected(lock.error());
  lock_ = std::move(*lock);

  const std::string path = directory_ + "/state/data.mdb";
  auto file = files.open_existing(path);
  if (!file && file.error().code == Code::not_found) return fail(Code::bad_data, path + " is missing", rebuild_hint);
  if (!file) return std::unexpected(file.error());
  Bytes sums;
  if (strict) {
    const auto known = files.open_existing(directory_ + "/state/sums");
    auto read = known ? (*known)->read(0, (*known)->size().value_or(0)) : std::unexpected(known.error());
    if (!read) return std::unexpected(read.error());
    sums = *std::move(read);
  }
  auto pages = PageFile::open(*std::move(file), complain, std::move(sums));
  if (!pages && pages.error().code == Code::bad_data) return fail(Code::bad_data, path + " " + pages.error().message, rebuild_hint);
  if (!pages) return std::unexpected(pages.error());
  pages_ = std::move(*pages);

  std::optional<Result<StoreRecord>> record;
  pages_->scan(table_names[env::table_count], {}, {}, [&](BytesView key, BytesView value) {
    if (key == store_record_key) record = open_store_record(value);
    return true;
  });
  if (!record) return fail(Code::bad_data, path + " has no record of its store", rebuild_hint);
  if (!*record) return std::unexpected(record->error());
  record_ = **record;

  if (record_.image) {
    auto read = read_flush_image(files, directory_, *record_.image, [&](const std::vector<env::StateOp>& ops) {
      for (const auto& op : ops) flushing_.write(op.table, op.key, op.value);
      return Result<void>{};
    });
    if (!read) return read;
  }
  scan(env::Table::range, {}, [&](BytesView key, BytesView value) {
    range_rows_.emplace(key, value);
    return true;
  });
  runs_ = StoppedRuns::open(*pages_, std::move(complain));
  return {};
}

void StoppedStore::scan(env::Table table, const env::KeySpan& span, const PageFile::Visit& visit) {
  const auto of_tree = [&](const PageFile::Visit& row) { return scan_tree(table, span, row); };
  std::ranges::move(table == env::Table::data && runs_ ? runs_->scan(span, of_tree, visit) : of_tree(visit), std::back_inserter(lost_));
}

/// Returns the spans that are lost.
std::vector<env::KeySpan> StoppedStore::scan_tree(env::Table table, const env::KeySpan& span, const PageFile::Visit& visit) {
  const size_t tree = Environment::table(table), beside = Environment::long_table(tree);
  const auto read = [&](const PageFile::Visit& row) { pages_->scan(table_names[tree], span.start, span.end, row); };
  const bool more = scan(table, span, false, read, visit);
  std::vector<env::KeySpan> lost = pages_->take_lost();
  if (!more || table == env::Table::range) return lost;
  const auto read_long = [&](const PageFile::Visit& row) {
    if (!pages_->has(table_names[beside])) return;  // an earlier version wrote it
    const env::KeySpan places = places_of(span);
    pages_->scan(table_names[beside], places.start, places.end, [&](BytesView, BytesView stored) {
      const auto found = read_long_row(stored);
      return !found || !env::bounds(span).contains(found->key) || row(found->key, found->value);
    });
  };
  scan(table, span, true, read_long, visit);
  for (const env::KeySpan& places : pages_->take_lost()) lost.push_back(keys_at(places));
  return lost;
}

/// Of one kind of keys, long or short: `read` gives those that lie in LMDB, in order. False: enough.
bool StoppedStore::scan(env::Table table, const env::KeySpan& span, bool long_keys, const std::function<void(const PageFile::Visit&)>& read,
                        const PageFile::Visit& visit) const {
  const auto& written = flushing_.table(table);
  auto next = written.lower_bound(Memtable::Probe{span.start});
  const auto end = span.end.empty() ? written.end() : written.lower_bound(Memtable::Probe{span.end});
  bool more = true;
  const auto catch_up = [&](std::optional<BytesView> key) {
    for (; more && next != end && (!key || next->key() < *key); ++next)
      if (!next->erased() && is_long(next->key()) == long_keys) more = visit(next->key(), next->value());
  };
  read([&](BytesView key, BytesView value) {
    catch_up(key);
    // What the flush was about to write over: catch_up() has the newer one at the next key.
    const bool superseded = next != end && next->key() == key;
    if (more && !superseded) more = visit(key, value);
    return more;
  });
  catch_up(std::nullopt);
  return more;
}


Result<wal::ReadLog> StoppedStore::walk_log(const std::function<void(wal::ReadSegment)>& visit) const {
  return wal::walk_log(wal::posix_files(), directory_ + "/log", record_.identity.store, record_.log, visit);
}

}  // namespace ddb::lmdb
