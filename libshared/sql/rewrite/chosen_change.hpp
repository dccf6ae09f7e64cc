// The text of an UPDATE or DELETE that changes the rows which its load has chosen (ST4). write/chosen_rows.hpp has an example.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sql/rewrite/rewriter.hpp"

namespace ddb::sql {

/// Quoted. They show rows that a trigger has chosen with its owner's rights, so nobody can say them (hidden_names.hpp).
struct ChosenNames {
  std::string choose;  // (table id, key, row, packs...): pages a row in, and adds it to the list; (): clears the list
  std::string pack, cell, table, column;
};
const ChosenNames& chosen_names();

/// Borrows the statement.
class ChosenChange {
 public:
  /// `edits`: so far. nullopt: `once` has no rows, or the table's rows have no name: its columns hide the rowid, or are too many.
  static std::optional<ChosenChange> of(const ParsedStatement& s, const DmlHead& head, const Table& table, const LoadedOnce& once,
                                        Edits& edits);

  /// What the load passes to "$choose"() behind the row: the new values, if it computes them, and common tables.
  const std::vector<std::string>& packs() const { return packs_; }
  /// Replaces the clauses that the load evaluates, and their edits. `stage`: its name in the statement.
  void apply(const std::string& stage, Edits& edits) const;

 private:
  struct Replaced {
    TokenSpan span;
    std::string text;
  };

  ChosenChange(const ParsedStatement& s, const DmlHead& head) : s_{s}, head_{head} {}
  void pack_values(Edits& edits);
  void pack_table(const LoadedOnce::CommonTable& table);
  std::string next_cell(size_t place) const;

  const ParsedStatement& s_;
  const DmlHead& head_;
  std::vector<std::string> key_;  // the columns that identify a row
  std::vector<std::string> packs_;
  std::vector<Replaced> values_;  // of SET
  std::vector<Replaced> tables_;  // the bodies of common tables, and the queries that give their packed rows
  std::string reads_tables_;      // a condition that makes SQLite run these before a trigger can clear the list
};

}  // namespace ddb::sql
