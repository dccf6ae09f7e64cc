#include "sql/execute/row_by_row.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>

#include "base/cause.hpp"
#include "sql/read/statement_snapshot.hpp"
#include "sql/write/dry_pass.hpp"
#include "sql/write/pieces.hpp"

namespace ddb::sql {

namespace {

using Values = std::vector<Value>;
using SizedKeys = std::vector<std::pair<Bytes, size_t>>;  // with the bytes of their rows
using Target = RowChange::Target;

const Bytes& stored_key(const Values& found) { return std::get<codec::Blob>(found[found.size() - 2]).bytes; }
const Bytes& stored_value(const Values& found) { return std::get<codec::Blob>(found.back()).bytes; }

/// One run of a RowChange.
class RowByRow : private TriggerContext {
 public:
  RowByRow(const TriggerContext& context, const BoundPlan& bound, const RowChange& change, OwnedRows& returned)
      : TriggerContext{context}, bound_{bound}, plan_{*bound.plan}, change_{change}, returned_{returned} {}

  SqlResult<int64_t> run() {
    std::optional<CallStack::Started> started;  // defaults, policies and RETURNING are computed after the earlier rows
    if (may_call_stable()) started.emplace(stack_);
    const bool acted = std::exchange(stack_.frame().defers_actions, true);
    const auto done = change_.event == Event::insert && !interleaves() ? insert_all() : each_row();
    stack_.leave_stage();
    stack_.frame().defers_actions = acted;
    if (!done && !programs_.each_row)
      stack_.statement().rows_before_failure = changed_;  // as on the stage, which it stands in for
    return done ? SqlResult<int64_t>{changed_} : std::unexpected(done.error());
  }

 private:
  /// Rows are written while the source runs. A scan of a temporary table would come to them, because it has no snapshot.
  bool interleaves() const {
    const auto& planned = programs_.each_row;
    // Without an open cursor the BEFORE triggers can change the schema (RT5).
    const bool calls =
        planned && planned->source_calls && (!planned->fires_before || stack_.statement().effects.routines_use_rows);
    return (calls || change_.has_late_values) && !plan_.reads_temporary && change_.target != Target::temporary;
  }
  bool may_call_stable() const {
    const auto has_calling_condition = [](const TriggerSet::One& one) { return one.traits.condition_calls; };
    return (plan_.calls && plan_.calls->calls_stable) ||
           (programs_.triggers && std::ranges::any_of(programs_.triggers->all, has_calling_condition));
  }
  bool is_stored() const { return change_.target == Target::table; }

  /// Steps the source, which sees none of the statement's writes (RT1). `begin`: before the first row, and again if it starts anew.
  SqlResult<void> scan(const std::function<void()>& begin, const std::function<SqlResult<void>(Values)>& take) {
    auto source = work_.internal_plans().of(change_.source);
    if (!source) return std::unexpected(source.error());
    return calls_.step_with_calls({.plan = *source, .values = bound_.values},
                                  [&](const BoundPlan& bound) { return begin(), step_source(bound, take); });
  }

  SqlResult<void> step_source(const BoundPlan& bound, const std::function<SqlResult<void>(Values)>& take) {
    if (!change_.has_late_values)  // a rewrite might compute a subquery for all rows at once
      work_.optimizer().choose(*bound.plan, {bound.values, false, &settings_.lock_limits.interrupted});
    const Query& query = bound.plan->main;
    const ResetGuard guard{query};
    stepper_.bind(query, bound);
    for (;;) {
      if (change_.event != Event::insert) work_.tables().reads_for_update(change_.table, plan_.lock_mode());
      const int rc = progress_.step(query);
      work_.tables().reads_for_update(0);
      if (rc != SQLITE_ROW) return rc == SQLITE_DONE ? SqlResult<void>{} : errors_.of_step();
      if (auto taken = take(owned_row(query)); !taken) return taken;
    }
  }

  /// Reads the whole source, locks its rows if asked to, and passes them to `take` in pieces. The stage is emptied after each.
  SqlResult<void> each_piece(bool locks, const std::function<SqlResult<void>(OwnedRows&)>& take) {
    std::optional<SpillQueue> rows;
    SizedKeys keys;
    const auto begin = [&] { rows.emplace(MemoryUse::transaction), keys.clear(); };
    auto done = scan(begin, [&](const Values& row) {
      if (locks && stack_.statement().locks_found_rows && keys.size() < Reader::locked_max)
        keys.emplace_back(stored_key(row), stored_value(row).size());
      return errors_.checked(rows->push_row(row));
    });
    if (done) done = lock_in_pieces(std::exchange(keys, {}));
    while (done && !rows->empty()) {
      auto piece = rows->pop_rows(piece_rows);
      done = piece ? take(*piece) : errors_.of_store(piece.error());
      stack_.leave_stage();
    }
    return done;
  }

  /// The answer to a request for locks has their rows.
  SqlResult<void> lock_in_pieces(SizedKeys rows) {
    std::ranges::sort(rows);
    for (auto row = rows.begin(); row != rows.end();) {
      std::vector<Bytes> keys;
      for (size_t bytes = 0; row != rows.end() && bytes < piece_bytes; ++row) {
        keys.push_back(std::move(row->first));
        bytes += row->second;
      }
      if (auto locked = lock(keys); !locked) return locked;
    }
    return {};
  }

  SqlResult<void> lock(std::span<const Bytes> keys) {
    return stack_.statement().locks_found_rows && !keys.empty() ? errors_.checked(txn_->reader().lock(keys, plan_.lock_mode()))
                                                                : SqlResult<void>{};
  }

  /// A function in the source sees the rows that were written before its call. Without one, all rows are locked together.
  SqlResult<void> each_row() {
    const bool locks = is_stored() && change_.event != Event::insert;
    const Restore needs_snapshot{stack_.frame().needs_snapshot, stack_.frame().needs_snapshot || locks || staging_.claims};
    if (interleaves())
      return scan([] {},
                  [&](Values row) -> SqlResult<void> {
                    stack_.frame().marked->may_stop = false;
                    const CallStack::BetweenSteps between{stack_};
                    auto done = locks ? lock({&stored_key(row), 1}) : SqlResult<void>{};
                    if (done) done = change_.event == Event::insert ? insert(std::move(row)) : change_found(std::move(row));
                    stack_.leave_stage();
                    return done;
                  });
    return each_piece(locks, [&](OwnedRows& rows) {
      SqlResult<void> done;
      for (auto row = rows.begin(); done && row != rows.end(); ++row) done = change_found(std::move(*row));
      return done;
    });
  }

  SqlResult<void> insert_all() {
    return each_piece(false, [&](OwnedRows& rows) {
      const Restore needs_snapshot{stack_.frame().needs_snapshot, stack_.frame().needs_snapshot || staging_.claims};
      auto done = staging_.claims && is_stored() && rows.size() > 1 ? look_up_conflicts(rows) : SqlResult<void>{};
      for (auto row = rows.begin(); done && row != rows.end(); ++row) done = insert(std::move(*row));
      return done;
    });
  }

  /// ST2, in one request, for the keys as they are given. The claim trigger looks up those that a DEFAULT or a trigger makes.
  SqlResult<void> look_up_conflicts(const OwnedRows& rows) {
    const auto plan = enter(change_.write(Event::insert, all_places(false)));
    if (!plan) return std::unexpected(plan.error());
    work_.stages().set_pass(Stages::Pass::dry);
    settings_.announce(TriggerPass::dry);
    SqlResult<void> done;
    for (auto row = rows.begin(); done && row != rows.end(); ++row) {
      const Values whole = spread(*row);
      bind((*plan)->main, whole, all_places(false), {});
      done = stepper_.finish((*plan)->main);
    }
    if (!done && done.error().error.cause == Cause::ends_dry_pass) done = {};
    settings_.announce(TriggerPass::changes);
    const bool draws = !programs_.each_row;  // no program runs between the rows, which might draw rowids itself
    return done ? errors_.checked(work_.stages().resolve_claims(draws)) : done;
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
      const auto plan = work_.internal_plans().of(change_.defaults);
      if (!plan) return std::unexpected(plan.error());
      const CallStack::Reading reading{stack_, **plan};
      const ResetGuard guard{(*plan)->main};
      if ((*plan)->main.step() != SQLITE_ROW) return errors_.of_step();
      for (int i = 0; const size_t place : change_.defaulted) row[place] = codec::to_owned((*plan)->main.column(i++));
    }
    if (!is_stored() || !programs_.triggers || !programs_.triggers->has_for_rows(Timing::before, Event::insert)) return {};
    if (auto same = check_table(); !same) return same;
    const Table& table = work_.schema()->tables.at(change_.table);
    if (!lacks_key(table, row) || has_given_key()) return {};
    const auto drawn = work_.stages().draw_rowid(table.id);  // the trigger sees the row's number
    if (!drawn) return errors_.of_store(drawn.error());
    row[table.position(table.rowid_alias)] = *drawn;
    return {};
  }

  static bool lacks_key(const Table& table, const Values& row) {
    return table.rowid_alias != 0 && codec::is_null(row[table.position(table.rowid_alias)]);
  }
  bool has_given_key() const { return is_stored() && same_name(stack_.statement().with_given_keys, change_.relation); }

  SqlResult<void> check_given_key(const Values& row) {
    if (!has_given_key()) return {};
    if (auto same = check_table(); !same) return same;
    const Table& table = work_.schema()->tables.at(change_.table);
    if (!lacks_key(table, row)) return {};
    return refuse(null_value_error(table.name, table.column(table.rowid_alias)->name));
  }

  /// A function may have changed the schema.
  SqlResult<void> check_table() {
    if (!is_stored() || std::exchange(schema_, work_.schema()) == work_.schema()) return {};
    const auto table = schema_->tables.find(change_.table);
    const auto same = [](const Column& a, const Column& b) { return a.name == b.name; };
    if (table == schema_->tables.end() || !std::ranges::equal(table->second.columns, change_.columns, same))
      return std::unexpected(
          SqlError{{Code::refused, "table " + change_.relation + " was altered while a statement changed its rows", {}, {}},
                   "55006",
                   std::nullopt});
    return errors_.checked(work_.stages().prepare(table->second.name, staging_.claims));
  }

  bool has_bodies() const { return programs_.triggers && !programs_.triggers->bodies.empty(); }

  /// `row`: by places. `found`: as of the source, or empty. False: a trigger skips the row.
  SqlResult<bool> fire(Event event, std::span<const Value> found, Values& row) {
    if (auto may = progress_.count_rows(1); !may) return std::unexpected(may.error());
    if (!has_bodies() && (!programs_.triggers || !programs_.triggers->has_for_rows(Timing::before, event))) return true;
    ProgramTriggers::Change change{.triggers = programs_.triggers, .event = event, .assigned = programs_.assigned};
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
    auto goes_on = work_.triggers().before_row(change);
    std::ranges::move(change.new_row, row.begin());
    return goes_on;
  }

  SqlResult<bool> fire_bodies(Timing timing, ProgramTriggers::Change& change) {
    if (!has_bodies()) return true;
    const bool upserts = change.event != change_.event;
    change.assigned = programs_.assigned;
    TriggerBodies bodies{*this, change, change_.columns, upserts ? std::string_view{" OR ABORT"} : change_.policy};
    auto goes_on = bodies.fire(timing);
    if (!upserts) changed_ += bodies.changed_instead();
    if (!goes_on || !bodies.returned()) return goes_on;
    if (!change_.has_returning) return false;
    const Restore start{stack_.frame().start, {}};  // RETURNING must see what the rule's earlier actions have written
    for (Values row : *bodies.returned()) {
      if (row.size() != change_.columns.size())
        return refuse(SqlState::invalid_object_definition,
                      fmt::format("the RETURNING list of a rule does not fit {}", change_.relation));
      row.emplace_back();  // it has no rowid
      if (auto computed = compute_returning(row); !computed) return std::unexpected(computed.error());
    }
    return false;
  }

  /// A trigger in SQLite's dialect may have changed the row since the source gave it. As in SQLite it counts as it is now; false: it is gone.
  SqlResult<bool> read_again(Values& found) {
    const WriteBuffer::Entry* const own = is_stored() && has_bodies() ? txn_->buffer().find(stored_key(found)) : nullptr;
    if (own == nullptr || own->value == stored_value(found)) return true;
    OwnedRows rows;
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
    if (auto checked = check_given_key(row); !checked) return checked;
    const std::vector<size_t> places = all_places(!codec::is_null(row.back()));
    if (auto written = write(Event::insert, places, row, {}); !written) return written;
    Values conflict = std::exchange(stack_.frame().kept, {});
    if (auto computed = conflict.empty() || !change_.has_late_update ? SqlResult<void>{} : compute_update(conflict); !computed)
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
    conflict.resize(stack_.frame().kept.empty() ? 0 : change_.found_width());
    std::ranges::move(std::exchange(stack_.frame().kept, {}), std::back_inserter(conflict));
    return {};
  }

  SqlResult<void> change_found(Values found) {
    if (change_.repeats_rows && change_.target != Target::view) {
      std::vector<ValueView> identity;
      for (size_t i = 0; i < change_.identity.size(); ++i) identity.push_back(codec::to_view(found[i]));
      seen_.insert(codec::encode_row(0, identity), {});
      if (auto kept = errors_.checked(seen_.make_room(work_.spill())); !kept || seen_.take_clash()) return kept;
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
    if (!has_bodies() || programs_.triggers->has_for_rows(Timing::before, change_.event)) ++changed_;
    return change_.has_returning ? compute_returning(row) : SqlResult<void>{};
  }

  SqlResult<void> compute_returning(std::span<const Value> row) {
    return query(change_.returning_query(row), change_.parameters, row, plan_.columns.empty() ? nullptr : &returned_);
  }

  /// Of one row. `values`: of the parameters behind the first `parameters` of the statement's own.
  SqlResult<void> query(const PrintedStatement& statement, size_t parameters, std::span<const Value> values, OwnedRows* rows) {
    const auto plan = work_.internal_plans().of(statement);
    if (!plan) return std::unexpected(plan.error());
    BoundPlan bound{.plan = *plan, .values = {bound_.values.begin(), bound_.values.begin() + static_cast<ptrdiff_t>(parameters)}};
    for (const Value& value : values) bound.values.push_back(codec::to_view(value));
    const SnapshotReads reads{work_.tables(), stack_.frame().snapshot};
    return calls_.run_with_calls(std::move(bound), rows);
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
  SqlResult<std::shared_ptr<Plan>> enter(const PrintedStatement& statement) {
    if (auto same = check_table(); !same) return std::unexpected(same.error());
    auto plan = work_.internal_plans().of(statement);
    if (!plan || !is_stored()) return plan;
    if (auto begun = stack_.enter_stage(staging_.claims); !begun) return std::unexpected(to_sql_error(begun.error()));
    work_.tables().expect_other_values(true);
    work_.stages().lock_claims(staging_.claim_mode(), stack_.statement().locks_found_rows);
    return plan;
  }

  SqlResult<void> page_in(const Values& found) {
    const WriteBuffer::Entry* const own = txn_->buffer().find(stored_key(found));
    if (own != nullptr && own->value != stored_value(found) && own->unchecked && own->kind == env::WriteKind::insert)
      if (auto absent = errors_.checked(txn_->check_absent({stored_key(found)})); !absent)
        return absent;  // an earlier row has taken its key
    if (own == nullptr || own->value == stored_value(found))
      return errors_.checked(work_.stages().page_in(change_.table, stored_key(found), stored_value(found)));
    if (has_bodies())  // SQLite goes on with what a BEFORE trigger has left of the row
      return own->value.empty() ? SqlResult<void>{}
                                : errors_.checked(work_.stages().page_in(change_.table, stored_key(found), own->value));
    return std::unexpected(
        SqlError{{SqlState::triggered_data_change_violation,
                  fmt::format("tuple to be {} was already modified by an operation triggered by the current command",
                              change_.event == Event::erase ? "deleted" : "updated"),
                  "Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows."},
                 "27000",
                 std::nullopt});
  }

  SqlResult<void> write(Event event, const std::vector<size_t>& places, const Values& row, std::span<const Value> found,
                        bool pages = false) {
    const bool is_late = change_.has_late_returning;
    OwnedRows returned;
    auto done = store(event, places, row, found, pages, is_late ? &returned : plan_.columns.empty() ? nullptr : &returned_);
    auto written = std::exchange(work_.triggers().statement().written, std::nullopt);
    if (done && !returned.empty()) done = compute_returning(returned.front());
    if (done && programs_.triggers && programs_.triggers->tests_each_row(event)) done = work_.triggers().test_conditions();
    if (!done || !written || written->event != event) return done;
    const auto fired = fire_bodies(Timing::after, *written);
    return fired ? SqlResult<void>{} : std::unexpected(fired.error());
  }

  SqlResult<void> store(Event event, const std::vector<size_t>& places, const Values& row, std::span<const Value> found,
                        bool pages, OwnedRows* returned) {
    const bool was_in_stage = stack_.is_in_stage();
    const auto plan = enter(change_.write(event, places));
    if (!plan) return std::unexpected(plan.error());
    const auto writing = stack_.writing();
    const auto identity = found.first(found.empty() ? 0 : change_.identity.size());
    SqlResult<void> done = pages ? page_in({found.begin(), found.end()}) : SqlResult<void>{};
    if (event == Event::update && is_stored() && !pages && !was_in_stage) {
      const SnapshotReads present{work_.tables(), nullptr};
      const Query& load = (*plan)->search()->load;
      bind(load, row, places, identity);
      done = stepper_.finish(load);
    }
    if (!done) return done;
    const SnapshotReads reads{work_.tables(), stack_.frame().snapshot};
    // Without a snapshot, SQLite may run a rule within this step, whose functions must see the present (SN1).
    const bool has_snapshot = staging_.snapshot != Staging::Snapshot::none;
    const Restore start{stack_.frame().start, has_snapshot ? stack_.frame().start : StatementStart{}};
    if (is_stored()) work_.stages().set_pass(Stages::Pass::real), work_.stages().begin_row(true);
    bind((*plan)->main, row, places, identity);
    stack_.frame().fired =
        work_.triggers().of(change_.relation, !is_stored()).get();  // a function may have replaced those of the plan
    done = stepper_.finish((*plan)->main, returned);
    stack_.frame().fired = nullptr;
    if (is_stored()) work_.stages().set_pass(Stages::Pass::paging);
    if (!done) return done;
    changed_ += sqlite3_changes64(work_.db());
    auto clash = txn_->buffer().take_clash();  // before a nested statement takes it for its own
    return clash ? errors_.checked(fail(Code::exists, "the key exists", {}, *std::move(clash))) : SqlResult<void>{};
  }

  const BoundPlan& bound_;
  const Plan& plan_;
  const ChangePrograms& programs_{*plan_.programs()};
  const Staging staging_ = plan_.staging() != nullptr ? *plan_.staging() : Staging{};
  const RowChange& change_;
  OwnedRows& returned_;
  std::shared_ptr<const Schema> schema_;  // that check_table() has seen
  WriteBuffer seen_;                      // the identities of changed rows, as a set that can spill
  int64_t changed_ = 0;
};

}  // namespace

SqlResult<int64_t> change_row_by_row(const TriggerContext& context, const BoundPlan& bound, const RowChange& change,
                                     OwnedRows& returned) {
  return RowByRow{context, bound, change, returned}.run();
}

}  // namespace ddb::sql
