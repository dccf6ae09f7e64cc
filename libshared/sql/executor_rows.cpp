// Changes that run row by row (write/row_change.hpp), and the programs of their triggers.
#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>

#include "sql/executor.hpp"
#include "sql/executor_bodies.hpp"
#include "sql/executor_frame.hpp"
#include "sql/optimizer.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/read/statement_snapshot.hpp"
#include "sql/write/pieces.hpp"

namespace ddb::sql {

namespace {

using Values = std::vector<Value>;
using Target = RowChange::Target;

Values row_of(const Query& query) {
  Values row(static_cast<size_t>(query.columns()));
  for (size_t i = 0; i < row.size(); ++i) row[i] = codec::to_owned(query.column(static_cast<int>(i)));
  return row;
}

const Bytes& stored_key(const Values& found) { return std::get<codec::Blob>(found[found.size() - 2]).bytes; }
const Bytes& stored_value(const Values& found) { return std::get<codec::Blob>(found.back()).bytes; }

}  // namespace

/// One run of a RowChange.
class Executor::RowByRow {
 public:
  RowByRow(Executor& executor, const Bound& bound, const RowChange& change, std::vector<Values>& returned)
      : e_{executor}, bound_{bound}, plan_{*bound.plan}, change_{change}, returned_{returned} {}

  SqlResult<int64_t> run() {
    const bool acted = std::exchange(e_.now_.defers_actions, true);
    const auto done = change_.event == Event::insert && !interleaves() ? insert_all() : each_row();
    e_.leave_stage();
    e_.now_.defers_actions = acted;
    if (!done && !plan_.rows) e_.kept_rows_ = changed_;  // as on the stage, which it stands in for
    return done ? SqlResult<int64_t>{changed_} : std::unexpected(done.error());
  }

 private:
  /// Rows are written while the source runs. A scan of a temporary table would come to them, because it has no snapshot.
  bool interleaves() const { return plan_.source_calls && !plan_.reads_temporary && change_.target != Target::temporary; }
  bool is_stored() const { return change_.target == Target::table; }
  SqlResult<void> checked(Result<void> result) const {
    return result ? SqlResult<void>{} : std::unexpected(e_.in_words(std::move(result.error())));
  }

  /// Steps the source, which sees none of the statement's writes (RT1). `begin`: before the first row, and again if it starts anew.
  SqlResult<void> scan(const std::function<void()>& begin, const std::function<SqlResult<void>(Values)>& take) {
    auto source = e_.plan_own(change_.source);
    if (!source) return std::unexpected(source.error());
    return e_.step_with_calls({.plan = *source, .values = bound_.values, .runs = 1, .owned = {}},
                              [&](const Bound& bound) { return begin(), step_source(bound, take); });
  }

  SqlResult<void> step_source(const Bound& bound, const std::function<SqlResult<void>(Values)>& take) {
    e_.optimizer_->choose(*bound.plan, {bound.values, false, &e_.lock_limits.interrupted});
    const Query& query = bound.plan->main;
    const ResetGuard guard{query};
    e_.bind_run(query, bound, 0);
    for (;;) {
      if (change_.event != Event::insert) e_.read_tables_->reads_for_update(change_.table, plan_.lock_mode());
      const int rc = query.step();
      e_.read_tables_->reads_for_update(0);
      if (rc != SQLITE_ROW) return rc == SQLITE_DONE ? SqlResult<void>{} : std::unexpected(e_.failure());
      if (auto taken = take(row_of(query)); !taken) return taken;
    }
  }

  /// Reads the whole source, locks its rows if asked to, and passes them to `take` in pieces. The stage is emptied after each.
  SqlResult<void> each_piece(bool locks, const std::function<SqlResult<void>(std::vector<Values>&)>& take) {
    std::optional<SpillQueue> rows;
    std::vector<Bytes> keys;
    const auto begin = [&] { rows.emplace(MemoryUse::transaction), keys.clear(); };
    auto done = scan(begin, [&](const Values& row) {
      if (locks && e_.locks_found_ && keys.size() < Reader::locked_max) keys.push_back(stored_key(row));
      return checked(rows->push_row(row));
    });
    if (done) done = lock(std::exchange(keys, {}));
    while (done && !rows->empty()) {
      auto piece = rows->pop_rows(piece_rows);
      done = piece ? take(*piece) : checked(std::unexpected(piece.error()));
      e_.leave_stage();
    }
    return done;
  }

  SqlResult<void> lock(std::span<const Bytes> keys) {
    return e_.locks_found_ && !keys.empty() ? checked(e_.txn_->reader().lock(keys, plan_.lock_mode())) : SqlResult<void>{};
  }

  /// A function in the source sees the rows that were written before its call. Without one, all rows are locked together.
  SqlResult<void> each_row() {
    const bool locks = is_stored() && change_.event != Event::insert;
    const Restore rests{e_.now_.rests, e_.now_.rests && !locks && !plan_.claims};
    if (interleaves())
      return scan([] {},
                  [&](Values row) -> SqlResult<void> {
                    e_.now_.marked->may_stop = false;
                    const Aside aside{e_};
                    auto done = locks ? lock({&stored_key(row), 1}) : SqlResult<void>{};
                    if (done) done = change_.event == Event::insert ? insert(std::move(row)) : change_found(std::move(row));
                    e_.leave_stage();
                    return done;
                  });
    return each_piece(locks, [&](std::vector<Values>& rows) {
      SqlResult<void> done;
      for (auto row = rows.begin(); done && row != rows.end(); ++row) done = change_found(std::move(*row));
      return done;
    });
  }

  SqlResult<void> insert_all() {
    return each_piece(false, [&](std::vector<Values>& rows) {
      const Restore rests{e_.now_.rests, e_.now_.rests && !plan_.claims};
      auto done = plan_.claims && is_stored() && rows.size() > 1 ? look_up_conflicts(rows) : SqlResult<void>{};
      for (auto row = rows.begin(); done && row != rows.end(); ++row) done = insert(std::move(*row));
      return done;
    });
  }

  /// ST2, in one request, for the keys as they are given. The claim trigger looks up those that a DEFAULT or a trigger makes.
  SqlResult<void> look_up_conflicts(const std::vector<Values>& rows) {
    const auto plan = enter(change_.insert_text(all_places(false)));
    if (!plan) return std::unexpected(plan.error());
    e_.stages_.set_pass(Stages::Pass::dry);
    if (e_.options_.triggers_run) e_.options_.triggers_run(TriggerPass::looks);
    SqlResult<void> done;
    for (auto row = rows.begin(); done && row != rows.end(); ++row) {
      const Values whole = spread(*row);
      bind((*plan)->main, whole, all_places(false), {});
      done = e_.step_to_end((*plan)->main, nullptr);
    }
    if (e_.options_.triggers_run) e_.options_.triggers_run(TriggerPass::changes);
    const bool draws = !plan_.rows;  // no program runs between the rows, which might draw rowids itself
    return done ? checked(e_.stages_.resolve_claims(draws)) : done;
  }

  std::vector<size_t> all_places(bool with_rowid) const {
    std::vector<size_t> places;
    for (size_t i = 0; i < change_.columns.size(); ++i)
      if (change_.columns[i].generated == Generated::no) places.push_back(i);
    if (with_rowid) places.push_back(change_.columns.size());
    return places;
  }

  /// By places.
  Values spread(Values given) const {
    Values row(change_.columns.size() + 1);
    for (size_t i = 0; i < change_.given.size(); ++i) row[change_.given[i]] = std::move(given[i]);
    return row;
  }

  SqlResult<void> add_defaults(Values& row) {
    if (!change_.defaults.empty()) {
      const auto plan = e_.plan_own(change_.defaults);
      if (!plan) return std::unexpected(plan.error());
      const Reading reading{e_, **plan};
      const ResetGuard guard{(*plan)->main};
      if ((*plan)->main.step() != SQLITE_ROW) return std::unexpected(e_.failure());
      for (int i = 0; const size_t place : change_.defaulted) row[place] = codec::to_owned((*plan)->main.column(i++));
    }
    if (!is_stored() || !plan_.triggers || !plan_.triggers->has_for_rows(Timing::before, Event::insert)) return {};
    if (auto same = check_table(); !same) return same;
    const Table& table = e_.schema_->tables.at(change_.table);
    if (table.rowid_alias == 0 || !codec::is_null(row[table.position(table.rowid_alias)])) return {};
    const auto drawn = e_.stages_.draw_rowid(table.id);  // the trigger sees the row's number
    if (!drawn) return checked(std::unexpected(drawn.error()));
    row[table.position(table.rowid_alias)] = *drawn;
    return {};
  }

  /// A function may have changed the schema.
  SqlResult<void> check_table() {
    if (!is_stored() || std::exchange(schema_, e_.schema_) == e_.schema_) return {};
    const auto table = schema_->tables.find(change_.table);
    const auto same = [](const Column& a, const Column& b) { return a.name == b.name; };
    if (table == schema_->tables.end() || !std::ranges::equal(table->second.columns, change_.columns, same))
      return std::unexpected(
          SqlError{{Code::refused, "table " + change_.relation + " was altered while a statement changed its rows", {}, {}},
                   "55006",
                   std::nullopt});
    return checked(e_.stages_.prepare(table->second.name, plan_.claims));
  }

  bool has_bodies() const { return plan_.triggers && !plan_.triggers->bodies.empty(); }

  /// `row`: by places. `found`: as of the source, or empty. False: a trigger skips the row.
  SqlResult<bool> fire(Event event, std::span<const Value> found, Values& row) {
    if (auto may = e_.take_turns(1); !may) return std::unexpected(may.error());
    if (!has_bodies() && (!plan_.triggers || !plan_.triggers->has_for_rows(Timing::before, event))) return true;
    ProgramTriggers::Change change{.triggers = plan_.triggers, .event = event, .assigned = plan_.assigned};
    if (event != Event::insert) {
      const auto old_row = found.subspan(change_.identity.size(), change_.columns.size());
      change.old_row.assign(old_row.begin(), old_row.end());
      if (const auto* const rowid = change_.rowid.empty() ? nullptr : std::get_if<int64_t>(found.data()))
        change.old_rowid = change.new_rowid = *rowid;
    }
    if (event != Event::erase) change.new_row.assign(row.begin(), row.end() - 1);
    for (size_t i = 0; i < change.new_row.size(); ++i)
      if (change_.columns[i].generated != Generated::no) change.new_row[i] = {};
    if (auto goes_on = fire_bodies(Timing::before, change); !goes_on || !*goes_on) return goes_on;
    auto goes_on = e_.triggers_.before_row(change);
    std::ranges::move(change.new_row, row.begin());
    return goes_on;
  }

  SqlResult<bool> fire_bodies(Timing timing, ProgramTriggers::Change& change) {
    if (!has_bodies()) return true;
    const bool upserts = change.event != change_.event;
    change.assigned = plan_.assigned;
    Bodies bodies{e_, change, change_.columns, upserts ? std::string_view{" OR ABORT"} : change_.policy};
    auto goes_on = bodies.fire(timing);
    if (!upserts) changed_ += bodies.changed_instead();
    return goes_on;
  }

  /// A trigger in SQLite's dialect may have changed the row since the source gave it. As in SQLite it counts as it is now; false: it is gone.
  SqlResult<bool> read_again(Values& found) {
    const WriteBuffer::Entry* const own = is_stored() && has_bodies() ? e_.txn_->buffer().find(stored_key(found)) : nullptr;
    if (own == nullptr || own->value == stored_value(found)) return true;
    std::vector<Values> rows;
    const auto read = query(change_.source_again, bound_.values.size(), std::span{found}.first(change_.identity.size()), &rows);
    if (!read || rows.empty()) return read ? SqlResult<bool>{false} : std::unexpected(read.error());
    std::move(rows.front().begin(), rows.front().end() - 2, found.begin());
    std::move(rows.front().end() - 2, rows.front().end(), found.end() - 2);
    return true;
  }

  SqlResult<void> insert(Values given) {
    Values row = spread(std::move(given));
    if (auto added = add_defaults(row); !added) return added;
    const auto goes_on = fire(Event::insert, {}, row);
    if (!goes_on || !*goes_on) return goes_on ? SqlResult<void>{} : std::unexpected(goes_on.error());
    if (change_.target == Target::view) return return_only(row);
    const std::vector<size_t> places = all_places(!codec::is_null(row.back()));
    if (auto written = write(Event::insert, places, row, {}); !written) return written;
    Values conflict = std::exchange(e_.now_.kept, {});
    if (auto computed = conflict.empty() || change_.late_update.empty() ? SqlResult<void>{} : compute_update(conflict); !computed)
      return computed;
    return conflict.empty() ? SqlResult<void>{} : update(conflict, change_.upserted, false);
  }

  /// Replaces the proposed row at the end of `conflict` by the new values. Empties it if the condition does not hold.
  SqlResult<void> compute_update(Values& conflict) {
    const auto proposed = conflict.begin() + static_cast<ptrdiff_t>(change_.found_width());
    Values rows{proposed - std::ssize(change_.columns), proposed};
    rows.push_back(change_.rowid.empty() ? Value{} : conflict.front());
    rows.insert(rows.end(), proposed, conflict.end());
    if (auto done = query(change_.update_query(rows), change_.parameters, rows, nullptr); !done) return done;
    conflict.resize(e_.now_.kept.empty() ? 0 : change_.found_width());
    std::ranges::move(std::exchange(e_.now_.kept, {}), std::back_inserter(conflict));
    return {};
  }

  SqlResult<void> change_found(Values found) {
    if (change_.repeats_rows && change_.target != Target::view) {
      std::vector<ValueView> identity;
      for (size_t i = 0; i < change_.identity.size(); ++i) identity.push_back(codec::to_view(found[i]));
      seen_.insert(codec::encode_row(0, identity), {});
      if (auto kept = checked(seen_.make_room(e_.spill_)); !kept || seen_.take_clash()) return kept;
    }
    if (const auto exists = read_again(found); !exists || !*exists)
      return exists ? SqlResult<void>{} : std::unexpected(exists.error());
    if (change_.event == Event::update) return update(found, change_.given, is_stored());
    const std::span<const Value> old_row = std::span{found}.subspan(change_.identity.size(), change_.columns.size());
    Values none;
    const auto goes_on = fire(Event::erase, found, none);
    if (!goes_on || !*goes_on) return goes_on ? SqlResult<void>{} : std::unexpected(goes_on.error());
    return change_.target == Target::view ? return_only(old_row) : write(Event::erase, {}, none, found, is_stored());
  }

  /// `pages`: `found` ends with the stored row. Otherwise it is in the stage, unless a trigger empties that.
  SqlResult<void> update(const Values& found, const std::vector<size_t>& assigned, bool pages) {
    const std::span<const Value> old_row = std::span{found}.subspan(change_.identity.size(), change_.columns.size());
    Values row{old_row.begin(), old_row.end()};
    row.emplace_back();
    for (size_t i = 0; i < assigned.size();) {
      const Value& value = found[change_.found_width() + i];
      const auto* const encoded = change_.shared_by[i] > 0 ? std::get_if<codec::Blob>(&value) : nullptr;
      if (codec::RowReader cells; encoded != nullptr && cells.open(encoded->bytes))
        for (uint32_t cell = 0; cell < cells.cells(); ++cell) row[assigned[i++]] = codec::to_owned(cells.cell(cell).value());
      else row[assigned[i++]] = value;
    }
    const auto goes_on = fire(Event::update, found, row);
    if (!goes_on || !*goes_on) return goes_on ? SqlResult<void>{} : std::unexpected(goes_on.error());
    if (change_.target == Target::view) return return_only(row);
    std::vector<size_t> places = all_places(true);
    std::erase_if(
        places, [&](size_t i) { return std::ranges::count(assigned, i) == 0 && (i == old_row.size() || row[i] == old_row[i]); });
    return write(Event::update, places, row, found, pages);
  }

  SqlResult<void> return_only(std::span<const Value> row) {
    if (!has_bodies() || plan_.triggers->has_for_rows(Timing::before, change_.event)) ++changed_;
    return change_.returning.empty() ? SqlResult<void>{} : compute_returning(row);
  }

  SqlResult<void> compute_returning(std::span<const Value> row) {
    return query(change_.returning_query(row), change_.parameters, row, plan_.columns.empty() ? nullptr : &returned_);
  }

  /// Of one row. `values`: of the parameters behind the first `parameters` of the statement's own.
  SqlResult<void> query(const std::string& text, size_t parameters, std::span<const Value> values, std::vector<Values>* rows) {
    const auto plan = e_.plan_own(text);
    if (!plan) return std::unexpected(plan.error());
    Bound bound{.plan = *plan,
                .values = {bound_.values.begin(), bound_.values.begin() + static_cast<ptrdiff_t>(parameters)},
                .runs = 1,
                .owned = {}};
    for (const Value& value : values) bound.values.push_back(codec::to_view(value));
    const SnapshotReads reads{*e_.read_tables_, e_.now_.snapshot};
    return e_.step_with_calls(std::move(bound), [&](const Bound& rest) {
      e_.bind_run(rest.plan->main, rest, 0);
      return e_.step_to_end(rest.plan->main, rows);
    });
  }

  void bind(const Query& query, std::span<const Value> row, std::span<const size_t> places,
            std::span<const Value> identity) const {
    int number = 0;
    const auto add = [&](const ValueView& value) {
      if (++number <= query.parameters()) query.bind(number, value);
    };
    for (size_t i = 0; i < change_.parameters; ++i) add(bound_.values[i]);
    for (const size_t place : places) add(codec::to_view(row[place]));
    for (const Value& value : identity) add(codec::to_view(value));
  }

  /// The run on the stage lasts until a nested statement needs the stage, so rows that were looked up together stay there.
  SqlResult<std::shared_ptr<Plan>> enter(const std::string& text) {
    if (auto same = check_table(); !same) return std::unexpected(same.error());
    auto plan = e_.plan_own(text);
    if (!plan || !is_stored()) return plan;
    if (!std::exchange(e_.in_stage_, true))
      if (auto begun = e_.stages_.begin_run(plan_.claims, e_.foreign_keys); !begun)
        return e_.in_stage_ = false, std::unexpected(to_sql_error(begun.error()));
    e_.read_tables_->expect_other_values(true);
    e_.stages_.lock_claims(plan_.only_ignores ? env::LockMode::key_share : env::LockMode::no_key_update, e_.locks_found_);
    return plan;
  }

  SqlResult<void> page_in(const Values& found) {
    const WriteBuffer::Entry* const own = e_.txn_->buffer().find(stored_key(found));
    if (own != nullptr && own->value != stored_value(found) && own->unchecked && own->kind == env::WriteKind::insert)
      if (auto absent = checked(e_.txn_->check_absent({stored_key(found)})); !absent)
        return absent;  // an earlier row has taken its key
    if (own == nullptr || own->value == stored_value(found))
      return checked(e_.stages_.page_in(change_.table, stored_key(found), stored_value(found)));
    if (has_bodies())  // SQLite goes on with what a BEFORE trigger has left of the row
      return own->value.empty() ? SqlResult<void>{} : checked(e_.stages_.page_in(change_.table, stored_key(found), own->value));
    return std::unexpected(
        SqlError{{Code::failed,
                  fmt::format("tuple to be {} was already modified by an operation triggered by the current command",
                              change_.event == Event::erase ? "deleted" : "updated"),
                  "Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.",
                  {}},
                 "27000",
                 std::nullopt});
  }

  SqlResult<void> write(Event event, const std::vector<size_t>& places, const Values& row, std::span<const Value> found,
                        bool pages = false) {
    const bool is_late = !change_.late_returning.empty();
    std::vector<Values> returned;
    auto done = store(event, places, row, found, pages, is_late ? &returned : plan_.columns.empty() ? nullptr : &returned_);
    auto written = std::exchange(e_.triggers_.statement().written, std::nullopt);
    if (done && !returned.empty()) done = compute_returning(returned.front());
    if (done && plan_.triggers && plan_.triggers->tests_each_row(event)) done = e_.triggers_.test_conditions();
    if (!done || !written || written->event != event) return done;
    const auto fired = fire_bodies(Timing::after, *written);
    return fired ? SqlResult<void>{} : std::unexpected(fired.error());
  }

  SqlResult<void> store(Event event, const std::vector<size_t>& places, const Values& row, std::span<const Value> found,
                        bool pages, std::vector<Values>* returned) {
    std::string& text = texts_[{event, places}];
    if (text.empty())
      text = event == Event::insert   ? change_.insert_text(places)
             : event == Event::update ? change_.update_text(places)
                                      : change_.delete_text();
    const bool was_in_stage = e_.in_stage_;
    const auto plan = enter(text);
    if (!plan) return std::unexpected(plan.error());
    const Restore writing{e_.is_writing_, true};
    const auto identity = found.first(found.empty() ? 0 : change_.identity.size());
    SqlResult<void> done = pages ? page_in({found.begin(), found.end()}) : SqlResult<void>{};
    if (event == Event::update && is_stored() && !pages && !was_in_stage) {
      const SnapshotReads present{*e_.read_tables_, nullptr};
      bind((*plan)->load, row, places, identity);
      done = e_.step_to_end((*plan)->load, nullptr);
    }
    if (!done) return done;
    const SnapshotReads reads{*e_.read_tables_, e_.now_.snapshot};
    if (is_stored()) e_.stages_.set_pass(Stages::Pass::real), e_.stages_.begin_row(true);
    bind((*plan)->main, row, places, identity);
    e_.now_.fired = e_.triggers_.of(change_.relation, !is_stored()).get();  // a function may have replaced those of the plan
    done = e_.step_to_end((*plan)->main, returned);
    e_.now_.fired = nullptr;
    if (is_stored()) e_.stages_.set_pass(Stages::Pass::paging);
    if (!done) return done;
    changed_ += sqlite3_changes64(e_.db_.get());
    auto clash = e_.txn_->buffer().take_clash();  // before a nested statement takes it for its own
    return clash ? checked(fail(Code::exists, "the key exists", {}, *std::move(clash))) : SqlResult<void>{};
  }

  Executor& e_;
  const Bound& bound_;
  const Plan& plan_;
  const RowChange& change_;
  std::vector<Values>& returned_;
  std::shared_ptr<const Schema> schema_;  // that check_table() has seen
  std::map<std::pair<Event, std::vector<size_t>>, std::string> texts_;
  WriteBuffer seen_;  // the identities of changed rows, as a set that can spill
  int64_t changed_ = 0;
};

SqlResult<int64_t> Executor::change_each_row(const Bound& bound, const RowChange& change, std::vector<std::vector<Value>>& rows) {
  return RowByRow{*this, bound, change, rows}.run();
}

void Executor::leave_stage() {
  if (std::exchange(in_stage_, false)) transaction_lost_ |= stages_.end_run();
}

SqlResult<std::shared_ptr<Plan>> Executor::plan_own(const std::string& sql, bool whole) {
  constexpr size_t plans_max = 256;
  const auto known = own_plans_.find(sql);
  std::shared_ptr<Plan>* last = known == own_plans_.end() ? nullptr : &known->second;
  for (; last != nullptr && *last != nullptr; last = &(*last)->next)
    if (!(*last)->is_busy()) return *last;
  read_tables_->expect_outer_joins(true);
  auto plan = planner_.make_own(parse_statement(sql), whole);
  if (!plan) return plan.error().position.reset(), plan;
  (*plan)->source = {};  // its rows would be inserted by a statement that is judged
  if (last != nullptr) return *last = *plan;
  if (own_plans_.size() > plans_max) own_plans_.clear();
  return own_plans_[sql] = *plan;
}

SqlResult<void> Executor::begin_triggers(const Plan& plan) {
  triggers_.begin_part(is_nested());
  if (!plan.triggers) return {};
  const Event event = plan.kind == StatementKind::insert   ? Event::insert
                      : plan.kind == StatementKind::update ? Event::update
                                                           : Event::erase;
  auto begun = triggers_.begin({.triggers = plan.triggers, .event = event, .assigned = plan.assigned});
  const bool upserts = event == Event::insert && plan.assigned != nullptr;
  return begun && upserts ? triggers_.begin({.triggers = plan.triggers, .event = Event::update, .assigned = plan.assigned})
                          : begun;
}

bool Executor::defers(const Routines::Traits& traits) const { return !no_deferring && (traits.deferred || checks_.defers()); }

void Executor::continue_change(NextPart next) {
  auto& parts = triggers_.parts(is_running());
  if (parts == nullptr) parts = std::make_shared<ProgramTriggers::Parts>();
  parts->next = next;
  if (next != NextPart::batch && parts->with == nullptr) parts->with = std::make_shared<WithParts>();
}

SqlResult<void> Executor::end_triggers() {
  if (triggers_.statement().begun.empty() && triggers_.statement().parts == nullptr) return {};
  return triggers_.end_statement([this](const Routines::Traits& traits) { return defers(traits); });
}

SqlResult<void> Executor::run_deferred_triggers(bool all) {
  if (triggers_.deferred() == 0) return {};
  const auto run = [&] { return triggers_.run_deferred([&](const Routines::Traits& traits) { return !all && defers(traits); }); };
  if (is_running()) return run();
  running_ = "COMMIT";
  lock_limits.interrupted = false;
  now_ = {.check_unique = true};
  const auto done = run();
  running_ = {};
  if (transaction_lost_) rollback();
  return done;
}

/// Such children follow when the statement is over, because their programs may write (RT2).
bool Executor::has_programs_below(uint64_t parent) {
  return triggers_.any() && std::ranges::any_of(checks_.acting_below(parent), [&](const ForeignKey* key) {
           return triggers_.of(key->child->name, false) != nullptr;
         });
}

}  // namespace ddb::sql
