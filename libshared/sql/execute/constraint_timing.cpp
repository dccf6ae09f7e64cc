#include "sql/execute/constraint_timing.hpp"

#include <sqlite3.h>

#include "sql/parse/foreign_messages.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema_text/partition_tree.hpp"

namespace ddb::sql {

ConstraintTiming::ConstraintTiming(const ExecutionContext& context) : ExecutionContext{context} {
  work_.add_function(check_waiver_function, 1, this, [](sqlite3_context* call, int, sqlite3_value** values) {
    auto& self = Workspace::owner_of<ConstraintTiming>(call);
    const auto table = static_cast<uint64_t>(sqlite3_value_int64(values[0]));
    sqlite3_result_int(call, self.settings_.ignores_checks && self.privileges_.known_rights().owns(table) ? 1 : 0);
  });
  // A change with a locking clause may read on after a lookup, so its own mode comes back.
  work_.foreign_keys().refer_by([this, own = std::optional<env::LockMode>{}](ForeignKeyChecks::Lookup lookup) mutable {
    const bool by_key = lookup == ForeignKeyChecks::Lookup::by_row_key;
    if (txn_) txn_->reader().refer(by_key);
    const bool by_index = lookup == ForeignKeyChecks::Lookup::by_index;  // as FOR KEY SHARE, which leaves the entries unlocked
    if (!own) own = work_.tables().row_locks();
    work_.tables().lock_rows(by_index ? env::LockMode::key_share : by_key ? env::LockMode::none : *own);
    if (!by_index && !by_key) own.reset();
    work_.tables().lock_several(by_index || stack_.statement().locks_found_rows);
  });
  work_.foreign_keys().postpone_by([this](uint64_t child, bool begins) { return txn_.postpones_check(child, begins); });
}

void ConstraintTiming::set_modes(const Modes& modes) {
  all_immediate_ = modes.all_immediate;
  work_.foreign_keys().defer(modes.defers_foreign_keys);
  work_.temporary_keys().defer(modes.defers_foreign_keys);
  work_.foreign_keys().set_immediate(modes.immediate_keys);
  work_.deferred_unique().say(modes.unique);
}

void ConstraintTiming::defer_all(bool defer) {
  all_immediate_ = !defer;
  work_.foreign_keys().defer(defer);
  work_.temporary_keys().defer(defer);
  work_.foreign_keys().set_immediate({});
  work_.deferred_unique().defer_all(defer);
}

void ConstraintTiming::defer(std::string_view constraint, bool defer) {
  if (work_.deferred_unique().defer(constraint, defer)) return;
  std::set<std::string> immediate = work_.foreign_keys().immediate();
  if (defer) immediate.erase(to_lower(constraint));
  else immediate.insert(to_lower(constraint));
  work_.foreign_keys().set_immediate(std::move(immediate));
  if (!defer) return;
  all_immediate_ = false;
  work_.foreign_keys().defer(true);
  work_.temporary_keys().defer(true);
}

SqlResult<void> ConstraintTiming::check_immediate() {
  if (!all_immediate_ && !work_.deferred_unique().has_immediate()) return {};
  const auto checked = txn_.validating([&] {
    auto keys = all_immediate_ ? work_.foreign_keys().check_deferred() : Result<void>{};
    if (keys && all_immediate_) keys = work_.temporary_keys().check_deferred();
    return keys ? work_.deferred_unique().check_immediate() : keys;
  });
  return checked ? SqlResult<void>{} : errors_.of_check(checked.error());
}

SqlResult<void> ConstraintTiming::check_named() {
  const auto checked = txn_.validating([&] { return work_.foreign_keys().check_immediate(); });
  return checked ? check_immediate() : errors_.of_check(checked.error());
}

Result<void> ConstraintTiming::check_deferred() {
  return txn_.validating([&] {
    auto checked = work_.foreign_keys().check_deferred(0, parent_finder(nullptr));
    if (checked && work_.temporary().used()) checked = work_.temporary_keys().check_deferred();
    return checked ? work_.deferred_unique().check() : checked;
  });
}

Result<void> ConstraintTiming::check_postponed() {
  if (!work_.foreign_keys().has_postponed()) return {};
  if (!stack_.is_running()) txn_->next_statement(false);
  const auto checked = txn_.validating([&] { return work_.foreign_keys().check_postponed(); });
  return checked ? checked : std::unexpected(work_.tables().take_error().value_or(checked.error()));
}

Result<void> ConstraintTiming::check_new_keys(const WriteBuffer::Mark& mark) {
  const auto check = [this](std::vector<Bytes> keys) { return txn_->check_absent(unknown_keys(std::move(keys)), true); };
  WriteBuffer& buffer = txn_->buffer();
  if (auto spilled = buffer.has_spilled() ? buffer.check_spilled(mark, false, check) : Result<void>{}; !spilled) return spilled;
  std::vector<Bytes> unchecked = buffer.unchecked_since(mark);
  return unchecked.empty() ? Result<void>{} : check(std::move(unchecked));
}

/// Leaves out the keys that the statement has looked up already, and those with a generated rowid.
std::vector<Bytes> ConstraintTiming::unknown_keys(std::vector<Bytes> unchecked) {
  std::vector<Bytes> keys;
  for (Bytes& key : unchecked) {
    if (work_.stages().known_absent(key)) txn_->buffer().set_checked(key);
    else if (!work_.stages().drawn(key)) keys.push_back(std::move(key));
  }
  return keys;
}

ForeignKeyChecks::FindParents ConstraintTiming::parent_finder(const WriteBuffer::Mark* mark) {
  return [this, mark](std::vector<Bytes> rows, std::vector<Bytes> entries) -> Result<bool> {
    if (!work_.uses(Mechanism::batch_checks)) return false;
    const bool checks_new_keys = mark != nullptr && !work_.stages().has_freed();
    auto inserted = checks_new_keys ? unknown_keys(txn_->buffer().unchecked_since(*mark)) : std::vector<Bytes>{};
    return txn_->check_together(std::move(rows), std::move(entries), std::move(inserted));
  };
}

SqlResult<void> ConstraintTiming::begin_triggers(const Plan& plan) {
  work_.triggers().begin_part(stack_.is_nested());
  const ChangePrograms* const programs = plan.programs();
  if (programs == nullptr || !programs->triggers) return {};
  // The partition that the statement names says nothing of another table, which a foreign key changes.
  uint64_t partition = stack_.statement().partition;
  const auto& schema = work_.schema();
  if (schema->views.contains(partition) &&
      !same_name(root_of(*schema, schema->views.at(partition).name), programs->triggers->relation))
    partition = 0;
  const auto begin = [&](Event event) {
    return work_.triggers().begin(
        {.triggers = programs->triggers, .event = event, .assigned = programs->assigned, .partition = partition});
  };
  if (plan.kind != StatementKind::insert) return begin(plan.kind == StatementKind::update ? Event::update : Event::erase);
  auto begun = begin(Event::insert);
  const bool upserts = programs->assigned != nullptr;
  return begun && upserts ? begin(Event::update) : begun;
}

bool ConstraintTiming::defers(bool initially_deferred) const {
  return !all_immediate_ && (initially_deferred || work_.foreign_keys().defers());
}

SqlResult<void> ConstraintTiming::end_triggers() {
  ProgramTriggers& triggers = work_.triggers();
  if (triggers.statement().begun.empty() && triggers.statement().parts == nullptr) return {};
  return triggers.end_statement([this](bool initially_deferred) { return defers(initially_deferred); });
}

SqlResult<void> ConstraintTiming::fire_deferred_triggers(bool all) {
  return work_.triggers().run_deferred([&](bool initially_deferred) { return !all && defers(initially_deferred); });
}

}  // namespace ddb::sql
