// Functions and operators by their names and argument types, and which of them a call means (PostgreSQL 15, sections 10.2 and 10.3).
// function_table.cpp lists them, and says how.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/query/conversions.hpp"
#include "pg/query/value.hpp"

namespace ddb::pg::queries {

enum class Role : uint8_t { scalar, aggregate, window, rows };

/// What a signature may say instead of a type.
namespace pseudo {
constexpr uint32_t shown = 1, in_json = 2, in_text = 3, value = 4, plain = 6, any = 2276, array = 2277, element = 2283,
                   range = 3831;
}  // namespace pseudo

struct Signature {
  std::string_view name;
  Role role = Role::scalar;
  std::vector<uint32_t> takes = {};
  size_t required = 0;    // of those
  bool variadic = false;  // the last one may be repeated
  /// One, without a name, unless it returns rows of several columns.
  std::vector<std::pair<std::string_view, uint32_t>> returns = {};
  std::string_view sql = {};
};

/// Lines of the table, and what all of them are.
struct TablePart {
  Role role;
  std::span<const std::string_view> lines;
};
std::span<const TablePart> function_table();
/// Of SQLite's own functions and operators, which count where none of PostgreSQL's fits (TY3).
std::span<const TablePart> sqlite_function_table();

bool is_operator(std::string_view name);

/// Sorted by name, otherwise in the table's order. Made once; any thread.
std::span<const Signature> signatures();
std::span<const Signature> signatures_of(std::string_view name);
std::span<const Signature> sqlite_signatures_of(std::string_view name);

/// With how many arguments lines call the SQL function of this name, where that is all their SQL; -1: with any number.
std::set<int> argument_counts(std::string_view sql_function);

/// A call whose arguments have been converted for the signature that fits them best.
struct Resolved {
  const Signature& signature;
  std::vector<Value> arguments;
  Kind element;  // what the pseudo-types stand for
  uint32_t range = oid::unknown;

  /// The signature's SQL, or one of several that it has, with the arguments in it.
  std::string filled(std::string_view sql) const;
  Kind returned(size_t column = 0) const;
  /// The result of this SQL.
  Value result(std::string sql) const;
  /// Of a scalar function or an operator.
  Value value() const;
};

/// If none of PostgreSQL's fits, one of SQLite's is taken, or one that fits after a cast from or to text or between numbers. 42883: there is none.
Resolved resolve(std::string_view name, std::vector<Value> arguments, Conversions& conversions, size_t offset);

}  // namespace ddb::pg::queries
