// Builds the trees of the statements that a RowChange runs.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sql/parse/change_clauses.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/replacements.hpp"
#include "sql/write/row_change.hpp"

namespace ddb::sql {

/// One column of a SET.
struct AssignedValue {
  std::string column;
  Subtree value;
  size_t shared_by = 0;  // as RowChange::shared_by
};

/// The CAST that lets a parameter compare as the value in its column would.
enum class ParameterCast : uint8_t { none, text, numeric };

/// Borrows all that it is given. `s`: the client's change, or for the statements of one row RowChange::form.
class RowStatements {
 public:
  RowStatements(const RowChange& change, const ParsedStatement& s);

  const ChangeClauses& clauses() const { return clauses_; }
  /// nullptr: no ON CONFLICT has DO UPDATE.
  const ChangeClauses::Upsert* updating_upsert() const;
  std::vector<AssignedValue> assigned(const SyntaxNodes& assignments) const;

  // These build RowChange::source, source_again and form.
  StatementPtr source(const Table* table, RowChange::Order order) const;
  StatementPtr source_again() const;
  StatementPtr form() const;

  // These build the statements for one row, which RowChange describes. `casts`: one for each value of the rows.
  StatementPtr write(Event event, std::span<const size_t> places) const;
  StatementPtr returning_query(std::span<const ParameterCast> casts) const;
  StatementPtr update_query(std::span<const ParameterCast> casts) const;

 private:
  using Pieces = Replacements::Pieces;

  std::optional<Subtree> with() const;
  build::Subtrees columns_of(std::string_view label) const;
  build::Subtrees found_values() const;
  build::Subtrees assigned_values(const SyntaxNodes& assignments) const;
  build::Subtrees stage_order(const Table& table) const;
  std::vector<std::string> rowid_names() const;
  Subtree row_condition(size_t last_parameter) const;
  Subtree inserted_rows() const;
  Subtree found_rows(const Table* table, bool is_sorted) const;
  Subtree late_values(const Table& table) const;
  Subtree row_source(std::span<const ParameterCast> casts, size_t last_parameter, bool has_rowid) const;
  Subtree update_condition() const;
  void add_head(Event event, Pieces& pieces) const;
  void add_upsert(Pieces& pieces) const;
  void add_returning(Pieces& pieces) const;

  const RowChange& change_;
  const ParsedStatement& s_;
  const ChangeClauses clauses_;
  Replacements numbered_;  // gives each parameter its number
};

}  // namespace ddb::sql
