#include "move/copy_rows.hpp"

#include <fmt/format.h>

#include <atomic>
#include <mutex>

#include "cli/progress.hpp"
#include "move/stamps.hpp"

namespace ddb::move {

using namespace std::chrono_literals;

namespace {

/// What all loads of one attempt share.
struct CopySource {
  State state;
  Position snapshot = 0;
  Stamps stamps;  // as of the snapshot
};

/// Loads one table into ddb in chunks. Each is a transaction that also counts the rows, so it can be repeated whatever became of it.
class TableLoad {
 public:
  /// Discards what an earlier run has loaded, after its last chunk can no longer commit. A later snapshot has precedence (MV8).
  TableLoad(const Job& job, const Table& table, const CopySource& source)
      : job_{job}, table_{table}, own_row_{fmt::format("name = {} AND position = {}", quote_text(table.name), source.snapshot)} {
    const auto stamp = source.stamps.find(table.name);
    in_ddb([&](Connection& ddb) {
      run_fenced(ddb, source.state,
                 fmt::format("INSERT INTO ddb_move.copied AS c VALUES ({0}, {1}, 0, false, '{2}') ON CONFLICT (name) "
                             "DO UPDATE SET position = {1}, loaded = 0, complete = false, stamp = '{2}' WHERE c.position <= {1}",
                             quote_text(table.name), source.snapshot, stamp != source.stamps.end() ? stamp->second : "none"));
      lock_own_row(ddb);
      ddb.run("DELETE FROM " + table.name + "; COMMIT");
    });
  }

  void add(std::string_view line) {
    chunk_ += line;
    if (++rows_ - loaded_ >= chunk_rows || chunk_.size() >= chunk_bytes) store();
  }

  /// Returns the number of rows.
  uint64_t finish() {
    if (rows_ > loaded_) store();
    in_ddb([&](Connection& ddb) {
      if (ddb.run("UPDATE ddb_move.copied SET complete = true WHERE " + own_row_) == 0)
        stop(Code::busy, "another copy has taken over");
    });
    return rows_;
  }

 private:
  static constexpr size_t chunk_bytes = 2 << 20;
  /// ddb joins more than 4096 reads of a transaction into spans, which would conflict with the loads of other tables.
  static constexpr size_t chunk_rows = 4000;

  /// Begins a transaction, and returns the number of rows that ddb has.
  uint64_t lock_own_row(Connection& ddb) const {
    const std::string loaded =
        ddb.value("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT loaded FROM ddb_move.copied WHERE " + own_row_ + " FOR UPDATE");
    if (loaded.empty()) stop(Code::busy, "another copy has taken over");
    return to_number(loaded);
  }

  void store() {
    in_ddb([&](Connection& ddb) {
      if (lock_own_row(ddb) == loaded_) {
        ddb.copy_in(fmt::format("COPY {} ({}) FROM STDIN", table_.name, table_.column_list()), chunk_);
        ddb.run(fmt::format("UPDATE ddb_move.copied SET loaded = {} WHERE {}", rows_, own_row_));
      }
      ddb.run("COMMIT");
    });
    loaded_ = rows_;
    chunk_.clear();
  }

  /// Outlasts trouble in ddb here, because a new attempt of the command would lose the snapshot.
  void in_ddb(const std::function<void(Connection&)>& work) {
    retry(job_.timeout, job_.note, [&] {
      Connection ddb = idle_ ? *std::exchange(idle_, std::nullopt) : Connection{job_.ddb};
      ddb.run("SET session_replication_role = replica");
      work(ddb);
      idle_ = std::move(ddb);
    });
  }

  const Job& job_;
  const Table& table_;
  const std::string own_row_;  // a condition for ddb_move.copied
  std::optional<Connection> idle_;
  std::string chunk_;
  uint64_t rows_ = 0;    // with those of the chunk
  uint64_t loaded_ = 0;  // without them
};

/// Hands out tables to a thread for each reader. The first failure ends them all.
class ParallelCopy {
 public:
  ParallelCopy(const Job& job, std::span<const Table> tables, CopySource source, const TableCopied& tell)
      : job_{job}, tables_{tables}, source_{std::move(source)}, tell_{tell} {}

  void run(std::span<Connection> readers) {
    std::vector<std::jthread> threads;
    for (Connection& reader : readers) threads.emplace_back([&] { work(reader); });
    for (auto note_due = Clock::now() + 30s; ended_ < readers.size(); std::this_thread::sleep_for(50ms)) {
      const std::scoped_lock lock{mutex_};
      progress_.update(rows_);
      if (Clock::now() < note_due) continue;
      progress_.clear();
      job_.note(fmt::format("{} rows copied, {} of {} tables complete", rows_.load(), complete_, tables_.size()));
      note_due += 30s;
    }
    if (failure_) throw Failure{*failure_};
  }

 private:
  void work(Connection& reader) {
    for (size_t i = next_++; i < tables_.size() && !failed_; i = next_++) {
      try {
        copy_table(reader, tables_[i]);
      } catch (Failure& failure) {
        failure.error.message.insert(0, "table " + tables_[i].name + ": ");
        if (!failed_.exchange(true)) failure_ = failure.error;
      }
    }
    ++ended_;
  }

  void copy_table(Connection& reader, const Table& table) {
    TableLoad load{job_, table, source_};
    reader.copy_out(fmt::format("COPY (SELECT {} FROM {}) TO STDOUT", table.column_list(), table.name),
                    [&](std::string_view line) {
                      if (failed_) stop(Code::failed, "another table has failed");
                      load.add(line);
                      ++rows_;
                    });
    const uint64_t rows = load.finish();
    const std::scoped_lock lock{mutex_};
    ++complete_;
    progress_.clear();
    tell_(table, rows);
  }

  const Job& job_;
  const std::span<const Table> tables_;
  const CopySource source_;
  std::atomic<size_t> next_ = 0, ended_ = 0;
  std::atomic<uint64_t> rows_ = 0;
  std::atomic<bool> failed_ = false;
  std::optional<Error> failure_;  // set by the thread that has set failed_

  std::mutex mutex_;  // for all below
  const TableCopied& tell_;
  cli::Progress progress_{"ddb-move", "rows"};
  size_t complete_ = 0;
};

}  // namespace

std::vector<Connection> open_readers(const Job& job, std::span<const Table> tables) {
  std::vector<Connection> readers;
  while (readers.size() < std::min<size_t>(job.jobs, tables.size())) readers.emplace_back(job.postgres);
  return readers;
}

void copy_rows(Move& move, std::span<const Table> tables, std::span<Connection> readers, Position snapshot,
               const TableCopied& tell) {
  add_stamp_column(move.ddb);
  expect_same_schema(stored_fingerprint(move.ddb), move.fingerprint(), true);
  ParallelCopy{move.job, tables, {move.state, snapshot, read_stamps(readers.front(), move.state.name)}, tell}.run(readers);
}

}  // namespace ddb::move
