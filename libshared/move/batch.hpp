// The net effect of many changes, as few statements (MV3).
#pragma once

#include <map>

#include "move/event.hpp"

namespace ddb::move {

struct Statement {
  const Table* table = nullptr;
  std::string sql{};
  std::vector<Row> input{};  // of a COPY; empty for other statements
  uint64_t rows = 0;         // that it must change
};

/// Collects changes until it is full. No I/O.
class Batch {
 public:
  static constexpr size_t bytes_max = 4 << 20;  // of memory, roughly; the last change may exceed it

  /// `row_address`: the hidden columns that tell equal rows apart at the target, as SQL.
  explicit Batch(std::string row_address) : row_address_{std::move(row_address)} {}

  /// The change must have no `unchanged` columns.
  void add(Change change);
  /// The row that the batch has stored under this identity; nullptr: none.
  const Row* find(const Table& table, const Row& identity) const;
  bool full() const { return bytes_ >= bytes_max; }
  /// Empties the batch. Run the statements in order, with triggers and foreign keys off.
  std::vector<Statement> take();

 private:
  /// Counts exceed one only in a table without a key.
  struct Entry {
    uint64_t deleted = 0;  // rows that the target has
    uint64_t inserted = 0;
    Row row{};
  };
  using Entries = std::map<Row, Entry>;  // by identity
  struct ByName {
    bool operator()(const Table* a, const Table* b) const { return a->name < b->name; }
  };

  static void delete_by_key(const Table& table, const Entries& entries, std::vector<Statement>& out);
  void delete_by_value(const Table& table, const Entries& entries, std::vector<Statement>& out) const;

  const std::string row_address_;
  std::map<const Table*, Entries, ByName> tables_;
  size_t bytes_ = 0;
};

/// The bytes that a row takes in a map, roughly.
size_t memory_of(const Row& row);
/// The condition for the rows with this identity, as SQL.
std::string condition(const Table& table, const Row& identity);

}  // namespace ddb::move
