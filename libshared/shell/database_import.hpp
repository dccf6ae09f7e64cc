// Imports a SQLite database. Each table is imported atomically, with its rows and indexes, or in batches that can be resumed.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "shell/import.hpp"
#include "shell/meter.hpp"
#include "shell/sqlite_file.hpp"
#include "shell/virtual_tables.hpp"
#include "sql/session.hpp"

namespace ddb::shell {

struct DatabaseImportOptions {
  std::vector<std::string> tables;                         // only these, with their indexes and triggers; empty: everything
  std::function<void(std::string_view line)> report = {};  // what is left out, and why
  std::function<void(const Amount& done, const Amount& all)> progress = {};
  Existing existing = Existing::bad;  // what becomes of a table that is there, and differs from the file's
  bool module_tables = false;         // virtual tables that only programs can use come along (sql::ModuleTable)
  bool is_remote = false;             // sessions run at another gateway, which computes all generated values
  std::string resume = {};            // the name of its ImportCheckpoints; empty: each table is one transaction
  uint64_t batch = 1000;              // with `resume`: rows to a transaction
  std::function<void()> yield = {};   // lets the loop renew leases and hear signals while imported rows are skipped
};

/// Of the sessions that a DatabaseImport is given.
sql::SessionOptions import_session_options();

/// plan(), then import_next() until it has nothing more, by as many sessions as are wanted, in turns or in fibers of one thread;
/// then finish(). What an interrupted run has done the next one finds, and leaves as it is.
class DatabaseImport {
 public:
  struct Table {
    SqliteTable from;
    bool there = false;  // it was before this run
    uint64_t rows = 0;   // that are in
    bool done = false;
    bool replaces = false;   // one that is there
    bool continues = false;  // an earlier run has imported some batches
    std::optional<ImportCheckpoint> checkpoint = {};
  };

  DatabaseImport(SqliteFile& file, DatabaseImportOptions options) : file_{file}, options_{std::move(options)} {}

  /// Changes nothing but tables that an interrupted run left empty. Errors: not_found, no such table in the file; exists, one that
  /// is there already and holds something else.
  Result<void> plan(sql::Session& session);
  /// False: all tables are in hand, or one could not be imported.
  Result<bool> import_next(sql::Session& session);
  /// Tables in hand are given up, and none is begun any more.
  void stop() { stopped_ = true; }
  /// What needs all tables: numbers given, triggers, views.
  Result<void> finish(sql::Session& session);

  const std::vector<Table>& tables() const { return tables_; }
  /// How many are in, and what to do about the others; for who is interrupted.
  std::string standing() const;

 private:
  bool wanted(std::string_view name) const;
  std::vector<std::string> take_module_tables(std::vector<SqliteObject>& virtuals);
  Result<void> look_for(sql::Session& session, Table& table);
  Result<void> fill(sql::Session& session, Table& table);
  Result<void> create(sql::Session& session, Table& table) const;
  Result<void> copy_rows(sql::Session& session, Table& table);
  Result<void> make(sql::Session& session, const SqliteObject& object, std::string_view kind);

  SqliteFile& file_;
  const DatabaseImportOptions options_;
  std::vector<Table> tables_;
  VirtualTables virtual_;
  std::vector<std::string> stand_ins_;  // their CREATE VIEW
  size_t next_ = 0;
  bool failed_ = false;
  bool stopped_ = false;
  Amount done_;
  Amount all_;
};

}  // namespace ddb::shell
