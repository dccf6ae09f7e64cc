// Leases the rowids of a turn at the write lock in round trips that its transaction makes anyway.
//
//   the transaction waits for     and in the same time
//   the write lock                the marks of the tables are read
//   its first timestamp           as many ids are leased as the last turn used that began with such a statement
//   its commit                    the rest is given back, so that the next writer leaves no gap
//
// A wrong guess costs requests, and never an id that is given twice (WL10 in sql/numbering/row_ids.hpp).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "sql/numbering/row_ids.hpp"
#include "sqlite/cluster_client.hpp"

namespace ddb::sqlite {

/// Of one connection. Needs the loop lock. Only wait() and the destructor suspend the caller.
class TurnRowids {
 public:
  /// Both must outlive it.
  TurnRowids(client::Fibers& fibers, const Seat& seat) : fibers_{fibers}, seat_{seat} {}
  ~TurnRowids() { wait(); }
  TurnRowids(const TurnRowids&) = delete;
  TurnRowids& operator=(const TurnRowids&) = delete;

  /// Call it before asking for the lock. `opening`: a digest of the statement that needs it.
  void expect(uint64_t opening);
  /// The connection has the lock.
  void begin(uint64_t opening);
  /// The connection is about to commit or to let go of the lock. It may still draw rowids, and then calls this again.
  void end();

  bool has_requests() const { return requests_->count > 0; }
  /// Returns when all requests have ended.
  void wait();

 private:
  struct Requests {
    size_t count = 0;
    std::shared_ptr<client::Scheduler::Parking> parking;
  };

  sql::RowIds::Demand guess(uint64_t opening) const;
  void remember(uint64_t opening, sql::RowIds::Demand used) const;
  void send(std::function<void(sql::RowIds&)> request);

  client::Fibers& fibers_;
  const Seat& seat_;
  uint64_t opening_ = 0;  // zero: end() has been called
  const std::shared_ptr<Requests> requests_ = std::make_shared<Requests>();
};

}  // namespace ddb::sqlite
