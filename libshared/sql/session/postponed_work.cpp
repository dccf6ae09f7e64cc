#include "sql/session/postponed_work.hpp"

#include <algorithm>

#include "sql/change/add_primary_key.hpp"
#include "sql/parse/group_request.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/definition_text.hpp"
#include "sql/schema_text/stored_names.hpp"

namespace ddb::sql {

namespace {

/// What has become of a table; nullptr: it was dropped. A rebuilt table has a new id and its old name.
const Table* table_after(const Table& was, const Schema& now) {
  const auto same = now.tables.find(was.id);
  return same != now.tables.end() ? &same->second : now.find_table(was.name);
}

/// The same of a column; `is` is the table_after().
const Column* column_after(const Table& was, const Table& is, std::string_view name) {
  const Column* const column = was.find_column(name);
  return column != nullptr && is.id == was.id ? is.column(column->id) : is.find_column(name);
}

bool keeps_all_names(const Table& was, const Table& is) {
  return is.name == was.name && std::ranges::all_of(was.columns, [&](const Column& column) {
           const Column* const same = column_after(was, is, column.name);
           return same != nullptr && same->name == column.name;
         });
}

/// The name of the primary or foreign key that a postponed statement adds; empty: it adds none.
std::string name_of_added_key(const PostponedWork& work) {
  if (!parse_add_primary_key(work.ddl)) {
    const auto wanted = parse_alter_table(work.ddl);
    return wanted && wanted->change == AlterTable::Change::add_foreign_key ? wanted->name : "";
  }
  const ParsedStatement s = parse_statement(work.ddl);
  return s.is(s.head.name.last + 1, "CONSTRAINT") ? s.name(s.head.name.last + 2) : work.table + "_pkey";
}

bool is_called(const Table& table, const std::string& stored, std::string_view name) {
  return same_name(stored, name) || same_name(name_within(table, stored), name);
}

/// Calls `rename` with the place and the present name of each of these columns. False: one has been dropped.
bool rename_listed_columns(const std::vector<std::string>& names, const Table& was, const Table& is, const auto& rename) {
  for (size_t place = 0; place < names.size(); ++place) {
    if (was.find_column(names[place]) == nullptr) continue;
    const Column* const column = column_after(was, is, names[place]);
    if (column == nullptr) return false;
    rename(place, column->name);
  }
  return true;
}

/// The primary or foreign key of an ALTER TABLE ... ADD; nullptr: SQLite will refuse the statement.
const TableDescriptor::Constraint* added_key_of(const TableText& alter) {
  const TableDescriptor& added = alter.declared();
  const size_t first = alter.statement().head.added.first;
  if (!added.keys.empty() && added.keys.front().tokens.first == first) return &added.keys.front();
  return !added.foreign_keys.empty() && added.foreign_keys.front().tokens.first == first ? &added.foreign_keys.front() : nullptr;
}

/// An ALTER TABLE in the names that the table `was` has now, as the altered table or as a parent; empty: it is cancelled.
std::string in_present_names(const PostponedWork& work, const Table& was, const Table* is) {
  const bool is_own = same_name(work.table, was.name);
  if (is_own && is == nullptr) return "";
  if (name_of_added_key(work).empty()) return work.ddl;
  TableText alter{work.ddl};
  if (is_own) alter.rename(is->name);
  if (const TableDescriptor::Constraint* const key = added_key_of(alter); is_own && key != nullptr) {
    const auto rename = [&](size_t place, std::string_view name) { alter.rename_column(*key, place, name); };
    if (!rename_listed_columns(key->columns, was, *is, rename)) return "";
  }
  for (const TableDescriptor::ForeignKey& key : alter.declared().foreign_keys) {
    if (!same_name(key.parent, was.name)) continue;
    const auto rename = [&](size_t place, std::string_view name) { alter.rename_parent_column(key, place, name); };
    if (is == nullptr || !rename_listed_columns(key.parent_columns, was, *is, rename)) return "";
    alter.rename_parent(key, is->name);
  }
  return alter.print();
}

/// An ADD PRIMARY KEY after an ALTER COLUMN ... TYPE.
std::string with_order_of_type(const std::string& ddl, const AlterTable& retyping) {
  TableText alter{ddl};
  alter.set_key_order(retyping.name, key_order_of_type(retyping.text));
  return alter.print();
}

}  // namespace

std::string with_constraint_name(const std::string& ddl, std::string_view name) {
  TableText alter{ddl};
  if (const TableDescriptor::Constraint* const key = added_key_of(alter)) alter.rename_constraint(*key, name);
  return alter.print();
}

/// A table that the block has dropped and created again moves in the place of the former, as it would stay in its group (GR7).
Result<std::string> PostponedWork::statement_for(const Schema& now) const {
  if (!schema) return now.find_table(table) != nullptr ? ddl : "";
  auto request = parse_group_request(parse_statement(ddl).head.pragma);
  if (!request) return std::unexpected(request.error());
  for (GroupRequest::Member& member : std::exchange(request->members, {})) {
    const Table* const was = schema->find_table(member.table);
    const Table* const is = was != nullptr ? table_after(*was, now) : nullptr;
    if (is == nullptr) continue;
    const Column* const tenant = member.tenant.empty() ? nullptr : column_after(*was, *is, member.tenant);
    if (tenant == nullptr && !member.tenant.empty()) return std::unexpected(no_such_column(member.tenant));
    request->members.push_back({is->name, tenant != nullptr ? tenant->name : ""});
  }
  return request->members.empty() ? "" : request->text();
}

std::string PostponedList::free_key_name(const std::string& wanted, const Table& table, const Schema& schema) const {
  // A definition that waits may drop the stored ones.
  const auto stored =
      redefines(table.name) ? std::vector<NamedConstraint>{} : named_constraints(table, foreign_keys(schema, table));
  const auto is_taken = [&](const std::string& name) {
    return !statement_of_key(table, name).empty() ||
           std::ranges::any_of(stored, [&](const NamedConstraint& one) { return same_name(one.name, name); });
  };
  std::string name = wanted;
  for (int number = 1; is_taken(name); ++number) name = wanted + std::to_string(number);
  return name;
}

Result<void> PostponedList::add_statement(const ParsedStatement& s, const Table& table, const Schema& schema) {
  std::string ddl{s.cut({0, s.tokens.size()})};
  if (s.head.kind == StatementKind::alter)  // a temporary table may take the name
    ddl = "ALTER TABLE main." + quote_name(table.name) + " " + std::string{s.cut({s.head.name.last, s.tokens.size()})};
  // The usual name of a foreign key is that of today's table and columns.
  if (const auto wanted = parse_alter_table(ddl); wanted && wanted->change == AlterTable::Change::add_foreign_key) {
    const std::string name = free_key_name(wanted->name, table, schema);
    if (s.is(s.head.name.last + 1, "CONSTRAINT") && name != wanted->name)
      return fail(SqlState::duplicate_object, "such a constraint already exists: " + wanted->name);
    ddl = with_constraint_name(ddl, name);
  }
  add({.ddl = std::move(ddl), .table = table.name});
  return {};
}

void PostponedList::clear() {
  all_.clear();
  replaced_.clear();
  savepoints_.clear();
}

bool PostponedList::concerns(std::string_view table) const {
  return std::ranges::any_of(all_, [&](const PostponedWork& work) { return !work.ddl.empty() && same_name(work.table, table); });
}

bool PostponedList::adds_key_to(std::string_view table) const {
  return std::ranges::any_of(
      all_, [&](const PostponedWork& work) { return same_name(work.table, table) && parse_add_primary_key(work.ddl); });
}

bool PostponedList::adds_key_with(std::string_view table, std::string_view column) const {
  return std::ranges::any_of(all_, [&](const PostponedWork& work) {
    const auto key = same_name(work.table, table) ? parse_add_primary_key(work.ddl) : std::nullopt;
    return key && std::ranges::any_of(key->columns, [&](const std::string& one) { return same_name(one, column); });
  });
}

std::string PostponedList::statement_of_key(const Table& table, std::string_view name) const {
  for (const PostponedWork& work : all_)
    if (same_name(work.table, table.name) && is_called(table, name_of_added_key(work), name)) return work.ddl;
  return {};
}

bool PostponedList::redefines(std::string_view table) const {
  return std::ranges::any_of(all_, [&](const PostponedWork& work) {
    const auto wanted = same_name(work.table, table) ? parse_alter_table(work.ddl) : std::nullopt;
    return wanted && wanted->change == AlterTable::Change::definition;
  });
}

void PostponedList::follow(const Table& was, const Schema& now) {
  if (all_.empty()) return;
  const Table* const is = table_after(was, now);
  if (is != nullptr && keeps_all_names(was, *is)) return;
  for (size_t i = 0; i < all_.size(); ++i) {
    const PostponedWork& work = all_[i];
    if (work.ddl.empty() || work.schema) continue;
    const std::string ddl = in_present_names(work, was, is);
    if (ddl.empty()) replace(i, {});
    else if (ddl != work.ddl) replace(i, {.ddl = ddl, .table = same_name(work.table, was.name) ? is->name : work.table});
  }
}

void PostponedList::follow_types(const ParsedStatement& alter, std::string_view table) {
  if (!concerns(table)) return;
  const TokenSpan changes{alter.head.name.last, alter.all().last};
  for (const TokenSpan part : split_row(alter, changes)) {
    const auto wanted = parse_alter_table("ALTER TABLE t " + std::string{alter.cut(part)});
    if (!wanted || wanted->change != AlterTable::Change::type) continue;
    for (size_t i = 0; i < all_.size(); ++i)
      if (same_name(all_[i].table, table) && parse_add_primary_key(all_[i].ddl))
        replace(i, {.ddl = with_order_of_type(all_[i].ddl, *wanted), .table = all_[i].table});
  }
}

bool PostponedList::change_key(const AlterTable& wanted, const Schema& schema) {
  const bool drops = wanted.change == AlterTable::Change::drop_constraint;
  if (!drops && wanted.change != AlterTable::Change::rename_constraint) return false;
  const Table* const table = schema.find_table(wanted.table);
  // PostgreSQL's clients name a constraint that they do not find as an index in the table's schema.
  const auto is_wanted = [&](const std::string& name) {
    return same_name(name, wanted.name) || same_name(stored_name_of(schema, {table->identity.schema, name}), wanted.name);
  };
  for (size_t i = 0; table != nullptr && i < all_.size(); ++i) {
    const PostponedWork& work = all_[i];
    if (!same_name(work.table, wanted.table) || !is_wanted(name_of_added_key(work))) continue;
    replace(i, drops ? PostponedWork{} : PostponedWork{.ddl = with_constraint_name(work.ddl, wanted.text), .table = work.table});
    return true;
  }
  return false;
}

void PostponedList::follow_constraint(const AlterTable& renaming, const Schema& schema) {
  const Table* const table = schema.find_table(renaming.table);
  for (size_t i = 0; table != nullptr && i < all_.size(); ++i) {
    std::optional<AddedConstraint> one = all_[i].constraint;
    if (!one || one->table != table->id || one->added.is_index() || !same_name(one->added.name, renaming.name)) continue;
    one->added.name = renaming.text;
    replace(i, {.constraint = std::move(one)});
  }
}

void PostponedList::change_savepoints(StatementKind kind, std::string_view name) {
  if (all_.empty()) return;
  if (kind == StatementKind::savepoint) return savepoints_.set(name, {all_.size(), replaced_.size()});
  const Sizes* const then = savepoints_.roll_back_to(name);
  if (kind == StatementKind::release) return then != nullptr ? savepoints_.release(name) : savepoints_.clear();
  if (then == nullptr) return clear();
  for (; replaced_.size() > then->replaced; replaced_.pop_back())
    all_[replaced_.back().first] = std::move(replaced_.back().second);
  all_.resize(then->all);
}

void PostponedList::replace(size_t place, PostponedWork work) {
  replaced_.emplace_back(place, std::exchange(all_[place], std::move(work)));
}

}  // namespace ddb::sql
