// How a full-text table will be read: the answer to xBestIndex, and what xFilter goes by.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/read/read_plan.hpp"

struct sqlite3_index_info;

namespace ddb::sql {

/// The hidden columns of a full-text table, counted from the end of the user's.
enum class TextColumn : uint8_t { itself, rank, key, row };

struct TextPlan {
  enum class Use : uint8_t { match, like, glob, rank, rowid_equal, rowid_lowest, rowid_highest };
  struct Argument {
    Use use = Use::match;
    int column = -1;  // of match, like and glob; -1: all

    bool operator==(const Argument&) const = default;
  };
  enum class Order : uint8_t { rowid, rank };

  std::vector<Argument> arguments;  // of xFilter. SQLite checks all again but match and rank, so bounds may be too wide
  std::vector<FilterTerm> checks;   // and but these (BI6)
  Order order = Order::rowid;
  bool descending = false;
  std::string text;  // for EXPLAIN QUERY PLAN

  bool operator==(const TextPlan&) const = default;
};

/// Fills in all answers but idxNum and idxStr. nullopt: a MATCH cannot be used in this order of tables, and nobody else can answer it (FT7).
std::optional<TextPlan> plan_text(const Table& table, sqlite3_index_info& info);

}  // namespace ddb::sql
