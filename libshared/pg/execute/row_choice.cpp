#include "pg/execute/row_choice.hpp"

#include <algorithm>
#include <set>

#include "pg/define/partition.hpp"
#include "pg/define/refusals.hpp"
#include "pg/execute/receiver.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/session/error_reports.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/row/rows.hpp"

namespace ddb::pg {

namespace {

using define::must, define::stop, queries::LockingQuery;

constexpr size_t spare_candidates = 50;       // are read beyond the wanted ones: mostly enough of them are free
constexpr size_t chosen_rows_max = 30'000;    // that a statement locks
constexpr size_t chosen_long_keys_max = 100;  // the same, of a key of several columns
constexpr size_t amount_targets = 2;          // LIMIT and OFFSET, which end the candidates' columns

/// Keeps the last values of each row.
class LastColumns final : public sql::RowSink {
 public:
  explicit LastColumns(size_t count) : count_{count} {}

  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> values) override {
    std::vector<codec::Value>& kept = rows.emplace_back();
    for (const sql::ValueView& value : values.last(count_)) kept.push_back(codec::to_owned(value));
    return {};
  }

  std::vector<std::vector<codec::Value>> rows;

 private:
  const size_t count_;
};

queries::Slots with_slot(queries::Slots slots, int32_t number, queries::Value condition) {
  slots.insert_or_assign(number, std::move(condition));
  return slots;
}

[[noreturn]] void too_many_locks(size_t most) {
  stop("54000", "a statement locks " + std::to_string(most) + " rows of this table at most", "add a LIMIT");
}

[[noreturn]] void row_is_busy(const LockingQuery& query) {
  stop("55P03", "could not obtain lock on row in relation \"" + query.table + "\"");
}

}  // namespace

const sql::Table& stored_table_of(const sql::Schema& schema, const std::string& name) {
  const sql::Table* const table = schema.find_table(name);
  if (table == nullptr) stop("42P01", "relation \"" + name + "\" does not exist");
  const auto partition = table->id < temporary_ids ? Partition::find(schema, name) : std::nullopt;
  return partition ? *schema.find_table(partition->root) : *table;
}

RowChoice::RowChoice(const RowChoiceUses& uses, const queries::Written& statement, const LockingQuery& query,
                     std::vector<sql::Parameter>& parameters, queries::Slots& conditions)
    : RowChoiceUses{uses},
      statement_{statement},
      query_{query},
      parameters_{parameters},
      conditions_{conditions},
      schema_{schemas_.with_temporaries()},
      table_{stored_table_of(*schema_, query.table)},
      search_{connection_->row_search()} {}

template <class T>
T RowChoice::worded(SqlResult<T> result) const {
  if (!result) reword(result.error(), state_.timed_out);
  return must(std::move(result));
}

void RowChoice::choose() {
  const bool waits = query_.wait == LockingQuery::Wait::block;
  if (waits && &table_ != schema_->find_table(query_.table)) return;
  if (query_.wanted) choose_correlated();
  else if (query_.wait == LockingQuery::Wait::skip) choose_free();
  else if (const auto chosen = define::caught([&] { choose_together(); }); !chosen)
    return waits && chosen.error().sqlstate == "42501" ? void() : stop(chosen.error());  // the statement may not need the keys
  if (chosen_.size() > chosen_max()) return;
  keep_chosen();
  if (query_.volatile_slot != 0) conditions_[query_.volatile_slot] = queries::integer_constant(1);  // the chosen rows have passed
  conditions_[query_.slot] = query_.condition(chosen_.size(), parameters_.size() + 1);
  for (const Key& key : chosen_) append(parameters_, key);
}

/// A wait for a row that the search has read ends in a conflict. So the search is speculative unless it is easily repeated, or
/// calls volatile functions, which should run once.
void RowChoice::choose_together() {
  const bool waits = query_.wait == LockingQuery::Wait::block;
  const bool is_ordinary = search_.is_easily_repeated() || effects_of(*query_.candidates).varies();
  for (;;) {
    const size_t rows_max = std::min(count_wanted(), chosen_rows_max + 1);
    std::vector<Key> found = candidates(rows_max, is_ordinary ? Reading::ordinary : Reading::speculative);
    const bool is_cut = found.size() > chosen_rows_max;
    std::set<Bytes> places;
    std::erase_if(found, [&](const Key& key) { return !is_cut && !places.insert(place_of(key)).second; });
    chosen_ = std::move(found);
    if (chosen_.size() > chosen_max()) return waits ? void() : too_many_locks(chosen_max());
    if (table_.id >= temporary_ids) places.clear();
    const auto locked = search_.lock(std::vector<Bytes>{places.begin(), places.end()}, statement_.lock_mode, waits);
    if (locked && !*locked) row_is_busy(query_);
    if (!locked) worded(search_.repeat_after(locked.error()));
    else if (must(search_.is_current())) return must(search_.depend(table_));
  }
}

void RowChoice::choose_free() {
  const auto print_check = [&] {
    return print(*query_.check, with_slot(conditions_, query_.slot, query_.condition(1, parameters_.size() + 1))).sql;
  };
  if (query_.volatile_slot != 0) {
    volatile_check_ = print_check();
    conditions_[query_.volatile_slot] = queries::integer_constant(1);
  }
  check_ = print_check();
  const sql::StatementEffects& effects = statement_.effects;
  const bool may_write = effects.calls_volatile_routine && effects.routines_use_rows && query_.volatile_slot == 0 &&
                         effects_of(*query_.candidates).varies();
  const size_t wanted = count_wanted();
  if (wanted == 0) return;
  take_until_current(may_write ? Reading::ordinary : Reading::newest, wanted != SIZE_MAX,
                     [&](Reading reading) { take_free(reading, wanted); });
}

/// `take` searches and locks. A worker that has got some jobs does not depend on the rest of its queue, or other workers and producers
/// would fail it. Any other client learns which rows there are, and that has to hold in the transaction's snapshot.
void RowChoice::take_until_current(Reading first, bool has_limit, const std::function<void(Reading)>& take) {
  const env::Isolation level = state_.settings.isolation();
  if (level == env::Isolation::read_committed || first == Reading::ordinary) return take(first);
  const bool is_worker = has_limit && query_.wait == LockingQuery::Wait::skip && statement_.lock_mode > env::LockMode::share;
  const auto has_jobs = [&] { return is_worker && !chosen_.empty(); };
  // The newest rows may be out of reach, because earlier reads keep the transaction at its timestamp.
  const auto taken = define::caught([&] { take(first); });
  if (!taken && (taken.error().error.code != Code::conflict || !connection_->in_transaction())) stop(taken.error());
  if (!taken) take(Reading::speculative);
  while (!has_jobs() && !must(search_.is_current())) take(Reading::speculative);
  if (has_jobs() || level != env::Isolation::serializable) return;
  std::vector<Bytes> skipped;
  for (const Key& key : busy_) skipped.push_back(place_of(key));
  must(search_.depend(table_, skipped));
}

/// Reads more and more candidates, until `wanted` of them are chosen or there are no more.
void RowChoice::take_free(Reading reading, size_t wanted) {
  constexpr size_t growth = 4;
  for (size_t rows_max = std::min(wanted, chosen_rows_max) + spare_candidates;; rows_max *= growth) {
    const std::vector<Key> found = candidates(rows_max, reading);
    size_t taken = 0;  // a join may return a row several times
    for (const Key& key : found) {
      const Bytes place = place_of(key);
      auto known = verdicts_.find(place);
      if (known == verdicts_.end()) known = verdicts_.emplace(place, try_row(key, place)).first;
      if (known->second == Verdict::chosen && ++taken == wanted) return;
    }
    if (found.size() < rows_max) return;
  }
}

/// The row may have changed between the search and its lock, so it is read again.
RowChoice::Verdict RowChoice::try_row(const Key& key, const Bytes& place) {
  if (!volatile_check_.empty() && !finds_row(volatile_check_, parameters_, key)) return Verdict::unfit;
  if (!lock_if_free(place)) return busy_.push_back(key), Verdict::busy;
  if (!finds_row(check_, parameters_, key)) return Verdict::unfit;
  return add_chosen(key), Verdict::chosen;
}

void RowChoice::choose_correlated() {
  check_ = print(*query_.check, with_slot({}, query_.slot, query_.condition(1, 1))).sql;
  take_until_current(Reading::newest, !query_.wants_all, [&](Reading reading) { take_correlated(reading); });
}

/// Runs the query around the subquery, tries to lock what that wants, and repeats this without the busy rows.
void RowChoice::take_correlated(Reading reading) {
  constexpr size_t calm_rounds_max = 8;  // new rows may keep coming first in the order
  queries::Slots around = with_slot(conditions_, query_.wanted_slot, *query_.wanted);
  // A row may have changed before it was locked, so only a round without new rows is the last.
  for (size_t calm_rounds = 0, tried = SIZE_MAX; tried != verdicts_.size() && calm_rounds < calm_rounds_max; ++calm_rounds) {
    tried = verdicts_.size();
    around[query_.slot] = negated(query_.condition(busy_.size(), parameters_.size() + 1));
    std::vector<sql::Parameter> with_busy = parameters_;
    for (const Key& key : busy_) append(with_busy, key);
    (void)connection_.wanted_rows().take();
    NoRows none;
    find(print(*query_.candidates, around), with_busy, none, reading);
    for (const Key& key : connection_.wanted_rows().take()) {
      if (key.size() < query_.keys.size()) continue;  // the statement itself has called the function
      const Bytes place = place_of(key);
      if (verdicts_.contains(place)) continue;
      const bool is_locked = lock_if_free(place);
      verdicts_.emplace(place, is_locked ? Verdict::chosen : Verdict::busy);
      if (is_locked) {
        (void)finds_row(check_, {}, key);  // so that its newest version is read
        add_chosen(key);
      } else {
        busy_.push_back(key);
        if (busy_.size() > chosen_max()) too_many_locks(chosen_max());
        calm_rounds = 0;
      }
    }
  }
}

/// Returns how many rows the query wants, with those that OFFSET passes by; SIZE_MAX: all.
size_t RowChoice::count_wanted() {
  const auto targets = std::span{query_.candidates->targets}.last(amount_targets);
  LastColumns amounts{amount_targets};
  find(print(queries::Select{.with = query_.candidates->with, .recursive = true, .targets = {targets.begin(), targets.end()}},
             conditions_),
       parameters_, amounts, Reading::ordinary);
  const auto number = [&](size_t at) {
    const auto* const given = std::get_if<int64_t>(&amounts.rows.at(0).at(at));
    return given == nullptr ? int64_t{-1} : *given;
  };
  for (size_t at = 0; at < amount_targets; ++at)
    if (targets[at].value.op == queries::Op::slot) conditions_[targets[at].value.slot()] = queries::integer_constant(number(at));
  const int64_t limit = number(0), offset = std::max<int64_t>(number(1), 0);
  return limit < 0 ? SIZE_MAX : limit == 0 ? 0 : static_cast<size_t>(limit) + static_cast<size_t>(offset);
}

std::vector<RowChoice::Key> RowChoice::candidates(size_t rows_max, Reading reading) {
  queries::Select first = *query_.candidates;
  first.targets.resize(first.targets.size() - amount_targets);
  first.limit = queries::integer_constant(static_cast<int64_t>(rows_max));
  LastColumns keys{query_.keys.size() + (query_.tenant ? 1 : 0)};
  find(print(first, conditions_), parameters_, keys, reading);
  return std::move(keys.rows);
}

/// A part of a statement may lack its last parameters.
void RowChoice::find(const queries::Printed& query, std::span<const sql::Parameter> parameters, sql::RowSink& sink,
                     Reading reading) {
  must(planner_.add_functions(query.table_functions));
  worded(search_.find(query.sql, parameters.first(std::min(query.parameters, parameters.size())), sink, reading));
}

bool RowChoice::finds_row(const std::string& check, std::vector<sql::Parameter> parameters, const Key& key) {
  append(parameters, key);
  NoRows none;
  return worded(connection_->execute(check, parameters, none)).rows > 0;
}

/// Reads the chosen rows by their keys alone, as a locking query, so that the commit depends on them (P13, K21). The statement cannot do
/// that: it would also lock the other rows that its plan passes. With no rows this still raises snapshot isolation.
void RowChoice::keep_chosen() {
  constexpr size_t listed_keys_max = 1000;
  const size_t step = query_.keys.size() == 1 ? listed_keys_max : 1;  // SQLite may answer a disjunction by a scan
  queries::From table{.name = query_.table};
  walk(query_.keys.front(),
       {.value = [&](const queries::Value& part) { return table.id = part.source, part.op != queries::Op::column; }});
  queries::Select query = queries::select_of({queries::integer_constant(1)});
  query.from.push_back(std::move(table));
  std::span<const Key> left = chosen_;
  do {
    const size_t count = std::min(step, left.size());
    std::vector<sql::Parameter> keys;
    for (const Key& key : left.first(count)) append(keys, key);
    left = left.subspan(count);
    query.where = query_.condition(count, 1);
    NoRows none;
    worded(connection_->execute(print(query).sql, keys, none, {.locks = statement_.lock_mode}));
  } while (!left.empty());
}

/// False: another transaction has the row. Nobody else sees what is temporary.
bool RowChoice::lock_if_free(const Bytes& place) {
  if (table_.id >= temporary_ids || must(connection_->lock_rows({&place, 1}, statement_.lock_mode, false))) return true;
  if (query_.wait != LockingQuery::Wait::skip) row_is_busy(query_);
  return false;
}

Bytes RowChoice::place_of(const Key& key) const {
  std::vector<sql::ValueView> values;
  for (const codec::Value& value : key) values.push_back(codec::to_view(value));
  return must(sql::row_key_of(table_, values));
}

/// Conditions name only the declared key.
void RowChoice::append(std::vector<sql::Parameter>& parameters, const Key& key) const {
  for (const codec::Value& value : std::span{key}.last(query_.keys.size())) parameters.push_back({.name = {}, .value = value});
}

size_t RowChoice::chosen_max() const { return query_.keys.size() == 1 ? chosen_rows_max : chosen_long_keys_max; }

void RowChoice::add_chosen(const Key& key) {
  chosen_.push_back(key);
  if (chosen_.size() > chosen_max()) too_many_locks(chosen_max());
}

}  // namespace ddb::pg
