// What ddb allows a client of PostgreSQL's unless ddb.strict is on. Code that is about to be lenient asks Strictness::allows(),
// which also counts the use. A new leniency needs an enumerator, a row in leniency.cpp, an item in ddb-pg(7) and a case in
// t/leniencies/cases.txt.
#pragma once

#include <bitset>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::sql {

enum class Leniency : uint8_t {
  // Queries
  ungrouped_column,
  sorted_subquery,
  negative_limit,
  negative_offset,
  sqlite_meaning,
  conflict_index,
  conflict_target,
  unpopulated_view,
  copy_columns,
  // Types and values
  text_beside_number,
  text_in_arithmetic,
  condition_type,
  assigned_type,
  json_for_jsonb,
  json_key_as_path,
  parameter_type,
  misplaced_collation,
  ragged_array,
  null_in_domain,
  setting_value,
  // Names
  inexact_name,
  column_case,
  keyword_column,
  function_schema,
  empty_search_path,
  long_name,
  taken_name,
  unknown_database,
  // Privileges
  schema_privilege,
  view_privilege,
  session_authorization,
  unknown_owner,
  discarded_comment,
  dropped_role,
  // Serial keys
  integer_key,
  null_key,
  explicit_key,
  taken_key,
  outgrown_key,
  kept_numbering,
  // Definitions
  unknown_type,
  unlimited_char,
  column_clauses,
  default_type,
  mutable_expression,
  sequence_limits,
  missing_table,
  replaced_result,
  retyped_column,
  dropped_dependency,
  dropped_kind,
  template_locale,
  recomputed_column,
  nested_domain,
  // Transactions
  kept_setting,
  chain_outside_block,
  read_only_locks,
  copy_freeze,
  // Approximations
  row_version,
  locale_setting,
  negative_zero,
  awaited_lock,
  repeated_condition,
  generated_key,
  attribute_collation,
};
constexpr size_t leniency_count = static_cast<size_t>(Leniency::attribute_collation) + 1;

struct LeniencyRow {
  Leniency leniency;
  std::string_view name;  // the label of its metric, and so an interface
  std::string_view sentence;
};
/// In the order of the enumerators.
std::span<const LeniencyRow> leniency_table();
/// How often the sessions of this process have used it. Any thread may call these two.
uint64_t uses_of(Leniency leniency);
void count_use(Leniency leniency);

/// What the translation of a statement relies on. A statement may run many times or never, so these are counted when it runs.
struct LeniencyUses {
  /// The statement uses the leniency only if the parameter has a certain value.
  struct OfParameter {
    Leniency leniency;
    size_t number;  // from 1
  };

  std::bitset<leniency_count> certain = {};
  std::vector<OfParameter> of_parameters = {};
  std::string notice = {};  // for the client, before each run; empty: none

  void add(Leniency leniency) { certain.set(static_cast<size_t>(leniency)); }
};

/// A client's ddb.strict. The default value is for ddb's own texts and for clients in SQLite's dialect: it allows all and counts nothing.
class Strictness {
 public:
  Strictness() = default;
  explicit Strictness(bool is_on) : is_of_client_{true}, is_on_{is_on} {}
  /// Of SessionOptions::is_strict.
  static Strictness of(const std::function<bool()>& is_strict) { return is_strict ? Strictness{is_strict()} : Strictness{}; }

  /// Counts a use, unless it returns false. Ask only when the answer makes a difference to this statement.
  [[nodiscard]] bool allows(Leniency leniency) const { return note(leniency), !is_on_; }
  /// Counts nothing. It is for code that prepares a check before it is known whether the leniency will be needed.
  bool forbids(Leniency) const { return is_on_; }
  /// Counts a use that forbids() has let pass.
  void note(Leniency leniency) const;

  /// Returns a copy that adds to `uses` instead of counting. It must not outlive them.
  Strictness collecting(LeniencyUses& uses) const;
  /// These two add to the uses that are being collected, if there are any.
  void watch_parameter(Leniency leniency, size_t number) const;
  void add_notice(std::string text) const;

  /// Only for SessionOptions::is_strict, from which of() makes this again. Other code asks by a leniency's name.
  bool is_on() const { return is_on_; }
  /// False for the default value, which needs no check at all.
  bool is_of_client() const { return is_of_client_; }
  bool operator==(const Strictness&) const = default;

 private:
  bool is_of_client_ = false;
  bool is_on_ = false;
  LeniencyUses* uses_ = nullptr;
};

}  // namespace ddb::sql
