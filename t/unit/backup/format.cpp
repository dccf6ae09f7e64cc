// Segments as bytes: J15.
#include "backup/format.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "codec/archive.hpp"
#include "codec/crc.hpp"
#include "env/random.hpp"

using namespace ddb;
using namespace ddb::backup;

namespace {

const Head full_head{
    .cluster = 9, .to = Timestamp{100}, .definitions = Metadata{{"schema/version", "v"}}, .numbers = {{"rowid/1", "\5"}}};

std::vector<Bytes> blocks_of(const Head& head, const std::vector<Record>& records, const PublicKeys& recipients = {}) {
  std::vector<Bytes> blocks;
  SegmentWriter writer{[&](BytesView block) -> Result<void> {
                         blocks.emplace_back(block);
                         return {};
                       },
                       recipients};
  REQUIRE(writer.begin(head));
  RecordBlock block;
  for (const Record& record : records) {
    block.add(record.key, record.ts, record.value);
    if (block.full()) REQUIRE(writer.add(std::exchange(block, {})));
  }
  REQUIRE(writer.add(std::move(block)));
  REQUIRE(writer.end());
  return blocks;
}

Bytes joined(const std::vector<Bytes>& blocks) {
  Bytes all;
  for (const Bytes& block : blocks) all += block;
  return all;
}

struct Contents {
  std::vector<Head> heads;
  std::vector<Record> records;
};

Result<Contents> contents_of(BytesView bytes, const PrivateKeys& keys = {}) {
  SegmentReader reader{[&](size_t count) -> Result<Bytes> {
                         Bytes some{bytes.substr(0, count)};
                         bytes.remove_prefix(some.size());
                         return some;
                       },
                       "input", keys};
  for (Contents contents;;) {
    const auto head = reader.next_segment();
    if (!head) return std::unexpected(head.error());
    if (!*head) return contents;
    contents.heads.push_back(**head);
    for (bool more = true; more;) {
      const auto records = reader.next_records();
      if (!records) return std::unexpected(records.error());
      contents.records.insert(contents.records.end(), records->begin(), records->end());
      more = !records->empty();
    }
  }
}

Code trouble_with(BytesView bytes) {
  const auto read = contents_of(bytes);
  return read ? Code{} : read.error().code;
}

/// The blocks with checksums that fit them.
Bytes summed_again(std::vector<Bytes> blocks) {
  uint64_t sum = 0;
  for (Bytes& block : blocks) {
    sum = codec::crc64(block.substr(24), codec::crc64(block.substr(0, 16), sum));
    for (size_t i = 0; i < 8; ++i) block[16 + i] = static_cast<char>(sum >> (8 * i));
  }
  return joined(blocks);
}

const std::vector<Record> few_records{{"a", Timestamp{7}, Bytes(300, 'x')}, {"a", Timestamp{6}, std::nullopt}, {"b", {}, ""}};

}  // namespace

TEST_CASE("segments are read as they were written, one after the other") {
  const Head next{.cluster = 9, .from = Timestamp{100}, .to = Timestamp{200}};
  const auto read = contents_of(joined(blocks_of(full_head, few_records)) + joined(blocks_of(next, {})));
  REQUIRE(read);
  CHECK(read->heads == std::vector{full_head, next});
  CHECK(read->records == few_records);
}

TEST_CASE("a block has the bytes of its list of records, however many they are") {
  for (const uint64_t count : {0, 1, 15, 16, 65'535, 65'536}) {
    RecordBlock block;
    std::vector<Record> records;
    for (uint64_t i = 0; i < count; ++i) {
      const Record& record = records.emplace_back("key", Timestamp{i}, i % 2 == 0 ? std::optional<Bytes>{"row"} : std::nullopt);
      block.add(record.key, record.ts, record.value);
    }
    CHECK(codec::decode<std::vector<Record>>(block.payload()).value() == records);
  }
}

TEST_CASE("what does not compress is stored as it is") {
  Random random{7};
  Bytes noise(100'000, '\0');
  for (char& byte : noise) byte = static_cast<char>(random.next());
  const std::vector<Record> records{{"a", {}, noise}};
  const std::vector<Bytes> blocks = blocks_of(full_head, records);
  CHECK(blocks.at(1).ends_with(noise));
  const auto read = contents_of(joined(blocks));
  REQUIRE(read);
  CHECK(read->records == records);
}

TEST_CASE("J15: any bit that is flipped, and any cut, is noticed") {
  const Bytes whole = joined(blocks_of(full_head, few_records));
  for (size_t at = 0; at < whole.size(); ++at) {
    CHECK(trouble_with(BytesView{whole}.substr(0, at)) == Code::bad_data);
    Bytes flipped = whole;
    flipped[at] = static_cast<char>(flipped[at] ^ (1 << at % 3));
    CHECK(trouble_with(flipped) == Code::bad_data);
  }
}

TEST_CASE("J15: blocks that are swapped, doubled, missing or another segment's are noticed") {
  const std::vector<Record> large{{"a", {}, Bytes(1 << 20, 'a')}, {"b", {}, Bytes(1 << 20, 'b')}};
  const std::vector<Bytes> b = blocks_of(full_head, large);
  REQUIRE(b.size() == 4);
  CHECK(joined(b).size() < 100'000);
  Head other = full_head;
  other.cluster = 10;
  CHECK(contents_of(joined(b)));
  CHECK_FALSE(contents_of(joined({b[0], b[2], b[1], b[3]})));
  CHECK_FALSE(contents_of(joined({b[0], b[1], b[1], b[3]})));
  CHECK_FALSE(contents_of(joined({b[0], b[1], b[3]})));
  CHECK_FALSE(contents_of(joined({b[0], blocks_of(other, large)[1], b[2], b[3]})));
}

TEST_CASE("J26: without its key a segment shows only its times") {
  const PrivateKey key = PrivateKey::generate();
  const Bytes bytes = joined(blocks_of(full_head, few_records, {key.public_key()}));
  CHECK(contents_of(bytes, {key}).value().heads == std::vector{full_head});
  CHECK(contents_of(bytes, {key}).value().records == few_records);
  CHECK(contents_of(bytes).value().heads.at(0).to == full_head.to);
  CHECK(contents_of(bytes).value().records.empty());
  CHECK(ends_segment(bytes.substr(bytes.size() - tail_bytes)));
  for (const Bytes& plain : blocks_of(full_head, few_records)) CHECK((plain.size() < 32 || !bytes.contains(plain.substr(24))));
}

TEST_CASE("J26: changes are noticed even if the checksums fit") {
  const PrivateKey key = PrivateKey::generate();
  Head later = full_head;
  later.to = Timestamp{101};
  const auto b = blocks_of(full_head, few_records, {key.public_key()}), other = blocks_of(later, few_records, {key.public_key()});
  REQUIRE(contents_of(summed_again(b), {key}));
  for (size_t i = 0; i < b.size(); ++i) {
    auto flipped = b, exchanged = b, missing = b, doubled = b;
    flipped[i].back() ^= 1;
    exchanged[i] = other[i];
    missing.erase(missing.begin() + i);
    doubled.insert(doubled.begin() + i, b[i]);
    for (const auto& changed : {flipped, exchanged, missing, doubled}) CHECK_FALSE(contents_of(summed_again(changed), {key}));
  }
}

TEST_CASE("a segment of a later format is refused") {
  Head later = full_head;
  later.format = format_version + 1;
  CHECK(trouble_with(joined(blocks_of(later, {}))) == Code::refused);
}

TEST_CASE("J15: what the first release with backups wrote is read") {
  const std::string hex =
      "64646242010000002900000029000000bfd7022060a3ad079701090064009192c40e736368656d612f76657273696f6ec401"
      "769192c407726f7769642f31c4010564646242020100001c00000042010000076150da98568f7c9b3cf9086322fb51469d8a"
      "514034008519db81c9471893188e30000064646242030000000200000002000000b4aaf17e2f68ba849103";
  Bytes bytes;
  for (size_t at = 0; at + 1 < hex.size(); at += 2) bytes += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
  const auto read = contents_of(bytes);
  REQUIRE(read);
  CHECK(read->heads.at(0).definitions == full_head.definitions);
  CHECK(read->records == few_records);
}
