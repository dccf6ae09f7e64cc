// Backups as bytes: segments of checksummed, compressed blocks (J15). ddb-backup(5) describes them.
//
//   segment   head block, any number of blocks of records, end block
//   encrypted a head block with the times alone, an envelope block, and a segment whose payloads are encrypted (J26)
//   block     "ddbB", kind, packing, two zeros, stored size, plain size, checksum; payload
//
// On disk, for every later release: append fields only, and never reuse a number.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "backup/cipher.hpp"
#include "env/kv.hpp"
#include "sql/catalog/journal.hpp"

namespace ddb::backup {

/// Rises when a reader of an earlier release would misunderstand a segment.
constexpr uint32_t format_version = 4;
constexpr uint32_t plain_format = 1, encrypted_format = 2;
constexpr uint32_t delta_format = 3, encrypted_delta_format = 4;  // the same with Head::delta

/// Keys and values of the metadata, by key.
using Metadata = std::vector<env::KeyValue>;

/// How many rows the nodes counted in a table (J21).
struct RowCount {
  uint64_t table = 0;
  uint64_t rows_id = 0;  // sql::Table::rows, which changes when the table is truncated or moved
  int64_t rows = 0;

  bool operator==(const RowCount&) const = default;
  static constexpr auto fields() { return FieldList<&RowCount::table, &RowCount::rows_id, &RowCount::rows>{}; }
};
/// Sorted by table.
using RowCounts = std::vector<RowCount>;

/// The timestamps from `first` to `last`, inclusive.
struct TimeSpan {
  Timestamp first;
  Timestamp last;

  bool contains(Timestamp moment) const { return first <= moment && moment <= last; }
  bool operator==(const TimeSpan&) const = default;
  static constexpr auto fields() { return FieldList<&TimeSpan::first, &TimeSpan::last>{}; }
};

/// How some metadata differ from those of the segment before. Each list is sorted by key.
struct KeyChanges {
  Metadata written{};
  std::vector<Bytes> deleted{};
  std::optional<std::vector<Bytes>> unchanged{};  // if it is there, all keys that are neither here nor written are deleted

  bool operator==(const KeyChanges&) const = default;
  static constexpr auto fields() { return FieldList<&KeyChanges::written, &KeyChanges::deleted, &KeyChanges::unchanged>{}; }
};

/// J33
struct MetadataDelta {
  KeyChanges definitions{};
  KeyChanges numbers{};

  bool operator==(const MetadataDelta&) const = default;
  static constexpr auto fields() { return FieldList<&MetadataDelta::definitions, &MetadataDelta::numbers>{}; }
};

struct Head {
  uint32_t format = plain_format;
  uint64_t cluster = 0;
  Timestamp from{};  // the segment has the changes in (from, to]; zero: all keys as of `to`
  Timestamp to{};
  Revision recovered{};                       // J10
  std::optional<Metadata> definitions{};      // at `to`, but for the numbers; nullopt: nothing was written there since `from`
  Metadata numbers{};                         // of rows and sequences, read after `to`
  Revision revision{};                        // of the metadata, before the definitions were read; zero: unknown
  std::vector<sql::JournalRecord> journal{};  // of an increment: the writes since `from`, and maybe some earlier ones (J17)
  std::optional<RowCounts> counts{};          // at `to`; empty in an increment of `follow`; nullopt: written before release 0.4.0
  std::optional<std::vector<TimeSpan>>
      follows{};                         // of an increment since 0.5.0: where backups of its history end after `from` (J32)
  std::optional<MetadataDelta> delta{};  // in place of `definitions` and `numbers`

  bool changes_definitions() const { return definitions || (delta && delta->definitions != KeyChanges{}); }
  /// J32: whether this increment is of the same history as a backup that ends at `end`, which is in [from, to).
  bool may_follow(Timestamp end) const;
  static constexpr bool omits_defaults = true;
  bool operator==(const Head&) const = default;
  static constexpr auto fields() {
    return FieldList<&Head::format, &Head::cluster, &Head::from, &Head::to, &Head::recovered, &Head::definitions, &Head::numbers,
                     &Head::revision, &Head::journal, &Head::counts, &Head::follows, &Head::delta>{};
  }
};

/// In a segment by key; those of one key newest first.
struct Record {
  Bytes key;
  Timestamp ts;                // zero in a full backup
  std::optional<Bytes> value;  // nullopt: erased
  bool is_new = false;         // the key had no value before; only set in increments that have Head::counts

  bool operator==(const Record&) const = default;
  static constexpr auto fields() { return FieldList<&Record::key, &Record::ts, &Record::value, &Record::is_new>{}; }
};

enum class BlockKind : uint8_t { head = 1, records = 2, end = 3, envelope = 4 };

/// The payload of a block of records, while it is filled.
class RecordBlock {
 public:
  static constexpr size_t bytes_usual = 256 << 10;

  /// The members of a Record.
  void add(BytesView key, Timestamp ts, std::optional<BytesView> value, bool is_new = false);
  bool full() const { return bytes_.size() >= bytes_usual; }
  uint32_t count() const { return count_; }
  /// Valid until the next call.
  BytesView payload();

 private:
  Bytes bytes_;  // room for the header of the array, and the records
  uint32_t count_ = 0;
};

/// Whether the last bytes of a file, `tail_bytes` of them if it has so many, are an end block. A file that was cut off has none, unless
/// the cut fell between two segments.
bool ends_segment(BytesView tail);
constexpr size_t tail_bytes = 64;

/// Writes one segment. Errors: the sink's; too_long of a head.
class SegmentWriter {
 public:
  using Sink = std::function<Result<void>(BytesView bytes)>;
  /// Encrypts if there are recipients.
  explicit SegmentWriter(Sink sink, PublicKeys recipients = {}) : sink_{std::move(sink)}, recipients_{std::move(recipients)} {}

  Result<void> begin(const Head& head);
  /// An empty one is left out.
  Result<void> add(RecordBlock records);
  Result<void> end();
  uint64_t bytes() const { return bytes_; }  // given to the sink

 private:
  Result<void> put(BlockKind kind, BytesView plain);

  Sink sink_;
  PublicKeys recipients_;
  std::optional<Cipher> cipher_;
  Bytes scratch_;  // of the compressor
  uint64_t count_ = 0;
  uint64_t checksum_ = 0;
  uint64_t bytes_ = 0;
};

/// Reads segments, one after the other. Errors: the source's; bad_data, naming the input and the place; refused: of a later release,
/// or for other keys.
class SegmentReader {
 public:
  /// So many bytes; fewer at the end only.
  using Source = std::function<Result<Bytes>(size_t bytes)>;
  /// With keys, a segment that is not encrypted is bad_data: anybody could have written it.
  SegmentReader(Source source, std::string name, PrivateKeys keys = {})
      : source_{std::move(source)}, name_{std::move(name)}, keys_{std::move(keys)} {}

  /// Checks and passes what is left of the segment before. nullopt: the input has ended, after at least one segment.
  Result<std::optional<Head>> next_segment();
  /// Empty: the segment has ended, and is whole.
  Result<std::vector<Record>> next_records();
  uint64_t bytes() const { return offset_; }  // read so far
  /// The fingerprints() of the keys that this segment is encrypted to.
  const std::string& recipients() const { return recipients_; }
  /// The segment is encrypted, and the reader has no keys: the head has only cluster and times, and blocks are checked but give no records.
  bool is_opaque() const { return !recipients_.empty() && keys_.empty(); }

 private:
  struct Block {
    BlockKind kind;
    Bytes plain;
  };
  Result<std::optional<Block>> next_block();
  Result<Block> next_in_segment();
  Result<Head> open_envelope(const Head& outer);
  std::unexpected<Error> damaged(const std::string& what) const;
  std::unexpected<Error> cut() const;

  Source source_;
  std::string name_;
  PrivateKeys keys_;
  std::string recipients_;
  std::optional<Cipher> cipher_;
  bool in_segment_ = false;
  uint64_t count_ = 0;
  uint64_t checksum_ = 0;
  uint64_t offset_ = 0;
  uint64_t block_offset_ = 0;
};

}  // namespace ddb::backup
