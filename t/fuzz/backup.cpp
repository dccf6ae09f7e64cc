// Segments of backups, plain and encrypted, with checksums that fit; keys; names of their files; cursors of feeds; what ranges say of changes;
// times and keys as people write them.
#include <utility>

#include "backup/cursor.hpp"
#include "backup/directory.hpp"
#include "backup/format.hpp"
#include "codec/crc.hpp"
#include "codec/pasted_text.hpp"
#include "codec/time_text.hpp"
#include "fuzz/fuzz.hpp"
#include "proto/changes.hpp"

using namespace ddb;

namespace {

backup::PrivateKey test_key() { return {Bytes(32, 'k')}; }

void read_all(BytesView bytes, const backup::PrivateKeys& keys) {
  backup::SegmentReader reader{[&](size_t count) -> Result<Bytes> {
                                 Bytes some{bytes.substr(0, count)};
                                 bytes.remove_prefix(some.size());
                                 return some;
                               },
                               "input", keys};
  for (auto head = reader.next_segment(); head && *head; head = reader.next_segment()) DDB_ASSERT((*head)->from < (*head)->to);
}

/// With the checksums that a writer would give these blocks. Sizes stay below 64 KB, or a run would only clear memory.
Bytes sealed(Bytes bytes) {
  uint64_t sum = 0;
  for (size_t at = 0; at + 24 <= bytes.size();) {
    bytes[at + 10] = bytes[at + 11] = bytes[at + 14] = bytes[at + 15] = '\0';
    const size_t stored = static_cast<uint8_t>(bytes[at + 8]) + 256 * static_cast<uint8_t>(bytes[at + 9]);
    sum = codec::crc64(BytesView{bytes}.substr(at + 24, stored), codec::crc64(BytesView{bytes}.substr(at, 16), sum));
    for (size_t i = 0; i < 8; ++i) bytes[at + 16 + i] = static_cast<char>(sum >> (8 * i));
    at += 24 + stored;
  }
  return bytes;
}

Bytes segment_for(const backup::PublicKeys& recipients) {
  Bytes segment;
  backup::SegmentWriter writer{[&](BytesView block) -> Result<void> {
                                 segment += block;
                                 return {};
                               },
                               recipients};
  DDB_ASSERT(writer.begin({.cluster = 1, .to = Timestamp{9}, .definitions = backup::Metadata{{"key", "value"}}}));
  backup::RecordBlock records;
  records.add("row", Timestamp{5}, Bytes(500, 'x'));
  records.add("gone", Timestamp{6}, std::nullopt);
  DDB_ASSERT(writer.add(std::move(records)) && writer.end());
  return segment;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView bytes = fuzz::view(data, size);
  read_all(sealed(Bytes{bytes}), {});
  read_all(sealed(Bytes{bytes}), {test_key()});
  if (const auto key = backup::PublicKey::parse(bytes)) DDB_ASSERT(key->text() == bytes);
  if (const auto key = backup::PrivateKey::parse(bytes)) DDB_ASSERT(key->text() == bytes);
  if (const auto part = backup::Part::named(Bytes{bytes})) DDB_ASSERT(part->name() == bytes);
  if (const auto cursor = backup::decode_cursor(bytes))
    DDB_ASSERT(backup::decode_cursor(backup::encode_cursor(*cursor)) == cursor);
  (void)proto::changes_wanted(bytes);
  fuzz::check_message<proto::KeyChanges>(bytes);
  fuzz::check_message<backup::MetadataDelta>(bytes);
  (void)codec::parse_date_time(bytes);
  if (const auto age = codec::parse_age(bytes)) DDB_ASSERT(age->count() >= 0);
  (void)codec::with_pem_lines(codec::plain_text(bytes));
  return 0;
}

std::vector<Bytes> fuzz::seeds() {
  return {segment_for({}),
          segment_for({test_key().public_key()}),
          test_key().text(),
          test_key().public_key().text(),
          backup::Part{backup::Kind::incr, Timestamp{5}, Timestamp{1ULL << 56}}.name(),
          backup::Part{backup::Kind::full, {}, Timestamp{9}, 0, backup::Timeline{0x5d1c0a7e}}.name(),
          codec::encode(backup::MetadataDelta{{{{"key", "value"}}, {"gone"}, std::vector<Bytes>{"kept"}}}),
          "2027-01-31 13:00:00.123456+01:00",
          "Sun Jan 31 01:00:00 PM CET 2027",
          "1.5 hours 30m ago",
          "\ufeff-----BEGIN KEY----- a2V5 -----END KEY-----\r\n",
          backup::encode_cursor({.at = Timestamp{7}, .followed = {{sql::Table{}}, {}}}),
          proto::select_changes(Timestamp{3}),
          codec::encode(proto::KeyChanges{{{Timestamp{4}, "value"}}, "before", true})};
}
