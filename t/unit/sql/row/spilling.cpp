// What spills to temporary files, against models in memory.
#include <doctest/doctest.h>
#include <sys/resource.h>

#include <csignal>
#include <deque>

#include "env/random.hpp"
#include "sql/row/spill_queue.hpp"
#include "sql/write/commit_file.hpp"

using namespace ddb;

namespace {

/// A write buffer, and a map that gets the same changes.
class ModelledBuffer {
 public:
  explicit ModelledBuffer(uint64_t seed) : random_{seed}, policy_{.bytes_max = size_t{200} << seed % 6} {}

  void step() {
    const uint64_t choice = random_.below(100);
    if (choice < 75) write();
    else if (choice < 82) marks_.push_back({buffer_.mark(), model_});
    else if (choice < 85) undo();
    else if (choice < 86) forget_marks();
    else if (choice < 88) write_beside_past();
    else compare(model_);
  }

  void commit() {
    auto writes = sql::write_commit_file(buffer_, policy_).value();
    for (size_t i = 0; writes.rest != nullptr && i < writes.rest->batches.size(); ++i)
      std::ranges::move(writes.rest->read(i).value(), std::back_inserter(writes.first));
    CHECK((writes.first == writes_of(model_, {})));
  }

  size_t writes_over_runs = 0;

 private:
  struct Modelled {
    env::WriteKind kind;
    bool unchecked;
    Bytes value;
    uint64_t change;
  };
  using Model = std::map<Bytes, Modelled>;
  struct Savepoint {
    sql::WriteBuffer::Mark mark;
    Model model;
  };

  static std::vector<env::Write> writes_of(const Model& model, env::Bounds bounds) {
    std::vector<env::Write> writes;
    for (const auto& [key, entry] : model)
      if (bounds.contains(key)) writes.push_back({entry.kind, key, entry.value});
    return writes;
  }

  /// Of three tables.
  Bytes any_key() {
    const Bytes table(1, static_cast<char>('a' + random_.below(3)));
    return table + std::to_string(random_.below(1 + random_.below(40)));
  }

  void write() {
    using enum env::WriteKind;
    const Bytes key = any_key();
    const auto kind = static_cast<env::WriteKind>(1 + random_.below(3));
    Bytes value = std::to_string(++changes_);
    value.resize(kind == erase ? 0 : random_.below(100) == 0 ? 20'000 : random_.below(300));
    kind == erase ? buffer_.erase(key) : kind == insert ? buffer_.insert(key, value) : buffer_.put(key, value);
    const auto old = model_.find(key);
    REQUIRE(buffer_.take_clash().has_value() == (kind == insert && old != model_.end() && old->second.kind != erase));
    const bool unchecked = old == model_.end() ? kind == insert : old->second.unchecked;
    model_[key] = {kind == erase ? erase : unchecked ? insert : put, unchecked, value, changes_};
    REQUIRE(buffer_.make_room(policy_));
    writes_over_runs += buffer_.has_spilled() ? 1 : 0;
  }

  void undo() {
    if (marks_.empty()) return;
    marks_.resize(1 + random_.below(marks_.size()));
    check_unchecked(marks_.back());
    buffer_.undo_to(marks_.back().mark);
    model_ = marks_.back().model;
  }

  /// Every new unchecked key is listed, and only unchecked keys that have changed are.
  void check_unchecked(const Savepoint& since) {
    std::vector<Bytes> listed = buffer_.unchecked_since(since.mark);
    REQUIRE(buffer_.check_spilled(since.mark, false, [&](const std::vector<Bytes>& keys) {
      listed.insert(listed.end(), keys.begin(), keys.end());
      return Result<void>{};
    }));
    for (const auto& [key, entry] : model_) {
      const auto old = since.model.find(key);
      if (old == since.model.end()) REQUIRE(std::ranges::count(listed, key) == (entry.unchecked ? 1 : 0));
      else if (!entry.unchecked || old->second.change == entry.change) REQUIRE(std::ranges::count(listed, key) == 0);
    }
  }

  void forget_marks() {
    buffer_.forget_marks();
    marks_.clear();
    if (random_.below(2) == 0) return;
    std::vector<env::Write> drained;
    const auto take = [&](std::vector<env::Write> writes) {
      std::ranges::move(writes, std::back_inserter(drained));
      return Result<void>{};
    };
    REQUIRE(buffer_.drain([](BytesView key) { return key.starts_with('b'); }, policy_, take));
    REQUIRE((drained == writes_of(model_, {"b", "c"})));
    model_.erase(model_.lower_bound("b"), model_.lower_bound("c"));
  }

  void write_beside_past() {
    const Model then = model_;
    const sql::WriteBuffer::Past past{buffer_};
    for (int round = 0; round < 3; ++round) {
      const Savepoint nested{buffer_.mark(), model_};
      for (uint64_t left = random_.below(12); left > 0; --left) write();
      if (random_.below(3) == 0) buffer_.undo_to(nested.mark), model_ = nested.model;
      buffer_.see(&past);
      compare(then);
      buffer_.see(nullptr);
    }
  }

  void compare(const Model& model) {
    const Bytes start = any_key();
    const Bytes end = random_.below(3) == 0 ? Bytes{} : any_key();
    const bool reverse = random_.below(2) == 0;
    std::vector<env::Write> seen;
    buffer_.visit({start, end}, reverse, [&](BytesView key, const sql::BufferedWrite& entry) {
      seen.push_back({entry.kind, Bytes{key}, entry.value});
      return true;
    });
    if (reverse) std::ranges::reverse(seen);
    REQUIRE((seen == writes_of(model, {start, end})));
    REQUIRE(buffer_.has_any({start, end}) == !writes_of(model_, {start, end}).empty());
    const auto* const found = buffer_.find(start);
    REQUIRE((found != nullptr) == model.contains(start));
    if (found != nullptr) REQUIRE((found->value == model.at(start).value));
    size_t bytes = 0;
    for (const auto& [key, entry] : model_) bytes += key.size() + entry.value.size();
    REQUIRE(buffer_.bytes() == bytes);
    REQUIRE(buffer_.empty() == model_.empty());
  }

  Random random_;
  const sql::SpillPolicy policy_;
  sql::WriteBuffer buffer_;
  Model model_;
  std::vector<Savepoint> marks_;
  uint64_t changes_ = 0;
};

}  // namespace

TEST_CASE("a write buffer that spills is like a map: random writes, marks, pasts and drains") {
  const size_t reserved = MemoryBudget::of_process().used();
  const uint64_t seeds = std::getenv("DDB_TEST_LONG") != nullptr ? 120 : 12;
  for (uint64_t seed = 0; seed < seeds; ++seed) {
    CAPTURE(seed);
    ModelledBuffer both{seed};
    for (int i = 0; i < 1000; ++i) both.step();
    both.commit();
    CHECK(both.writes_over_runs > 300);
  }
  CHECK(MemoryBudget::of_process().used() == reserved);
}

TEST_CASE("a write buffer keeps its contents, and can be undone, when the disk is full") {
  sql::WriteBuffer buffer;
  buffer.put("k", "kept");
  const auto mark = buffer.mark();
  buffer.put("k", Bytes(100'000, 'a'));
  REQUIRE(buffer.spill({}));
  buffer.put("l", Bytes(100'000, 'b'));

  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_FSIZE, &before) == 0);
  const rlimit full{0, before.rlim_max};
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  ::setrlimit(RLIMIT_FSIZE, &full);
  const auto spilled = buffer.spill({});
  const size_t keys = buffer.writes().size();
  buffer.undo_to(mark);
  ::setrlimit(RLIMIT_FSIZE, &before);
  std::signal(SIGXFSZ, handler);

  REQUIRE(!spilled);
  CHECK(spilled.error().code == Code::store_full);
  CHECK(keys == 2);
  CHECK((buffer.writes() == std::vector<env::Write>{{env::WriteKind::put, "k", "kept"}}));
}

TEST_CASE("a sorted file of several sections is read from any key, in both directions") {
  constexpr int first = 1000, last = 2400;
  sql::SortedFile file{MemoryUse::cache};
  for (int i = first; i <= last; i += 2) REQUIRE(file.append(std::to_string(i), Bytes(1500, 'v')));
  REQUIRE(file.finish());
  sql::SortedFile::Cursor at{file};
  const auto number = [&] { return at.valid() ? std::stoi(Bytes{at.pair().key}) : 0; };
  for (int i = first; i <= last + 1; ++i) {
    const int above = i + i % 2;
    at.seek(std::to_string(i));
    REQUIRE(number() == (above > last ? 0 : above));
    at.seek_before(std::to_string(i));
    REQUIRE(number() == (i == first ? 0 : above - 2));
  }
  for (const bool reverse : {false, true})
    CHECK(file.scan({.span = {}, .reverse = reverse, .bytes_max = 4 << 20}).value().rows.size() == 701);
}

TEST_CASE("a spill queue gives pairs as they went in, whether memory has room for them or not") {
  Random random{3};
  sql::SpillQueue queue{MemoryUse::result, 1 << 20};
  std::deque<env::KeyValue> expected;
  for (int i = 0; i < 3000; ++i) {
    if (expected.empty() || random.below(5) < (i % 1500 < 600 ? 4U : 1U)) {
      expected.push_back({std::to_string(i), Bytes(random.below(20'000), static_cast<char>('a' + i % 26))});
      REQUIRE(queue.push({expected.back().key, expected.back().value}));
    } else {
      const auto [key, value] = queue.pop().value();
      REQUIRE((expected.front() == env::KeyValue{Bytes{key}, Bytes{value}}));
      expected.pop_front();
    }
    REQUIRE(queue.empty() == expected.empty());
  }
}
