#include "sql/catalog/named_txn.hpp"

#include <doctest/doctest.h>

#include <string>

#include "unit/sql/memory_kv.hpp"

using namespace ddb;
using sql::NamedKv;
using sql::TxnOutcome;

namespace {

const env::Write row{env::WriteKind::put, "row", "value"};

std::unique_ptr<env::KvTxn> begin(env::Kv& kv) {
  auto txn = kv.begin({});
  REQUIRE(txn);
  return *std::move(txn);
}

bool has_row(const test::MemoryKv& kv) { return !kv.all({"row", "rox"}).empty(); }

}  // namespace

TEST_CASE("the name of a committed transaction says so, and cannot commit another") {
  test::MemoryKv kv;
  NamedKv named{kv, "x", Timestamp{7}};
  REQUIRE(begin(named)->commit({row}));
  CHECK(named.finish());
  const auto settled = sql::settle_outcome(kv, "x");
  REQUIRE(settled);
  CHECK(settled->outcome == TxnOutcome::committed);
  CHECK(settled->since == Timestamp{7});

  NamedKv again{kv, "x", Timestamp{8}};
  const auto refused = begin(again)->commit({{env::WriteKind::put, "other", ""}});
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == Code::refused);
  CHECK(kv.all({"other", "othes"}).empty());
}

TEST_CASE("who asks first closes the name: a transaction under way can no longer commit") {
  test::MemoryKv kv;
  NamedKv named{kv, "x", Timestamp{1}};
  const auto under_way = begin(named);
  const auto later = begin(named);
  CHECK(sql::settle_outcome(kv, "x")->outcome == TxnOutcome::aborted);
  CHECK_FALSE(under_way->commit({row}));
  CHECK_FALSE(later->commit({row}));
  CHECK(begin(named)->commit({row}).error().code == Code::refused);
  CHECK_FALSE(has_row(kv));
  CHECK(sql::settle_outcome(kv, "x")->outcome == TxnOutcome::aborted);
  CHECK(sql::settle_outcome(kv, "y")->outcome == TxnOutcome::aborted);  // every name by itself
}

TEST_CASE("a commit between the question and its closing of the name is the answer") {
  test::MemoryKv kv;
  NamedKv named{kv, "x", Timestamp{1}};
  bool commits = true;
  kv.on_request = [&](const char* request) -> Result<void> {
    if (std::string_view{request} == "commit" && std::exchange(commits, false)) REQUIRE(begin(named)->commit({row}));
    return {};
  };
  CHECK(sql::settle_outcome(kv, "x")->outcome == TxnOutcome::committed);
}

TEST_CASE("looking decides nothing") {
  test::MemoryKv kv;
  const auto lookup = sql::find_outcome(kv, "x");
  REQUIRE(lookup);
  CHECK_FALSE(lookup->known);
  NamedKv named{kv, "x", lookup->read_ts};
  CHECK(begin(named)->commit({row}));
  CHECK(sql::find_outcome(kv, "x")->known->outcome == TxnOutcome::committed);
}

TEST_CASE("what reads and writes nothing has an outcome too") {
  test::MemoryKv kv;
  NamedKv reads{kv, "reads", Timestamp{1}};
  REQUIRE(begin(reads)->commit({}));
  CHECK_FALSE(sql::find_outcome(kv, "reads")->known);
  REQUIRE(reads.finish());
  NamedKv nothing{kv, "nothing", Timestamp{1}};
  REQUIRE(nothing.finish());
  CHECK(sql::settle_outcome(kv, "reads")->outcome == TxnOutcome::committed);
  CHECK(sql::settle_outcome(kv, "nothing")->outcome == TxnOutcome::committed);
}

TEST_CASE("a conflict leaves the name open") {
  test::MemoryKv kv;
  NamedKv named{kv, "x", Timestamp{1}};
  const auto late = begin(named);
  REQUIRE(begin(kv)->commit({row}));
  CHECK(late->commit({row}).error().code == Code::conflict);
  CHECK(begin(named)->commit({row}));
}

TEST_CASE("a forgotten name is new") {
  test::MemoryKv kv;
  CHECK(sql::settle_outcome(kv, "x")->outcome == TxnOutcome::aborted);
  CHECK(sql::forget_outcome(kv, "x"));
  CHECK(kv.all().empty());
  NamedKv named{kv, "x", Timestamp{1}};
  CHECK(begin(named)->commit({row}));
}

TEST_CASE("a name that an earlier release has committed counts in every database, and that release sees those of today") {
  test::MemoryKv kv;
  NamedKv first{kv, "old", Timestamp{1}, 1}, second{kv, "new", Timestamp{1}, 2};
  const auto under_way = begin(first);
  REQUIRE(begin(kv)->commit({sql::committed_marker("old", Timestamp{1})}));
  CHECK(under_way->commit({row}).error().code == Code::refused);
  CHECK(sql::find_outcome(kv, sql::TxnName{"old", 2})->known);

  CHECK(sql::settle_outcome(kv, sql::TxnName{"new", 1})->outcome == TxnOutcome::aborted);
  REQUIRE(begin(second)->commit({row}));
  REQUIRE(sql::forget_outcome(kv, sql::TxnName{"new", 1}));
  CHECK(sql::settle_outcome(kv, "new")->outcome == TxnOutcome::committed);
  CHECK_FALSE(sql::find_outcome(kv, sql::TxnName{"new", 1})->known);
}

TEST_CASE("names have bounds") {
  CHECK_FALSE(sql::check_txn_name(""));
  CHECK(sql::check_txn_name(std::string(sql::txn_name_bytes_max, 'x')));
  CHECK_FALSE(sql::check_txn_name(std::string(sql::txn_name_bytes_max + 1, 'x')));
}
