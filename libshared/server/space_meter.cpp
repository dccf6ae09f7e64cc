#include "server/space_meter.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <map>
#include <utility>

#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "mvcc/key.hpp"
#include "mvcc/version.hpp"
#include "server/try_sample.hpp"
#include "wal/posix_fs.hpp"

namespace ddb::server {

namespace {

constexpr size_t space_requests_max = 64;
constexpr Duration meter_step_time = std::chrono::milliseconds{1};
constexpr Duration meter_pause = std::chrono::microseconds{200};
constexpr Duration refining_time = std::chrono::milliseconds{300};  // then each sample stays as large as it is
constexpr size_t range_pieces_max = 4096;                           // keys that SQL has not made may have any number of prefixes
constexpr size_t range_parts_max = 1 << 18;                         // the same for pieces that are counted
constexpr size_t counted_versions_max = 32, counted_bytes_max = 16 << 10;
constexpr Duration quick_refining_time = std::chrono::milliseconds{50};
constexpr size_t quick_leaves_min = 8;
constexpr size_t first_pass_leaves = 16'384;
constexpr size_t pass_leaves_min = 32;
constexpr size_t pass_leaves_max = 256;
constexpr uint32_t passes_max = 64;
constexpr uint32_t whole_store_passes = 8;
constexpr uint64_t enough_live_rows = 4000;  // in a sample: an error of two percent

using PartKey = std::pair<uint64_t, uint64_t>;  // table and index

/// Zero: the key is of no table.
PartKey part_of_key(BytesView user_key) {
  const Bytes logical = codec::logical_key(user_key);
  BytesView rest = logical;
  PartKey part;
  return codec::take_key_prefix(rest, part.first, part.second) ? part : PartKey{};
}

/// What all keys of the key's index begin with, or those of its group. Empty: it is of neither.
Bytes prefix_of_key(BytesView user_key) {
  BytesView rest = user_key;
  PartKey part;
  const bool has_one = codec::take_group_prefix(rest) != 0 || codec::take_key_prefix(rest, part.first, part.second);
  return has_one ? Bytes{user_key.substr(0, user_key.size() - rest.size())} : Bytes{};
}

Bytes user_key_of(BytesView stored_key) {
  const auto version = mvcc::split_version_key(stored_key);
  return version ? mvcc::decode_key(version->encoded).value_or(Bytes{}) : Bytes{};
}

/// Counts the versions from the cursor up to `end`, which is cheaper than a sample if they are few. Nullopt: they are not.
std::optional<proto::PartSpace> count_small_part(env::Cursor& cursor, BytesView end, PartKey part) {
  proto::PartSpace sum{.table = part.first, .index = part.second};
  Bytes previous;
  do {
    if (sum.rows + sum.old_versions == counted_versions_max || sum.live_bytes + sum.old_bytes > counted_bytes_max) return {};
    const BytesView row = cursor.key().substr(0, cursor.key().size() - mvcc::timestamp_bytes);
    const bool is_live = row != previous && !mvcc::is_tombstone(cursor.value());
    ++(is_live ? sum.rows : sum.old_versions);
    (is_live ? sum.live_bytes : sum.old_bytes) += cursor.key().size() + cursor.value().size();
    previous = row;
  } while (cursor.next() && (end.empty() || cursor.key() < end));
  return sum;
}

/// Of a file, or of all in a directory.
uint64_t disk_bytes(const std::filesystem::path& path) {
  constexpr uint64_t block_bytes = 512;
  struct stat status{};
  if (::lstat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode))
    return static_cast<uint64_t>(status.st_blocks) * block_bytes;
  uint64_t bytes = 0;
  std::error_code gone;
  for (std::filesystem::directory_iterator at{path, gone}, end; !gone && at != end; at.increment(gone)) {
    if (::lstat(at->path().c_str(), &status) == 0 && S_ISREG(status.st_mode))
      bytes += static_cast<uint64_t>(status.st_blocks) * block_bytes;
  }
  return bytes;
}

}  // namespace

/// Cuts the ranges into *pieces*, one for each index or group in each. The pieces of one index or group are a *series*, which is sampled in
/// passes until it has enough live rows; the estimate is the mean of these.
class SpaceMeter::Measurement {
 public:
  Measurement(lmdb::Engine& store, std::vector<proto::RangeSpace> ranges, bool quick)
      : store_{store}, ranges_{std::move(ranges)}, is_quick_{quick} {
    if (quick) return;
    for (int table = 0; table < env::table_count; ++table) add(whole_store_, {.span = {static_cast<env::Table>(table), {}, {}}});
  }

  /// True: it is over.
  Result<bool> step(Instant now) {
    if (disk_.is_pending()) return false;
    if (began_ == Instant{}) began_ = now;
    if (ranges_cut_ < ranges_.size()) {
      cut_next();
      return false;
    }
    if (due_.empty()) return true;
    Series& series = *due_.front();
    if (series.passes == 0 || series.next > 0 || now < began_ + (is_quick_ ? quick_refining_time : refining_time)) {
      if (auto sampled = sample_next(series); !sampled) return std::unexpected(sampled.error());
      if (series.next < series.pieces.size()) return false;
      series.next = 0;
      ++series.passes;
      if (wants_more(series)) due_.push_back(&series);
    }
    due_.pop_front();
    return due_.empty();
  }

  bool is_quick() const { return is_quick_; }
  bool waits_for_disk() const { return disk_.is_pending(); }
  uint64_t packed_bytes() const { return static_cast<uint64_t>(packed_bytes_ / whole_store_.passes); }

  std::vector<proto::RangeSpace> take_ranges() {
    for (const auto& [prefix, series] : by_prefix_) {
      const auto mean = [passes = series.passes](double sum) { return static_cast<uint64_t>(std::llround(sum / passes)); };
      for (const Piece& piece : series.pieces) {
        for (const auto& [part, sum] : piece.sums) {
          ranges_[piece.range].parts.push_back(
              {part.first, part.second, mean(sum.rows), mean(sum.live_bytes), mean(sum.old_versions), mean(sum.old_bytes)});
        }
      }
    }
    return std::move(ranges_);
  }

 private:
  struct Sum {
    double rows = 0;
    double live_bytes = 0;
    double old_versions = 0;
    double old_bytes = 0;
    uint64_t live_drawn = 0;
  };
  struct Piece {
    env::TableSpan span;
    size_t range = 0;               // index into ranges_
    std::optional<PartKey> only{};  // all its keys are of this part
    std::map<PartKey, Sum> sums{};  // of all passes
  };
  /// The first piece of a span: counted, or to be sampled, or neither if the span has no keys.
  struct Cut {
    Bytes end{};  // a user key
    Bytes prefix{};
    std::optional<proto::PartSpace> counted{};
    std::optional<Piece> piece{};
  };
  struct Series {
    std::vector<Piece> pieces;
    size_t next = 0;  // piece, in the pass under way
    uint32_t passes = 0;
    bool is_exact = true;
  };

  void add(Series& series, Piece piece) {
    if (series.pieces.empty()) due_.push_back(&series);
    series.pieces.push_back(std::move(piece));
  }

  /// Cuts one piece from the next range, or nothing after a miss.
  void cut_next() {
    proto::RangeSpace& range = ranges_[ranges_cut_];
    const env::KeySpan left{std::max(cut_until_, range.span.start), range.span.end};
    const bool may_cut = pieces_cut_ < range_pieces_max && range.parts.size() < range_parts_max;
    Cut cut = disk_.compute(store_.state(), env::Priority::background, [&] { return first_piece(left, may_cut); });
    if (disk_.has_missed()) return;
    if (cut.counted) range.parts.push_back(*cut.counted);
    if (cut.piece) add(by_prefix_[cut.prefix], *std::move(cut.piece)), ++pieces_cut_;
    cut_until_ = std::move(cut.end);
    if (cut_until_ != left.end) return;
    cut_until_.clear();
    pieces_cut_ = 0;
    ++ranges_cut_;
  }

  Cut first_piece(const env::KeySpan& left, bool may_cut) {
    const env::KeySpan stored = mvcc::stored_span(left);
    const auto cursor = store_.state().cursor(env::Table::data, stored.end);
    if (!cursor->seek(stored.start)) return {.end = left.end};
    const Bytes first = user_key_of(cursor->key());
    const Bytes prefix = may_cut ? prefix_of_key(first) : Bytes{};
    const env::KeySpan piece = env::intersect(left, {prefix, prefix_end(prefix)});
    const env::KeySpan keys = mvcc::stored_span(piece);
    const auto only = prefix.empty() || codec::is_stored_in_group(first) ? std::nullopt : std::optional{part_of_key(first)};
    if (const auto counted = only ? count_small_part(*cursor, keys.end, *only) : std::nullopt)
      return {.end = piece.end, .counted = counted};
    return {.end = piece.end,
            .prefix = prefix,
            .piece = Piece{.span = {env::Table::data, keys.start, keys.end}, .range = ranges_cut_, .only = only}};
  }

  Result<void> sample_next(Series& series) {
    Piece& piece = series.pieces[series.next];
    const bool is_whole_store = &series == &whole_store_;
    const size_t leaves =
        std::clamp(first_pass_leaves / (1 + by_prefix_.size()), is_quick_ ? quick_leaves_min : pass_leaves_min, pass_leaves_max);
    const lmdb::SampleRequest request{
        .span = piece.span,
        .leaves = is_whole_store ? pass_leaves_max : std::max<size_t>(leaves / series.pieces.size(), 4),
        .seed = series.passes * series.pieces.size() + series.next};
    double packed_bytes = 0;
    auto sums = piece.sums;
    const auto sampled = try_sample(store_, disk_, request, [&](const lmdb::SampledRow& row) {
      if (is_whole_store) packed_bytes += row.weight * row.packed_bytes;
      else count(row, sums[piece.only ? *piece.only : part_of_key(user_key_of(row.key))]);
    });
    if (!sampled) return std::unexpected(sampled.error());
    if (*sampled == lmdb::Sampled::later) return {};
    packed_bytes_ += packed_bytes;
    piece.sums = std::move(sums);
    series.is_exact = series.is_exact && *sampled == lmdb::Sampled::all;
    ++series.next;
    return {};
  }

  static void count(const lmdb::SampledRow& row, Sum& sum) {
    const bool is_live = row.is_newest && !mvcc::is_tombstone(row.value);
    (is_live ? sum.rows : sum.old_versions) += row.weight;
    (is_live ? sum.live_bytes : sum.old_bytes) += row.weight * static_cast<double>(row.bytes);
    sum.live_drawn += is_live ? 1 : 0;
  }

  bool wants_more(const Series& series) const {
    if (series.is_exact || series.passes == passes_max) return false;
    if (&series == &whole_store_) return series.passes < whole_store_passes;
    std::map<PartKey, uint64_t> drawn;
    for (const Piece& piece : series.pieces)
      for (const auto& [part, sum] : piece.sums) drawn[part] += sum.live_drawn;
    return series.passes < 2 || std::ranges::any_of(drawn, [](const auto& part) { return part.second < enough_live_rows; });
  }

  lmdb::Engine& store_;
  std::vector<proto::RangeSpace> ranges_;
  const bool is_quick_;
  size_t ranges_cut_ = 0;
  Bytes cut_until_;  // these two of the range that is being cut
  size_t pieces_cut_ = 0;
  std::map<Bytes, Series> by_prefix_;
  Series whole_store_;       // with the replicas that were not asked for; only packed_bytes_ comes of it
  double packed_bytes_ = 0;  // of all its passes
  std::deque<Series*> due_;
  Instant began_{};
  env::DiskWait disk_;
};

SpaceMeter::SpaceMeter(net::Loop& loop, lmdb::Engine& store, std::string directory)
    : store_{store}, directory_{std::move(directory)}, timer_{loop} {}

SpaceMeter::~SpaceMeter() = default;

void SpaceMeter::measure(std::vector<proto::RangeSpace> ranges, bool quick, Done done) {
  if (requests_.size() >= space_requests_max)
    return done(fail(Code::try_again, "too many ask this node for sizes", "try again in a moment"));
  requests_.push_back({std::make_unique<Measurement>(store_, std::move(ranges), quick), std::move(done)});
  if (!timer_.pending()) timer_.after(Duration{}, [this] { step(); });
}

void SpaceMeter::step() {
  Measurement& measurement = *requests_.front().measurement;
  const Instant until = net::Loop::now() + meter_step_time;
  Result<bool> is_over = measurement.step(net::Loop::now());
  while (is_over == false && !measurement.waits_for_disk() && net::Loop::now() < until)
    is_over = measurement.step(net::Loop::now());
  Request request = std::move(requests_.front());
  requests_.pop_front();
  if (!is_over) {
    request.done(fail(Code::io, is_over.error().message, is_over.error().hint));  // UP4: not bad_data
  } else if (*is_over) {
    const proto::StoreSpace store = measurement.is_quick() ? proto::StoreSpace{} : files(measurement.packed_bytes());
    request.done(proto::SpaceReply{store_.identity().store, store, measurement.take_ranges()});
  } else {
    requests_.push_back(std::move(request));
  }
  if (!requests_.empty()) timer_.after(meter_pause, [this] { step(); });
}

proto::StoreSpace SpaceMeter::files(uint64_t packed_bytes) const {
  constexpr uint64_t empty_state_bytes = 128 << 10;
  proto::StoreSpace space;
  space.state = disk_bytes(directory_ + "/state");
  space.packed = empty_state_bytes + packed_bytes + packed_bytes / 50;  // with branches and checksums
  space.reusable = std::min(store_.room().reusable, space.state);
  space.log = disk_bytes(directory_ + "/log");
  space.reserve = disk_bytes(directory_ + "/reserve");
  for (const char* name : {"/flush", "/snapshots", "/shrink"}) space.other += disk_bytes(directory_ + name);
  space.disk_free = wal::posix_files().free_bytes(directory_).value_or(0);
  space.shrink_room = space.packed + space.packed / 10 + store_.room().reserve;
  return space;
}

}  // namespace ddb::server
