#include "backup/exactness.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "backup/prerequisites.hpp"
#include "backup/rights.hpp"
#include "sql/access/listing.hpp"
#include "sql/access/scopes.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/session.hpp"

namespace ddb::backup {

namespace {

std::unexpected<Error> inexact(const std::string& why, const std::string& remedy) {
  return fail(Code::refused, "the restore would not be exact: " + why, remedy + ", or leave --exact out");
}

Result<sql::Access> saved_roles_of(const Selected& selected) {
  MetadataView definitions{selected.definitions};
  const auto access = sql::load_access(definitions);
  if (!access) return std::unexpected(access.error());
  return *access ? **access : sql::Access{};
}

std::vector<uint64_t> ids_in(const sql::Schema& schema) {
  std::vector<uint64_t> ids;
  for (const auto& [id, table] : schema.tables) ids.push_back(id);
  for (const auto& [id, object] : schema.objects()) ids.push_back(id);
  return ids;
}

/// A table that was renamed to make room keeps the names of its keys. Returns a key's name that would be there twice; empty: none.
std::string taken_key_name(const sql::Schema& returning, const sql::Schema& present) {
  std::set<std::pair<std::string, std::string>> taken;
  for (const auto& [id, table] : present.tables)
    for (const auto& key : descriptor_of(table).keys) taken.emplace(table.identity.schema, key.name);
  for (const auto& [id, table] : returning.tables) {
    for (const auto& key : descriptor_of(table).keys) {
      std::string name = table.identity.name + (key.primary ? "_pkey" : fmt::format("_{}_key", fmt::join(key.columns, "_")));
      if (key.name.empty() && taken.contains({table.identity.schema, name})) return name;
    }
  }
  return {};
}

/// Collects the parents in the rows of PRAGMA foreign_key_check.
class MissedParents final : public sql::RowSink {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> values) override {
    names.insert(sql::to_lower(std::get<std::string_view>(values[2])));
    return {};
  }

  std::set<std::string> names;
};

}  // namespace

Result<void> Exactness::check_roles(const sql::Schema& restored) const {
  const auto saved = saved_roles_of(selected_);
  if (!saved) return std::unexpected(saved.error());
  Prerequisites needed;
  if (restored.access) needed.add_roles_of(*saved, *restored.access);
  for (const auto& [id, policy] : restored.policies) needed.add_roles_of(*saved, policy);
  const auto change = needed.first_change(roles_, is_same_cluster_);
  return change ? inexact(*change, "provide the role under its former name") : Result<void>{};
}

/// A named object that has kept its id is the saved one with its later changes. Any other would stay in the place of the saved one.
Result<void> Exactness::check_namesakes(const sql::Schema& present, bool has_same_ids) const {
  const auto saved_roles = saved_roles_of(selected_);
  if (!saved_roles) return std::unexpected(saved_roles.error());
  const sql::Schema& saved = selected_.whole;
  for (const uint64_t id : ids_in(selected_.databases.front().schema)) {
    const bool is_sequence = saved.tables.contains(id) && sql::Sequence::of(saved.tables.at(id));
    if (selected_.needed.contains(id) && !is_sequence) continue;
    const uint64_t namesake = present.relation_id(std::string{sql::stored_name_of_object(saved, id)});
    if (namesake == 0 || (has_same_ids && namesake == id)) continue;
    if (statements_of(saved, *saved_roles, id) != statements_of(present, roles_, namesake))
      return inexact(sql::describe_object(present, namesake) + " exists, with another definition or other rights",
                     "rename or drop it and run this command again");
  }
  return {};
}

Result<void> Exactness::check_prerequisites(const sql::Schema& returning, const sql::Schema& present, bool has_same_ids) const {
  const sql::Schema &saved = selected_.whole, &chosen = selected_.databases.front().schema;
  Prerequisites needed;
  for (const auto& [id, object] : chosen.objects()) needed.add(saved, object.name, {});
  std::string expressions, queries;
  for (const auto& [id, table] : returning.tables) {
    needed.add(saved, table.name, {});
    for (const auto& key : descriptor_of(table).foreign_keys) needed.add(saved, key.parent, key.sql);
    if (table.text) needed.add(saved, table.text->content_table, table.sql);
    expressions += table.sql + "\n";
    for (const sql::Index& index : table.indexes) expressions += index.sql + "\n";
  }
  for (const auto& [id, view] : returning.views) queries += view.sql + "\n";
  needed.add_called_by(saved, expressions + queries);
  for (const auto& [id, trigger] : returning.triggers) queries += trigger.sql + "\n";
  for (const auto& [id, policy] : returning.policies)
    queries += fmt::format("{}\n{}\n{}\n", sql::quote_name(saved.relation_name(policy.table)), policy.visible, policy.check);
  needed.add_named_by(saved, queries);
  const auto returns = [&](const std::string& name) { return chosen.relation_id(name) != 0; };
  const auto change = needed.first_change(present, has_same_ids, returns);
  return change ? inexact(*change, "undo that change first") : Result<void>{};
}

Result<void> Exactness::check_names(const sql::Schema& present, uint64_t number) const {
  for (const auto& [id, table] : selected_.databases.front().schema.tables) {
    const std::string_view name = has_same_ids(number) ? sql::stored_name_of_object(present, id) : "";
    if (!name.empty() && name != table.name && !sql::Sequence::of(table))
      return fail(Code::refused, fmt::format("the restore would not be exact: table {} is called {} now", table.name, name),
                  "give it its former name for the restore");
  }
  return {};
}

/// Saved rows go into the columns of the same names, and have labels as texts. So a table may only have gained these since.
Result<void> Exactness::check_kept(const FittedObjects& fitted, const sql::Schema& present, bool has_same_ids) const {
  const sql::Schema& saved = selected_.whole;
  for (const TablePair& tables : fitted.kept)
    if (auto same = has_same_ids ? check_column_names(tables) : Result<void>{}; !same) return same;
  for (const auto& [id, type] : selected_.databases.front().schema.types) {
    const sql::SchemaObject* const now = present.find_type(type.name);
    const auto *const was = sql::object_as<sql::EnumDescriptor>(type), *const is = now != nullptr
                                                                                       ? sql::object_as<sql::EnumDescriptor>(*now)
                                                                                       : nullptr;
    if (was != nullptr && is != nullptr && std::ranges::mismatch(was->labels, is->labels).in1 != was->labels.end())
      return inexact(sql::describe_object(saved, id) + " has changed since", "undo that change first");
  }
  return {};
}

Result<void> Exactness::check_objects(const FittedObjects& fitted, const sql::Schema& present, uint64_t number) const {
  if (auto same = check_namesakes(present, has_same_ids(number)); !same) return same;
  if (auto same = check_kept(fitted, present, has_same_ids(number)); !same) return same;
  sql::Schema returning = fitted.fresh;
  for (const std::string& name : fitted.partitions) {
    returning.put(*selected_.whole.find_object(name));
    for (const sql::Trigger* const trigger : sql::triggers_on(selected_.whole, name))
      returning.triggers.emplace(trigger->id, *trigger);
    for (const sql::Policy* const policy : selected_.whole.policies_on(name)) returning.policies.emplace(policy->id, *policy);
  }
  if (ids_in(returning).empty()) return {};
  if (const std::string name = taken_key_name(returning, present); !name.empty())
    return inexact("another table has a key called " + name, "rename that constraint");
  if (auto same = check_prerequisites(returning, present, has_same_ids(number)); !same) return same;
  const auto returns = [&](uint64_t id) { return returning.tables.contains(id) || returning.objects().contains(id); };
  if (returning.access) returning.access = std::make_shared<const sql::Access>(rights_on(*returning.access, returns));
  return check_roles(returning);
}

Result<void> check_column_names(const TablePair& tables) {
  const auto& [was, is] = tables;
  for (const sql::Column& column : was.columns) {
    const sql::Column* const same = was.id == is.id ? is.column(column.id) : nullptr;
    if (same != nullptr && !sql::same_name(same->name, column.name))
      return fail(
          Code::refused,
          fmt::format("the restore would not be exact: column {} of table {} is called {} now", column.name, is.name, same->name),
          "give it its former name for the restore, or restore the table beside the present one with --as");
  }
  return {};
}

Result<void> check_parents(sql::Session& session, const sql::Schema& restored) {
  for (const auto& [id, table] : restored.tables) {
    std::set<std::string> parents;
    for (const auto& key : descriptor_of(table).foreign_keys)
      if (restored.find_table(key.parent) == nullptr) parents.insert(sql::to_lower(key.parent));
    for (const auto& key : descriptor_of(table).foreign_keys)
      if (!key.valid) parents.erase(sql::to_lower(key.parent));
    if (parents.empty()) continue;
    MissedParents missed;
    const auto done = session.execute(fmt::format("PRAGMA foreign_key_check({})", sql::quote_name(table.name)), {}, missed);
    if (!done) return std::unexpected(done.error().error);
    for (const std::string& parent : parents)
      if (missed.names.contains(parent))
        return fail(Code::refused,
                    fmt::format("table {} is restored, but it refers to rows that table {} lacks", table.name, parent),
                    "PRAGMA foreign_key_check lists them: restore that table with --missing, or delete these rows");
  }
  return {};
}

}  // namespace ddb::backup
