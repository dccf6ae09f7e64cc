// The transactions that a TRUNCATE waits for, and those that wait for it. New rows are in their gateways until the commit, so row locks alone would not find them.
//
//   metadata key         value
//   writers/asked        the ids of the tables: a write asks the gateways that have an answer, or without ids, all
//   writers/of/<lease>   a gateway's last answer; it has one from its first open writer on
//
// Writers send nothing for this. A gateway answers when it is asked, and again when a transaction that it has named ends.
//
// Before it asks, a TRUNCATE locks the *gate* of each table, a key that is never written. A gateway that has heard the question sends new
// writers of these tables to the gate, until one has passed it. Otherwise a busy table would change under every attempt.
//
// As with row locks, safety does not depend on this: a writer that is missed commits after the TRUNCATE, or makes it fail with a conflict.
//
// A statement that keeps losing against new rows closes the gates too (K13). A restart of a sequence asks only to be heard (row_ids.hpp).
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "env/clock.hpp"
#include "env/meta.hpp"

namespace ddb::sql {

struct CatalogOptions;
class GatewaySchema;
class RowIds;
struct WaitContext;

/// Of one gateway and database. Thread-safe; no lock is held across a request. Errors: of env::Meta.
class OpenWriters {
  /// In the metadata: append fields only.
  struct Writer {
    uint64_t number = 0;  // unique in its gateway
    uint32_t session = 0;
    std::vector<uint64_t> tables{};

    static constexpr auto fields() { return FieldList<&Writer::number, &Writer::session, &Writer::tables>{}; }
  };
  struct Remove {
    OpenWriters* from;
    void operator()(const Writer* writer) const;
  };

 public:
  static constexpr const char* question_key = "writers/asked";
  /// Lists a transaction as long as it lives; null: it has changed nothing.
  using Ticket = std::unique_ptr<Writer, Remove>;
  /// Tells the sessions of the awaited transactions that have not ended.
  using Blockers = std::function<Result<std::vector<uint32_t>>()>;

  OpenWriters(env::Meta& meta, GatewaySchema& gateway, RowIds& row_ids, const CatalogOptions& options);
  ~OpenWriters();

  /// What wait() finds deadlocks with. The owner of the catalog adds the row locks, before any session runs.
  WaitContext& wait_context() { return *wait_context_; }

  /// The tables of one TRUNCATE.
  using Gate = std::shared_ptr<const std::set<uint64_t>>;
  static Bytes gate_key(uint64_t table);
  /// The TRUNCATE that new writers of the table may have to wait for; nullptr: none.
  Gate gate_of(uint64_t table) const;
  /// A writer has got the lock on gate_key(), after gate_of() had returned `gate`.
  void open_gate(uint64_t table, const Gate& gate);
  /// Takes a value of question_key.
  void hear(BytesView question);

  /// A transaction changes the table. `stays_open`: it has more statements than this one, so other gateways learn at once that they have to ask here.
  void add(Ticket& ticket, uint32_t session, uint64_t table, bool stays_open = true);
  /// Of the transactions, other than `own`, that have changed one of the tables by now. Later ones are sent to the gates. Those of a gateway
  /// that is silent for two seconds do not count.
  Result<Blockers> of(const std::set<uint64_t>& tables, const Ticket& own);
  /// Until there are none. Also fails with busy after `timeout`, deadlock (TL4), and failed: "interrupted".
  Result<void> wait(const Blockers& blockers, uint32_t session, std::optional<Duration> timeout,
                    const std::atomic<bool>& interrupted);

  /// RowIds::Recall. Releases up to 0.4.0 are not waited for. Also fails with try_again if a gateway keeps its lease and does not answer.
  Result<void> reach_all();

  /// A watch says that question_key was written: the next tick() looks.
  void look_soon() { is_asked_ = true; }
  /// Answers. For one caller at a time.
  Result<void> tick();

 private:
  struct Answer;
  using Answers = std::map<Bytes, Answer>;  // by metadata key; this gateway's under the empty one

  std::vector<Writer> list() const;
  Result<Answers> read(bool of_others);
  Result<std::string> silent_since(Revision question);
  Result<Answers> ask(const std::set<uint64_t>& tables);

  env::Meta& meta_;
  GatewaySchema& gateway_;
  RowIds& row_ids_;
  const CatalogOptions& options_;
  const std::unique_ptr<WaitContext> wait_context_;
  std::atomic<bool> is_asked_ = false;
  std::atomic<bool> are_all_asked_ = false;
  std::atomic<uint64_t> enlisted_ = 0;  // the lease under which it has an answer
  // Only tick() uses these:
  Revision heard_;             // the last question
  std::vector<Writer> named_;  // those that were open then, and still are
  Revision answered_;          // `heard_`, once the metadata has them
  mutable std::mutex mutex_;   // of what follows
  std::map<uint64_t, Writer> open_;
  uint64_t last_number_ = 0;
  std::map<uint64_t, Gate> gates_;  // by table
};

}  // namespace ddb::sql
