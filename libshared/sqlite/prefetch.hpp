// Sends the reads of a query all at once, if it has run before with the same parameters. A join over five small tables otherwise takes five
// round trips, and a web page repeats the same ones at each request. The reads are real ones of the query's own transaction, so a wrong
// guess only wastes them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "client/fiber.hpp"
#include "env/kv.hpp"

namespace ddb::sqlite {

struct GetRequest {
  std::vector<Bytes> keys;
  Bytes select;
};
using ReadRequest = std::variant<GetRequest, env::ScanRequest, env::BatchRequest>;
using ReadResult = std::variant<std::vector<std::optional<Bytes>>, env::ScanPage, env::BatchPage>;

/// What queries read when they last ran, by a digest of their text and parameters.
using KnownReads = std::map<uint64_t, std::vector<ReadRequest>>;

/// Of one run of a query outside of a transaction. Needs the loop lock.
class Prefetch {
 public:
  /// Both must outlive it.
  Prefetch(KnownReads& known, client::Fibers& fibers, uint64_t query) : known_{known}, fibers_{fibers}, query_{query} {}
  /// Leaves this run's reads for the next one, if they were several and small.
  ~Prefetch();
  Prefetch(const Prefetch&) = delete;
  Prefetch& operator=(const Prefetch&) = delete;

  /// As the call of `txn` that takes this request.
  Result<ReadResult> read(env::KvTxn& txn, ReadRequest request);

 private:
  struct Fetched {
    ReadRequest request;
    std::optional<Result<ReadResult>> result;
  };
  void fetch_all(env::KvTxn& txn);

  KnownReads& known_;
  client::Fibers& fibers_;
  const uint64_t query_;
  bool has_begun_ = false;
  std::vector<Fetched> fetched_;
  Timestamp fetched_at_{};
  std::vector<ReadRequest> reads_;  // of this run
  size_t request_bytes_ = 0, result_bytes_ = 0;
  bool is_small_ = true;
};

}  // namespace ddb::sqlite
