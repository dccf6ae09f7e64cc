// Sends all that a query is likely to read together with its first read. A join over five tables otherwise takes five round trips.
//
// Small tables come whole, or as their changes since the process last had them, and then answer the dependent reads (table_copies.hpp).
// Of other tables it repeats the reads of the query's last run with the same parameters. A wrong guess only wastes them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/fiber.hpp"
#include "env/kv.hpp"
#include "net/loop.hpp"
#include "sql/session.hpp"
#include "sqlite/table_copies.hpp"

namespace ddb::sqlite {

/// What queries read from nodes when they last ran, by a digest of their text and parameters.
using KnownReads = std::map<uint64_t, std::vector<ReadRequest>>;

/// A transaction, and the copies of tables that it has.
struct Snapshot {
  struct Copy {
    uint64_t version = 0;  // of the table
    std::shared_ptr<const TableCopy> rows;
  };

  env::Kv& kv;  // that it was begun in
  env::KvTxn& txn;
  env::ReadCounts* counts = nullptr;  // as in its TxnOptions
  Timestamp copied_at{};
  std::map<uint64_t, Copy> copies{};  // by table
  std::set<uint64_t> queried{};       // the tables that its queries have named
};

/// Of one run of a query. Needs the loop lock.
class Prefetch {
 public:
  /// All must outlive it.
  struct Context {
    net::Loop& loop;
    client::Fibers& fibers;
    KnownReads& known;
    TableCopies& cache;
    const sql::Session& session;
  };
  /// `run`: the digest for KnownReads; zero in a transaction, where a wrong guess would join the read set.
  Prefetch(const Context& context, std::string text, uint64_t run) : context_{context}, text_{std::move(text)}, run_{run} {}
  /// Leaves this run's reads for the next one, if they were several and small.
  ~Prefetch();
  Prefetch(const Prefetch&) = delete;
  Prefetch& operator=(const Prefetch&) = delete;

  bool is_in_transaction() const { return run_ == 0; }
  /// Before KvTxn::get_now(). False: the key is to be read by read() instead.
  bool may_read_now();
  /// As the call of the snapshot's transaction that takes this request.
  Result<ReadResult> read(Snapshot& snapshot, ReadRequest request);

 private:
  struct Fetched {
    ReadRequest request;
    std::optional<Result<ReadResult>> result{};
  };
  struct TableRequests;

  std::vector<TableCopies::Fetch> plan_tables(Snapshot& snapshot);
  void fetch_all(Snapshot& snapshot, const ReadRequest& needed, std::vector<TableCopies::Fetch> tables);
  void keep_copies(Snapshot& snapshot, TableRequests& requests);
  std::optional<ReadResult> read_copy(Snapshot& snapshot, const ReadRequest& request) const;
  void remember(ReadRequest request, const Result<ReadResult>& result);

  const Context context_;
  const std::string text_;
  const uint64_t run_;
  uint64_t reads_made_ = 0;
  bool has_planned_ = false;
  std::vector<uint64_t> tables_;  // whose copies it may read
  std::vector<Fetched> fetched_;
  Timestamp fetched_at_{};
  std::vector<ReadRequest> reads_;  // of this run, that no copy has answered
  size_t request_bytes_ = 0, result_bytes_ = 0;
  bool is_small_ = true;
};

}  // namespace ddb::sqlite
