// Chooses and locks the rows of one query with FOR UPDATE or a weaker form, before its statement runs (K26).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "pg/execute/planner.hpp"
#include "sql/session/row_search.hpp"

namespace ddb::pg {

struct RowChoiceUses {
  SessionState& state_;
  SqlConnection& connection_;
  SchemaView& schemas_;
  Planner& planner_;
};

/// For one run of the statement, in an open transaction. It throws Refusals; calls may suspend the caller.
class RowChoice : private RowChoiceUses {
 public:
  /// `parameters` and `conditions`: of the statement, with what the choices for its inner queries have added. All must outlive it.
  RowChoice(const RowChoiceUses& uses, const queries::Written& statement, const queries::LockingQuery& query,
            std::vector<sql::Parameter>& parameters, queries::Slots& conditions);

  /// Locks the rows that the query gets, and adds their keys to the parameters and a condition on them to the conditions. It adds
  /// nothing if the query may wait, and they are too many or the role cannot read their keys. Call it once.
  void choose();

 private:
  using Key = std::vector<codec::Value>;  // as stored
  using Reading = sql::RowSearch::Reading;
  enum class Verdict : uint8_t { chosen, busy, unfit };

  void choose_together();
  void choose_free();
  void take_free(Reading reading, size_t wanted);
  Verdict try_row(const Key& key, const Bytes& place);
  void choose_correlated();
  void take_correlated(Reading reading);
  void take_until_current(Reading first, bool has_limit, const std::function<void(Reading)>& take);

  size_t count_wanted();
  std::vector<Key> candidates(size_t rows_max, Reading reading);
  void find(const queries::Printed& query, std::span<const sql::Parameter> parameters, sql::RowSink& sink, Reading reading);
  bool finds_row(const std::string& check, std::vector<sql::Parameter> parameters, const Key& key);
  void keep_chosen();
  bool lock_if_free(const Bytes& place);
  Bytes place_of(const Key& key) const;
  void append(std::vector<sql::Parameter>& parameters, const Key& key) const;
  size_t chosen_max() const;
  void add_chosen(const Key& key);
  template <class T>
  T worded(SqlResult<T> result) const;

  const queries::Written& statement_;
  const queries::LockingQuery& query_;
  std::vector<sql::Parameter>& parameters_;
  queries::Slots& conditions_;
  const std::shared_ptr<const sql::Schema> schema_;
  const sql::Table& table_;  // that stores the rows
  sql::RowSearch search_;

  std::string volatile_check_, check_;  // of one row, before and after it is locked; the first may be empty
  std::map<Bytes, Verdict> verdicts_;   // by the keys under which the rows are locked
  std::vector<Key> chosen_, busy_;
};

/// A partition's rows are its parent's. 42P01.
const sql::Table& stored_table_of(const sql::Schema& schema, const std::string& name);

}  // namespace ddb::pg
