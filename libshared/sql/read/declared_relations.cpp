#include "sql/read/declared_relations.hpp"

#include <sqlite3.h>

#include <utility>

#include "base/assert.hpp"
#include "sql/parse/possible_names.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/read/text_table.hpp"
#include "sql/read/view_definition.hpp"
#include "sql/read/virtual_table.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/function_library.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/expression_text.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/write/routines.hpp"

namespace ddb::sql {

namespace {

std::string unindexed_name(const Table& table) { return table.name + std::string{internal::unindexed_suffix}; }

/// Also by the name of its stage, or of its read table without indexes.
const Table* table_behind(std::string_view name, const Schema& schema) {
  if (const Table* const table = schema.find_table(name)) return table;
  for (const std::string_view suffix : {internal::unindexed_suffix, internal::stage_suffix})
    if (name.ends_with(suffix)) return schema.find_table(name.substr(0, name.size() - suffix.size()));
  return nullptr;
}

/// SQLite derives the names, affinities and collations of a view's columns at its first use, and from then on matches them with the
/// query by position. It never learns that a read table has changed. It forgets them, for all views of a database, when it compiles a
/// DROP VIEW there, so that statement need not run.
Result<void> forget_view_columns(sqlite3* db, const std::string& database) {
  const auto any_view = Query::prepare(db, "SELECT name FROM " + database + ".sqlite_schema WHERE type = 'view'");
  if (!any_view) return std::unexpected(any_view.error());
  const auto found = any_view->next();
  if (!found) return std::unexpected(found.error());
  if (!*found) return {};
  const auto drop = Query::prepare(db, "DROP VIEW " + database + "." + quote_name(any_view->text(0)));
  return drop ? Result<void>{} : std::unexpected(drop.error());
}

}  // namespace

DeclaredRelations::DeclaredRelations(ReadContext& context)
    : context_{context},
      hook_{context.db, [this](std::string_view sql, const ParsedStatement* parsed) { return before_prepare(sql, parsed); }} {}

Result<void> DeclaredRelations::before_prepare(std::string_view sql, const ParsedStatement* parsed) {
  if (!has_schema_) return {};
  if (!sql.empty()) declare_named(sql, parsed);
  return sqlite3_get_autocommit(context_.db) != 0 ? create_missing() : Result<void>{};
}

void DeclaredRelations::declare_named(std::string_view sql, const ParsedStatement* parsed) {
  if (views_.size() >= context_.schema->objects().size() && tables_.size() >= context_.schema->tables.size()) return;
  const auto visit = [this](std::string_view name) { is_routine_call(name) ? want_all_views() : declare(name); };
  parsed != nullptr ? for_each_object_name(*parsed, visit) : for_each_name(sql, visit);
}

void DeclaredRelations::declare(std::string_view name) {
  const Schema& schema = *context_.schema;
  if (const SchemaObject* const view = schema.find_object(name)) want(*view);
  const Table* const table = table_behind(name, schema);
  if (table == nullptr || tables_.contains(table->id)) return;
  tables_.share(schema.tables, table->id);
  if (!table->indexes.empty()) register_read_table(context_, unindexed_name(*table), tables_.shared(table->id), false);
  if (!table->text) return register_read_table(context_, table->name, tables_.shared(table->id), true);
  DDB_ASSERT(register_text_table(context_, *table).has_value());
  declare(table->text->content_table);  // its cursor prepares a query of that
}

void DeclaredRelations::want(const View& view) {
  if (!views_.contains(view.name) && !provided_.contains(view.name)) missing_.insert(view.id);
}

void DeclaredRelations::want_all_views() {
  if (std::exchange(wants_all_views_, true)) return;
  for (const auto& [id, view] : context_.schema->objects())
    if (!is_routine(view)) want(view);
}

Result<void> DeclaredRelations::create_all_views() {
  if (!has_schema_ || (wants_all_views_ && sqlite3_get_autocommit(context_.db) == 0)) return {};
  want_all_views();
  return hook_.bypass([this] { return create_missing(); });
}

Result<void> DeclaredRelations::create_missing() {
  while (!missing_.empty()) {
    const SchemaObject& view = context_.schema->objects().at(*missing_.begin());
    if (auto created = create(view); !created) return created;
    missing_.erase(view.id);
  }
  return {};
}

Result<void> DeclaredRelations::create(const View& view) {
  if (provide_ && module_table(view)) {
    provide_(context_.db, view.name);
    provided_[view.name] = view.sql;
    return {};
  }
  std::string text = text_of(view);
  auto done = run_with_library(context_.db, text);
  if (!done && sqlite3_errcode(context_.db) == SQLITE_ERROR)
    done = run_with_library(context_.db, placeholder_for(view, done.error()));
  if (done) declare_named(views_[view.name] = std::move(text));
  return done;
}

Result<void> DeclaredRelations::follow_schema(bool has_temporary) {
  has_schema_ = true;
  missing_.clear();
  return hook_.bypass([&]() -> Result<void> {
    // SQLite may prepare a statement again without the hook, so all names stay declared.
    std::vector<std::string> names;
    for (const auto& [id, table] : tables_) {
      names.push_back(table.name);
      if (table.text) names.push_back(table.text->content_table);
    }
    for (const auto& [name, text] : views_) names.push_back(name);
    remove_tables(*context_.schema);
    if (auto removed = remove_views(); !removed) return removed;
    auto forgotten = views_.empty() ? Result<void>{} : forget_view_columns(context_.db, "main");
    if (forgotten && has_temporary) forgotten = forget_view_columns(context_.db, "temp");
    if (!forgotten) return forgotten;
    if (std::exchange(wants_all_views_, false) || has_temporary || provide_) want_all_views();
    for (const std::string& name : names) declare(name);
    for (const auto& [name, text] : views_) declare_named(text);
    add_beyond();
    auto declared = has_temporary ? declare_for_temporary() : Result<void>{};
    return declared ? create_missing() : declared;
  });
}

Result<void> DeclaredRelations::declare_for_temporary() {
  const auto texts = Query::prepare(context_.db, "SELECT sql FROM temp.sqlite_schema");
  if (!texts) return std::unexpected(texts.error());
  auto more = texts->next();
  for (; more.value_or(false); more = texts->next()) declare_named(texts->text(0));
  return more ? Result<void>{} : std::unexpected(more.error());
}

void DeclaredRelations::add_beyond() {
  const auto& beyond = context_.schema->beyond;
  if (beyond == nullptr) return;
  for (const auto& [id, table] : beyond->tables) {
    beyond_.push_back(std::string{internal::beyond_table} + std::to_string(id));
    register_read_table(context_, beyond_.back(), beyond->tables.shared(id), true);
  }
}

void DeclaredRelations::remove_module(const std::string& name) const {
  sqlite3_create_module_v2(context_.db, name.c_str(), nullptr, nullptr, nullptr);
}

/// Except those that are the same in `schema`.
void DeclaredRelations::remove_tables(const Schema& schema) {
  for (const std::string& name : std::exchange(beyond_, {})) remove_module(name);
  tables_.erase_if([&](const auto& entry) {
    const auto& [id, table] = entry;
    if (schema.tables.contains(id) && shared_or_equal(schema.tables.at(id), table)) return false;
    remove_module(table.name);
    remove_module(unindexed_name(table));
    return true;
  });
}

/// Those that have changed or are gone.
Result<void> DeclaredRelations::remove_views() {
  const Schema& schema = *context_.schema;
  std::erase_if(provided_, [&](const auto& entry) {
    const SchemaObject* const view = schema.find_object(entry.first);
    if (view != nullptr && view->sql == entry.second) return false;
    remove_module(entry.first);
    return true;
  });
  for (auto at = views_.begin(); at != views_.end();) {
    if (const SchemaObject* const view = schema.find_object(at->first); view != nullptr && text_of(*view) == at->second) {
      ++at;
      continue;
    }
    if (auto done = run_with_library(context_.db, "DROP VIEW IF EXISTS main." + quote_name(at->first)); !done) return done;
    at = views_.erase(at);
  }
  return {};
}

void DeclaredRelations::forget_views() {
  has_schema_ = false;
  views_.clear();
}

void DeclaredRelations::forget_tables() {
  has_schema_ = wants_all_views_ = false;
  remove_tables(Schema{});
}

std::string DeclaredRelations::text_of(const View& view) const {
  return std::string{view_definition(view, *context_.schema, context_.db)->text};
}

}  // namespace ddb::sql
