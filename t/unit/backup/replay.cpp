// The journal of definitions, written by gateways and replayed from backups: J14, J17.
#include "backup/replay.hpp"

#include <doctest/doctest.h>

#include <random>
#include <vector>

#include "codec/archive.hpp"
#include "proto/schema_head.hpp"

using namespace ddb;

namespace {

/// A run of random changes of one schema: a first head, a second one with their journal, and the definitions after each change.
struct Changes {
  explicit Changes(unsigned seed) {
    std::mt19937 random{seed};
    std::map<Bytes, Bytes> keys;
    Revision head;
    for (uint64_t version = 1; version <= 12; ++version) {
      const Bytes key = "schema/view/" + std::to_string(random() % 3);
      const auto value = random() % 2 == 0 ? std::optional<Bytes>{std::to_string(random() % 2)} : std::nullopt;
      value ? void(keys[key] = *value) : void(keys.erase(key));
      const Bytes written = keys[proto::schema_head_key] = codec::encode(proto::SchemaHead{.version = version});
      const proto::JournalEntry entry{
          .at = Timestamp{version}, .ops = {{proto::schema_head_key, written, {}, {}}, {key, value, {}, {}}}, .follows = {head}};
      head = Revision{10 * version};
      next.journal.push_back({head, entry});
      backup::Metadata& state = states.emplace_back();
      for (const auto& [name, bytes] : keys) state.push_back({name, bytes});
    }
    first = {.definitions = states[2], .revision = Revision{35}};
    next.definitions = states.back();
  }

  backup::Head first;
  backup::Head next;
  std::vector<backup::Metadata> states;
};

}  // namespace

TEST_CASE("J14: a whole journal gives the definitions after each change, also where it overlaps the backup before") {
  for (unsigned seed = 0; seed < 50; ++seed) {
    const Changes changes{seed};
    backup::Replay replay;
    replay.pass(changes.first);
    CHECK(replay.unexplained(changes.next).empty());
    REQUIRE(replay.pending(changes.next).size() == 9);
    for (const sql::JournalRecord* record : replay.pending(changes.next)) {
      replay.apply(record->entry);
      CHECK(replay.definitions() == changes.states.at(record->entry.at.value - 1));
    }
  }
}

TEST_CASE("J14: any entry that is missing is noticed, also if later ones overwrite all that it wrote") {
  for (unsigned seed = 0; seed < 50; ++seed) {
    Changes changes{seed};
    changes.next.journal.erase(changes.next.journal.begin() + 3 + seed % 9);
    backup::Replay replay;
    replay.pass(changes.first);
    CHECK(replay.unexplained(changes.next) == std::set<uint64_t>{0});
  }
}

TEST_CASE("J14: a change without an entry concerns its own database, and the cluster's settings none") {
  Changes changes{1};
  backup::Replay replay;
  replay.pass(changes.first);
  backup::Metadata& end = *changes.next.definitions;
  end.insert(end.begin(), {{"config/replicas", "5"}, {"database/" + proto::meta_id(7) + "/setting/user_version", "1"}});
  CHECK(replay.unexplained(changes.next) == std::set<uint64_t>{7});
}

TEST_CASE("J14: a write between the reading of the definitions and that of the journal leaves no gap") {
  Changes changes{1};
  backup::Replay replay;
  replay.pass(changes.first);
  changes.next.revision = Revision{125};
  const env::MetaOp late{"database/" + proto::meta_id(7) + "/schema/view/1", "1", {}, {}};
  changes.next.journal.push_back({Revision{130}, {.at = Timestamp{13}, .ops = {late}}});
  CHECK(replay.unexplained(changes.next).empty());
  changes.next.revision = Revision{130};
  CHECK(replay.unexplained(changes.next) == std::set<uint64_t>{7});
}

TEST_CASE("J33: a delta applies to the end of the segment before, whatever its journal has done") {
  using namespace ddb::backup;
  Replay replay;
  replay.pass({.definitions = Metadata{{"a", "1"}, {"b", "1"}, {"c", "1"}}, .numbers = {{"m", "1"}, {"n", "1"}}});
  replay.apply({.ops = {{"a", std::nullopt, "z", {}}, {"x", "1", {}, {}}}});
  replay.pass({.delta = MetadataDelta{{.written = {{"d", "2"}}, .deleted = {"b"}}, {.written = {{"n", "2"}}}}});
  CHECK(replay.definitions() == Metadata{{"a", "1"}, {"c", "1"}, {"d", "2"}});
  replay.pass({.delta = MetadataDelta{{.written = {{"a", "3"}}, .unchanged = std::vector<Bytes>{"d"}}}});
  CHECK(replay.definitions() == Metadata{{"a", "3"}, {"d", "2"}});
  CHECK(replay.numbers() == Metadata{{"m", "1"}, {"n", "2"}});
}
