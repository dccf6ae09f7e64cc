#include "sql/session/record_runner.hpp"

#include <fmt/format.h>

#include <string>

#include "sql/access/scopes.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::sql {

// The audit log calls a record what SQLite's clients see: a view or a trigger.

SqlResult<void> RecordRunner::define(const SchemaObject& object) {
  auto done = check(object);
  if (done) done = store(Restatement::of(object));
  audit("CREATE VIEW", object.name, done);
  return done;
}

SqlResult<void> RecordRunner::define(const Policy& policy) {
  auto done = check_may_change(policy.table);
  if (done) done = store(Restatement::of(policy));
  audit("CREATE TRIGGER", policy.trigger, done);
  return done;
}

SqlResult<void> RecordRunner::restate(std::span<const Restatement> restatements) {
  if (auto begun = begin_change(WriteTurn::Need::rows); !begun) return begun;
  if (auto done = editor_.restate(restatements); !done) return done;
  for (const Restatement& one : restatements) {
    if (const auto* const object = std::get_if<SchemaObject>(&one.record)) {
      audit("ALTER VIEW", object->name, {});
    } else if (const auto* const policy = std::get_if<Policy>(&one.record)) {
      audit("ALTER TRIGGER", policy->trigger, {});
    } else if (const auto* const trigger = std::get_if<Trigger>(&one.record)) {
      audit("ALTER TRIGGER", trigger->name, {});
    } else {
      const ParsedStatement s = parse_statement(one.sql);
      audit("ALTER" + s.head.tag.substr(s.head.tag.find(' ')), s.head.object.back(), {});
    }
  }
  return {};
}

SqlResult<void> RecordRunner::check(const SchemaObject& object) {
  if (auto may = object.id != 0 ? check_may_change(object.id) : SqlResult<void>{}; !may) return may;
  const auto rights = privileges_.rights();
  if (!rights) return std::unexpected(to_sql_error(rights.error()));
  const auto schema = txn_.present_schema();
  if (!(*rights)->everything())
    if (auto may = check_scope(**rights, *schema, object.name, Right::create); !may) return may;
  if (!object.name.contains('$') || !internal_name(parse_statement(object.sql), *schema)) return {};
  return refuse(fmt::format("the name {} is reserved", quote_name(object.name)), Code::refused);
}

SqlResult<void> RecordRunner::check_may_change(uint64_t id) {
  const auto rights = privileges_.rights();
  if (!rights) return std::unexpected(to_sql_error(rights.error()));
  if ((*rights)->everything()) return {};
  const auto schema = txn_.present_schema();
  if (auto may = check_scope(**rights, *schema, schema->relation_name(id), Right::usage); !may) return may;
  if ((*rights)->owns(id)) return {};
  return permission_error({Code::refused, "must be owner of " + describe_object(*schema, id), {}, {}});
}

SqlResult<void> RecordRunner::begin_change(WriteTurn::Need need) {
  if (!block_.is_open()) return refuse("records and restatements need a transaction", Code::refused);
  auto ready = block_.check_writable();
  if (ready && stack_.is_running()) ready = stack_.begin_nested_definition();
  if (ready) ready = with_sqlstate(turns_.take(need));
  if (ready) ready = block_.begin_statement();
  if (ready) block_.log().give_up();
  return ready;
}

/// A transaction may create thousands of functions, and must not keep a copy of the schema for each.
SqlResult<void> RecordRunner::store(const Restatement& record) {
  const bool had_turn = turns_.is_taken();
  auto done = begin_change(WriteTurn::Need::statement);
  if (done) editor_.forget_marks();
  if (done) done = editor_.restate({&record, 1});
  turns_.pause(had_turn || done);  // as after any statement, so that an idle client lends the turn
  return done;
}

void RecordRunner::audit(std::string_view tag, std::string_view name, const SqlResult<void>& done) const {
  if (settings_.options.audit) settings_.options.audit(tag, name, done ? nullptr : &done.error().error);
}

}  // namespace ddb::sql
