// The keys that a statement will read and lock, computed from its parameters before it runs.
//
//   UPDATE stock SET n = n - ?1 WHERE shop = ?2 AND item = ?3 + 1     the row, locked for an update
//   INSERT INTO line VALUES (?1, ?2, ?3)                              its key and unique entries, and its parents
//   SELECT EXISTS (SELECT 1 FROM item WHERE id = ?1)                  the row
//
// A forecast is a guess: a key that is wrong or missing only costs time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sql/execute/upcoming.hpp"
#include "sql/optimize/function_kinds.hpp"
#include "sql/parse/access.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql {

/// One key, and what the statement must be allowed to do in order to come to it.
struct ForecastKey {
  env::KeyGuess guess;
  uint64_t table = 0;
  Right right = Right::select;
  bool is_check = false;  // of a constraint

  bool operator==(const ForecastKey& other) const { return guess.key == other.guess.key && right == other.right; }
};

/// For one version of the schema, on one connection. It evaluates only deterministic functions, and ignores their errors.
class KeyForecast {
 public:
  /// nullopt unless the statement is *brief*: it names all its rows by their primary keys, and neither waits nor calls a stored function.
  static std::optional<KeyForecast> of(std::string_view sql, const Schema& schema, optimize::FunctionKinds& functions);

  bool uses_tables() const { return uses_tables_; }
  /// Returns the keys that the known parameters tell.
  std::vector<ForecastKey> keys(const Upcoming& statement) const;
  /// Returns the result of a SELECT of one expression; nullopt: it cannot be told.
  std::optional<Value> result(const Upcoming& statement) const;

 private:
  class Builder;

  /// An expression over parameters: a query, or else one parameter, or else a literal.
  struct Operand {
    Query query{};
    std::vector<size_t> parameters{};  // from 1
    Value literal{};
  };
  struct Target {
    ForecastKey key;  // with only the prefix
    std::vector<KeyColumn> columns{};
    std::vector<Operand> operands{};  // one for each of them
    std::vector<Affinity> affinities{};
  };

  const Value* parameter(size_t number, const Upcoming& statement) const;
  std::optional<Value> evaluate(const Operand& operand, const Upcoming& statement) const;

  std::vector<std::string> names_;  // of the parameters
  std::vector<Target> targets_;
  std::optional<Operand> result_;
  bool uses_tables_ = false;
};

}  // namespace ddb::sql
