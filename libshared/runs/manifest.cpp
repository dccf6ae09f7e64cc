#include "runs/manifest.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "runs/entry.hpp"
#include "runs/frame.hpp"

namespace ddb::runs {

namespace {

/// On disk: fields append only.
struct ManifestHead {
  uint64_t generation = 0;
  uint64_t slices = 0;
  std::vector<Merge> merges{};

  static constexpr auto fields() { return FieldList<&ManifestHead::generation, &ManifestHead::slices, &ManifestHead::merges>{}; }
};

template <class Number>
Bytes big_endian(Number number) {
  number = std::byteswap(number);
  return {reinterpret_cast<const char*>(&number), sizeof number};
}

template <class Record>
env::KeyValue encode_row(uint64_t id, const Record& record) {
  env::KeyValue row{big_endian(id), {}};
  append_frame(row.value, {}, codec::encode(record), Encoding::plain);
  return row;
}

template <class Record>
std::optional<Record> decode_row(BytesView value) {
  const auto payload = open_frame(Bytes{value}, {});
  if (!payload) return std::nullopt;
  auto record = codec::decode<Record>(*payload);
  return record ? std::optional{*std::move(record)} : std::nullopt;
}

bool is_well_formed(const Slice& slice) {
  const Run& run = slice.run;
  if (slice.ends_by(slice.keys.start)) return false;
  if (run.is_tree()) return slice.layer == 0;
  return run.piece_bytes > 0 && run.filter_parts > 0 && slice.first_block < slice.end_block && slice.end_block <= run.blocks &&
         slice.first_byte < slice.end_byte && slice.end_byte <= run.data_bytes;
}

/// The slices that `one` has and `other` has not.
std::vector<const Slice*> only_in(const Manifest& one, const Manifest& other) {
  const SliceList none;
  std::vector<const Slice*> found;
  for (const Layer& layer : one.layers) {
    const auto same = std::ranges::find(other.layers, layer.id, &Layer::id);
    std::ranges::copy(layer.slices.missing_in(same != other.layers.end() ? same->slices : none), std::back_inserter(found));
  }
  return found;
}

/// The pieces with the slice's blocks, and those with its run's index and filter.
std::vector<PieceId> pieces_needed_by(const Slice& slice) {
  const Run& run = slice.run;
  std::vector<PieceId> pieces;
  if (run.is_tree()) return pieces;
  for (uint32_t i = slice.first_byte / run.piece_bytes; i < run.pieces_of(slice.end_byte); ++i) pieces.push_back({run.id, i});
  for (uint32_t i = run.data_bytes / run.piece_bytes; i < run.pieces(); ++i) pieces.push_back({run.id, i});
  return pieces;
}

std::set<PieceId> pieces_freed_by(const std::vector<const Slice*>& removed, const Manifest& after) {
  std::set<PieceId> freed;
  std::vector<uint64_t> runs;
  for (const Slice* slice : removed) {
    runs.push_back(slice->run.id);
    for (const PieceId piece : pieces_needed_by(*slice)) freed.insert(piece);
  }
  if (!DDB_KEEPS("LS5")) return freed;
  std::ranges::sort(runs);
  for (const Layer& layer : after.layers) {
    for (const Slice* slice : layer.slices.of_runs(runs)) {
      for (const PieceId piece : pieces_needed_by(*slice)) freed.erase(piece);
    }
  }
  return freed;
}

}  // namespace

bool Manifest::may_hold(BytesView key, uint64_t layer) const {
  const uint64_t timestamp = timestamp_of(key);
  return std::ranges::any_of(layers, [&](const Layer& older) {
    if (older.id >= layer) return false;
    const auto rest = older.within(key, {});
    return !rest.empty() && rest.front()->run.may_have_times(timestamp, timestamp) && rest.front()->keys.start <= key;
  });
}

std::vector<env::KeySpan> Manifest::tree_spans() const {
  std::vector<env::KeySpan> spans;
  if (layers.empty()) return spans;
  for (const Slice* slice : layers.back().slices.of_runs(std::array{Run{}.id})) spans.push_back(slice->keys);
  return spans;
}

ManifestChange change_between(const Manifest& before, const Manifest& after) {
  ManifestChange change;
  ManifestHead head{.generation = after.generation, .merges = after.merges};
  for (const Layer& layer : after.layers) head.slices += layer.slices.size();
  change.put_rows.push_back(encode_row(0, head));
  for (const Slice* slice : only_in(after, before)) change.put_rows.push_back(encode_row(slice->id, *slice));
  const auto removed = only_in(before, after);
  for (const Slice* slice : removed) change.erased_rows.push_back(big_endian(slice->id));
  for (const PieceId piece : pieces_freed_by(removed, after)) change.freed_pieces.push_back(piece_key(piece));
  return change;
}

std::optional<uint64_t> decode_generation(BytesView head) {
  const auto decoded = decode_row<ManifestHead>(head);
  return decoded ? std::optional{decoded->generation} : std::nullopt;
}

std::optional<Manifest> decode_manifest(std::span<const env::KeyValue> rows) {
  if (rows.empty()) return Manifest{};
  const auto head = decode_row<ManifestHead>(rows.front().value);
  if (!head || rows.front().key != manifest_head_key || head->slices != rows.size() - 1) return std::nullopt;
  std::map<uint64_t, std::vector<SlicePtr>, std::greater<>> layers;
  for (const env::KeyValue& row : rows.subspan(1)) {
    const auto slice = decode_row<Slice>(row.value);
    if (!slice || row.key != big_endian(slice->id) || !is_well_formed(*slice)) return std::nullopt;
    layers[slice->layer].push_back(std::make_shared<const Slice>(*slice));
  }
  Manifest manifest{.generation = head->generation, .merges = head->merges};
  for (auto& [id, slices] : layers) {
    std::ranges::sort(slices, {}, [](const SlicePtr& slice) { return BytesView{slice->keys.start}; });
    const auto overlap = [](const SlicePtr& left, const SlicePtr& right) { return !left->ends_by(right->keys.start); };
    if (std::ranges::adjacent_find(slices, overlap) != slices.end()) return std::nullopt;
    manifest.layers.emplace_back(Layer{.id = id}).slices.replace(0, 0, slices);
  }
  return manifest;
}

Bytes piece_key(PieceId piece) { return big_endian(piece.run) + big_endian(piece.number); }

}  // namespace ddb::runs
