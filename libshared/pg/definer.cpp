#include "pg/definer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "pg/parse/scan.hpp"
#include "pg/type/composite.hpp"
#include "sql/catalog/alter_table.hpp"
#include "sql/catalog/row_security.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

/// The column that a change of ALTER TABLE renames; empty: none.
std::string renamed_column(std::string_view sql) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  const size_t count = s.tokens.size();
  const bool renames = s.is(3, "RENAME") && s.is(count - 2, "TO") && (count == 7 || (count == 8 && s.is(4, "COLUMN")));
  return renames ? s.name(count - 3) : std::string{};
}

bool has_name(const std::string& expression, std::string_view name) {
  return std::ranges::any_of(scan(expression), [&](const Token& token) {
    return token.kind != sql::TokenKind::string &&
           sql::same_name(sql::unquote(expression.substr(token.offset, token.size)), name);
  });
}

bool stores_type(const sql::Schema& schema, uint32_t type) {
  const auto is_it = [&](uint32_t one) { return one == type || one == array_type_of(type).oid; };
  for (const auto& [id, table] : schema.tables)
    if (std::ranges::any_of(table.columns, [&](const sql::Column& one) { return is_it(declared_type(one.type).oid); }))
      return true;
  for (const auto& [id, view] : schema.views) {
    const auto outer = Composite::of(view);
    const auto has_it = [&](const Composite::Attribute& one) { return is_it(type_written(schema, one.type).oid); };
    if (outer && outer->type() != type && std::ranges::any_of(outer->attributes, has_it) && stores_type(schema, outer->type()))
      return true;
  }
  return false;
}

/// One statement may change the types of several columns.
std::vector<AlterCommand::Action> one_change_each(std::vector<AlterCommand::Action> actions) {
  for (const AlterCommand::Action& action : std::vector{actions}) {
    const sql::ParsedStatement s = sql::parse_statement(action.sql);
    if (!s.is(3, "ALTER")) continue;
    for (const sql::TokenSpan part : sql::split_row(s, {3, s.tokens.size()}))
      if (part.first > 3) actions.push_back({.sql = "ALTER TABLE t " + std::string{s.cut(part)}, .column = {}});
  }
  return actions;
}

}  // namespace

Backend::Tag Backend::Definer::run(const Definition& definition, bool alone) {
  const auto* const added = std::get_if<AddPartition>(&definition.steps.front());
  const auto schema = backend_.schema();
  const sql::Table* const attached = added != nullptr && added->attaches ? schema->find_table(added->name) : nullptr;
  if (attached != nullptr && backend_.surroundings_.schema()->tables.contains(attached->id))
    return attach_shared(definition, attached->name, alone);
  return backend_.in_transaction(alone, [&] { return run_steps(definition); });
}

Backend::Tag Backend::Definer::run_steps(const Definition& definition) {
  const auto schema = backend_.with_temporaries();
  const auto exists = [&](const std::string& name) {
    return schema->find_table(name) != nullptr || schema->find_view(name) != nullptr;
  };
  if (!definition.created.empty() && exists(definition.created)) {
    const std::string message = "relation \"" + definition.created + "\" already exists";
    if (!definition.if_not_exists) return refuse("42P07", message);
    return backend_.notice(Severity::notice, "42P07", message + ", skipping"), definition.tag;
  }
  if (definition.if_exists && !exists(definition.object))
    return backend_.notice(Severity::notice, "00000", "relation \"" + definition.object + "\" does not exist, skipping"),
           definition.tag;
  for (const Definition::Step& next : definition.steps)
    if (auto done = std::visit([&](const auto& one) { return step(definition.object, one); }, next); !done)
      return std::unexpected(done.error());
  return definition.tag;
}

SqlResult<void> Backend::Definer::step(const std::string&, const PlainStep& step) {
  Portal portal{.statement = Statement::of_command({}, step.command)};
  Rows rows{backend_, portal, 0};
  auto done = backend_.perform(*portal.statement, {}, rows, false);
  if (done) return {};
  done.error().position.reset();
  return std::unexpected(done.error());
}

SqlResult<void> Backend::Definer::step(const std::string& type, const ChangeAttribute& change) {
  const auto schema = backend_.schema();
  auto composite = schema->find_view(type) == nullptr ? std::nullopt : Composite::find(*schema, type);
  if (!composite) return refuse("42P01", "relation \"" + type + "\" does not exist");
  if (stores_type(*schema, composite->type()))
    return refuse("0A000", "cannot alter type \"" + type + "\" because a column uses it",
                  "create another type, and convert the column");
  const auto place = composite->place(change.name);
  const bool adds = change.kind == ChangeAttribute::Kind::add;
  if (place.has_value() == adds) {
    const std::string message =
        fmt::format("column \"{}\" of relation \"{}\" {}", change.name, type, adds ? "already exists" : "does not exist");
    if (!change.if_exists) return refuse(adds ? "42701" : "42703", message);
    return backend_.notice(Severity::notice, "00000", message + ", skipping"), SqlResult<void>{};
  }
  if (!change.type.empty()) {
    const uint32_t wanted = type_written(*schema, change.type).oid;
    if (wanted == oid::unknown) return refuse("42704", "type \"" + change.type + "\" does not exist");
    if (is_composite(wanted) || is_composite_array(wanted))  // it might contain this one
      return refuse("0A000", "ALTER TYPE is not supported with an attribute of a composite type", "create the type anew");
  }
  if (adds) composite->attributes.push_back({change.name, change.type});
  else if (change.kind == ChangeAttribute::Kind::retype) composite->attributes[*place].type = change.type;
  else composite->attributes.erase(composite->attributes.begin() + static_cast<ptrdiff_t>(*place));
  return execute({"DROP VIEW " + sql::quote_name(type), composite->create_text()});
}

SqlResult<void> Backend::Definer::may_alter(const AlterCommand& command) {
  const auto schema = backend_.schema();
  const sql::Table* const table = schema->find_table(command.table);
  if (table == nullptr) return {};
  const auto key = PartitionKey::of(*table).value_or(PartitionKey{});
  const auto policies = policies_of(*schema, command.table);
  for (const AlterCommand::Action& action : one_change_each(command.actions)) {
    const auto altered = sql::parse_alter_table(action.sql);
    const std::string changed = altered && altered->change == sql::AlterTable::Change::type ? altered->name : action.dropped;
    if (std::ranges::any_of(key.columns, [&](const std::string& one) { return sql::same_name(one, changed); }))
      return refuse("42P16", fmt::format("cannot {} column \"{}\" because it is part of the partition key of relation \"{}\"",
                                         action.dropped.empty() ? "alter" : "drop", changed, command.table));
    const std::string column = changed.empty() ? renamed_column(action.sql) : changed;
    for (const sql::Policy& policy : column.empty() ? std::vector<sql::Policy>{} : policies)
      if (has_name(policy.visible, column) || has_name(policy.check, column))
        return refuse(action.dropped.empty() ? "0A000" : "2BP01",
                      fmt::format("cannot change column \"{}\" because policy \"{}\" depends on it", column, policy.name),
                      "drop the policy first, and create it again afterwards");
  }
  return {};
}

SqlResult<void> Backend::Definer::execute(const std::vector<std::string>& statements) {
  return backend_.run_together(statements, false);
}

SqlResult<std::vector<codec::Value>> Backend::Definer::first_row(const std::string& query) {
  ReturnedRows found;
  auto done = backend_.execute_sql(*Statement::of_sql(query + " LIMIT 1"), {}, found);
  if (!done) return done.error().position.reset(), std::unexpected(done.error());
  return found.kept.rows.empty() ? std::vector<codec::Value>{} : std::move(found.kept.rows.front());
}

SqlResult<void> Backend::Definer::lock(const std::string& table) {
  return backend_.lock_for_alter({.table = table, .actions = {}}, false);
}

}  // namespace ddb::pg
