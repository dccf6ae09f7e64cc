// The virtual table from which a merging query reads the rows of its fragments, or of its batches.
#pragma once

#include <memory>
#include <string>

#include "sql/fragment/fragment_output.hpp"

struct sqlite3;

namespace ddb::sql {

/// An eponymous table of one connection, for as long as this object lives. Its rows come fragment by fragment, in their order.
class OutputTable {
 public:
  /// `columns`: as CREATE TABLE has them. `rows`: an estimate for SQLite's planner.
  OutputTable(sqlite3* db, std::string name, std::string columns, double rows = 10'000);
  ~OutputTable();
  OutputTable(const OutputTable&) = delete;
  OutputTable& operator=(const OutputTable&) = delete;

  /// The table has these rows while the caller keeps them; a scan fails otherwise.
  void show(const std::shared_ptr<FragmentOutput>& output);

  struct Contents;

 private:
  sqlite3* db_;
  std::string name_;
  std::unique_ptr<Contents> contents_;
};

}  // namespace ddb::sql
