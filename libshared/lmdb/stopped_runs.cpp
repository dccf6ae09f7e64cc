#include "lmdb/stopped_runs.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "env/span.hpp"
#include "lmdb/environment.hpp"
#include "runs/merge_cursor.hpp"

namespace ddb::lmdb {

std::unique_ptr<StoppedRuns> StoppedRuns::open(PageFile& pages, PageFile::Complain complain) {
  const char* const manifest_name = table_names[Environment::manifest_table()];
  if (!pages.has(manifest_name)) return nullptr;  // an earlier release wrote it
  std::vector<env::KeyValue> rows;
  pages.scan(manifest_name, {}, {}, [&](BytesView key, BytesView value) {
    rows.push_back({Bytes{key}, Bytes{value}});
    return true;
  });
  const bool is_whole = pages.take_lost().empty();
  std::unique_ptr<StoppedRuns> out{new StoppedRuns{pages, std::move(complain)}};
  out->offsets_ = pages.locate_long_values(table_names[Environment::piece_table()]);
  pages.take_lost();  // whoever needs such a piece finds that out
  if (is_whole && rows.empty()) return nullptr;
  if (is_whole) out->manifest_ = runs::decode_manifest(rows);
  if (!out->manifest_) out->complain_("the list of runs is damaged");
  return out;
}

Result<void> StoppedRuns::read(runs::PieceId piece, size_t offset, size_t size, Bytes& out) {
  const auto found = offsets_.find(runs::piece_key(piece));
  if (found == offsets_.end()) return runs::damaged_run(piece.run);
  const auto bytes = pages_.read(found->second + offset, size);
  if (!bytes) return std::unexpected(bytes.error());
  out.append(*bytes);
  return {};
}

/// A PageFile has no cursors, so scan_sound() takes the tree's slices out of the manifest.
std::unique_ptr<runs::Source> StoppedRuns::tree() {
  DDB_ASSERT(false);
  return nullptr;
}

std::vector<env::KeySpan> StoppedRuns::scan(const env::KeySpan& span, const ScanTree& scan_tree, const PageFile::Visit& visit) {
  if (!manifest_) return {span};
  uint64_t last_id = manifest_->generation;
  runs::Draft draft{*manifest_, last_id};
  auto lost = cut_damage(span, draft);
  const auto more = lost ? scan_sound(span, draft.manifest(), scan_tree, visit) : lost;
  if (!more) {  // what was sound a moment ago is not any more
    complain_(more.error().message);
    return {span};
  }
  lost->insert(lost->end(), more->begin(), more->end());
  return *std::move(lost);
}

Result<std::vector<env::KeySpan>> StoppedRuns::cut_damage(const env::KeySpan& span, runs::Draft& draft) {
  std::vector<env::KeySpan> lost;
  Result<void> done;
  for (const runs::Layer& layer : manifest_->layers) {
    for (const runs::SlicePtr& slice : layer.within(span.start, span.end)) {
      if (slice->run.is_tree() || verify(*slice, lost)) continue;
      // It goes first and whole, because no cut can divide it without its index.
      if (done) done = draft.cut(reader_, slice->keys, {.newest = layer.id, .oldest = layer.id});
      lost.push_back(slice->keys);
    }
  }
  for (env::KeySpan& one : lost) one = env::intersect(one, span);
  std::erase_if(lost, [](const env::KeySpan& one) { return env::is_empty(one); });
  for (const env::KeySpan& one : lost)
    if (done) done = draft.cut(reader_, one);
  if (!done) return std::unexpected(done.error());
  return lost;
}

/// Adds the spans of damaged blocks to `lost`. False: the index is damaged. A damaged filter loses nothing, as scans use none.
bool StoppedRuns::verify(const runs::Slice& slice, std::vector<env::KeySpan>& lost) {
  const runs::Run& run = slice.run;
  const auto complain_of = [&](const std::string& part) {
    complain_(part + " of run " + std::to_string(run.id) + " is not what was written there");
  };
  for (uint32_t part = 0; part < run.filter_parts; ++part)
    if (!reader_.filter(run, part)) complain_of("filter " + std::to_string(part));
  const auto loaded = reader_.index(run);
  if (!loaded) {
    complain_of("the index");
    return false;
  }
  const runs::BlockIndex& index = **loaded;
  for (uint32_t block = slice.first_block; block < slice.end_block; ++block) {
    if (reader_.block(run, index, block, true)) continue;
    complain_of("block " + std::to_string(block));
    const BytesView end = block + 1 < run.blocks ? index.separator(block + 1) : BytesView{};
    lost.push_back(env::intersect(slice.keys, {Bytes{index.separator(block)}, Bytes{end}}));
  }
  return true;
}

Result<std::vector<env::KeySpan>> StoppedRuns::scan_sound(const env::KeySpan& span, runs::Manifest sound,
                                                          const ScanTree& scan_tree, const PageFile::Visit& visit) {
  const std::vector<env::KeySpan> live = sound.tree_spans();
  for (const env::KeySpan& keys : live) {
    runs::SliceList& slices = sound.layers.back().slices;
    slices.replace(slices.ending_by(keys.start), slices.starting_below(keys.end), {});
  }
  Result<void> status;
  runs::MergeCursor newer{
      {.end = span.end, .shows_tombstones = true, .failed = [&](const Error& error) { status = std::unexpected(error); }}};
  newer.add(reader_, sound.layers);
  bool wants_more = true, has_more = newer.seek(span.start);
  const auto catch_up = [&](BytesView end) {
    for (; wants_more && has_more && (end.empty() || newer.key() < end); has_more = newer.next())
      wants_more = newer.entry().is_tombstone || visit(newer.key(), newer.value());
  };
  const auto lost_of_tree = scan_tree([&](BytesView key, BytesView value) {
    if (std::ranges::none_of(live, [&](const env::KeySpan& one) { return env::bounds(one).contains(key); })) return true;
    catch_up(is_long(key) ? BytesView{} : key);
    if (is_long(key)) newer.seek(key);
    wants_more = wants_more && status && ((newer.valid() && newer.key() == key) || visit(key, value));
    return wants_more;
  });
  catch_up({});
  if (!status) return std::unexpected(status.error());
  std::vector<env::KeySpan> lost;
  for (const env::KeySpan& damaged : lost_of_tree) {
    for (const env::KeySpan& one : live)
      if (env::overlap(damaged, one)) lost.push_back(env::intersect(damaged, one));
  }
  return lost;
}

}  // namespace ddb::lmdb
