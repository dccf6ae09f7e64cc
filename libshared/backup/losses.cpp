#include "backup/losses.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include "sql/access/hidden_objects.hpp"
#include "sql/access/listing.hpp"
#include "sql/access/scopes.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/comments.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::backup {

namespace {

/// The statement that adds the key to its table again. It has a name, so that it fails if the key is there.
std::string add_key_text(const sql::ForeignKey& key, const std::string& name) {
  const auto& declared = *std::ranges::find(descriptor_of(*key.child).foreign_keys, key.text.first,
                                            [](const auto& one) { return one.tokens.first; });
  const std::string text =
      fmt::format("ALTER TABLE {} ADD CONSTRAINT {} ", sql::quote_name(key.child->name), sql::quote_name(name));
  const sql::ParsedStatement s = sql::parse_statement(declared.sql);
  if (s.is(0, "FOREIGN")) return text + declared.sql;
  const std::string whole =
      fmt::format("FOREIGN KEY ({}) {}", sql::quote_name(declared.columns.front()), sql::with_comment_behind(s, 0, ""));
  return text + sql::with_comment_behind(sql::parse_statement(whole), 0, declared.comment);
}

/// The same, and a key of one partition comes with the CHECK that says which rows it holds for, unless the table
/// still has that `now`.
std::string key_definition(const sql::ForeignKey& key, const std::string& name, const sql::Table& now) {
  if (key.condition.empty()) return add_key_text(key, name);
  const std::string check = key.name.substr(0, key.name.size() - sql::partial_key_suffix.size());
  if (std::ranges::count(descriptor_of(now).checks, check, &sql::TableDescriptor::Check::name) > 0)
    return add_key_text(key, name);
  return fmt::format("BEGIN; ALTER TABLE {} ADD CONSTRAINT {} {}; {}; COMMIT", sql::quote_name(key.child->name),
                     sql::quote_name(check), sql::PartitionCheck{key.condition}.encode(), add_key_text(key, name));
}

Loss::Kind kind_of(const sql::SchemaObject& object) {
  switch (object.kind()) {
    case sql::ObjectKind::partition: return Loss::Kind::table;
    case sql::ObjectKind::routine: return Loss::Kind::function;
    case sql::ObjectKind::schema: return Loss::Kind::schema;
    case sql::ObjectKind::extension: return Loss::Kind::extension;
    case sql::ObjectKind::collation: return Loss::Kind::collation;
    default: return sql::is_type_kind(object.kind()) ? Loss::Kind::type : Loss::Kind::view;
  }
}

/// Of objects that went together, the kind that names the loss: a table before all, and otherwise what the others depended on.
Loss::Kind leading_kind(const std::set<Loss::Kind>& kinds) {
  using enum Loss::Kind;
  for (const Loss::Kind kind : {table, schema, extension, collation, type, function, sequence})
    if (kinds.contains(kind)) return kind;
  return view;
}

/// Returns the grants and default privileges that a change has revoked on objects that have stayed.
sql::Access revoked_rights(const sql::Access& was, const sql::Schema& is) {
  const auto stays = [&](uint64_t id) {
    return id == sql::the_database || id == sql::public_schema || is.tables.contains(id) || is.objects().contains(id);
  };
  const sql::Access none, &now = is.access ? *is.access : none;
  std::map<std::tuple<uint64_t, uint32_t, uint64_t>, sql::Rightset> kept;
  for (const sql::Grant& grant : now.grants) kept[{grant.object, grant.column, grant.role}] |= grant.rights;
  sql::Access revoked;
  std::ranges::copy_if(was.grants, std::back_inserter(revoked.grants), [&](const sql::Grant& grant) {
    return stays(grant.object) && (grant.rights & ~kept[{grant.object, grant.column, grant.role}]) != 0;
  });
  std::ranges::copy_if(was.defaults, std::back_inserter(revoked.defaults), [&](const sql::DefaultGrant& grant) {
    return stays(grant.schema) && std::ranges::count(now.defaults, grant) == 0;
  });
  return revoked;
}

/// What one schema has and the next has not.
class Comparison {
 public:
  Comparison(const sql::Schema& was, const sql::Schema& is, const sql::Access& roles, Loss blank, std::vector<Loss>& losses)
      : was_{was}, is_{is}, roles_{roles}, blank_{std::move(blank)}, losses_{losses} {}

  void run(bool with_rows) {
    const auto first = static_cast<std::ptrdiff_t>(losses_.size());
    for (const auto& [id, table] : was_.tables) {
      if (const auto now = is_.tables.find(id); now != is_.tables.end()) {
        compare(table, now->second);
      } else if (is_.find_table(table.name) != nullptr && !sql::Sequence::of(table)) {
        add(Loss::Kind::replaced_table, table.name).restore = {table.name};
      }
    }
    std::set<uint64_t> attached;  // triggers and policies, in order of creation
    attached.insert_range(std::views::keys(was_.triggers));
    attached.insert_range(std::views::keys(was_.policies));
    for (const uint64_t id : attached) was_.triggers.contains(id) ? compare(was_.triggers.at(id)) : compare(was_.policies.at(id));
    // A column needs its type, and returns only by hand, from a copy. The views, indexes and triggers that use it come after that.
    const auto is_other = [](const Loss& loss) { return loss.kind != Loss::Kind::column; };
    const auto columns = std::ranges::stable_partition(losses_.begin() + first, losses_.end(), is_other);
    const std::vector<std::string> views = columns.empty() ? std::vector<std::string>{} : lost_views();
    if (!views.empty()) {
      Loss& loss = *losses_.insert(columns.begin(), blank_);
      loss.kind = Loss::Kind::view;
      loss.objects = loss.restore = views;
    }
    // A partition with a new id may have all its rows, as after DETACH and ATTACH, so only the journal's `emptied` lists those.
    add_relations(with_rows, views);
    // Rights return last, when the policies that limit them are back.
    if (auto revoked = std::ssize(losses_) > first ? revoked_with_objects() : std::nullopt)
      losses_.insert(losses_.begin() + first, *std::move(revoked));
  }

 private:
  bool is_there(const std::string& name) const { return is_.find_table(name) != nullptr || is_.find_object(name) != nullptr; }

  Loss& add(Loss::Kind kind, std::string object) {
    Loss& loss = losses_.emplace_back(blank_);
    loss.kind = kind;
    loss.objects = {std::move(object)};
    return loss;
  }

  /// A part of `table` that `definition` makes again.
  Loss& define(Loss::Kind kind, std::string object, const std::string& table, std::string definition) {
    Loss& loss = add(kind, std::move(object));
    loss.prerequisites.add(was_, table, definition);
    loss.prerequisites.add_called_by(was_, definition);
    loss.definition = std::move(definition);
    return loss;
  }

  /// A change of a policy gives it a new id. Returns the changed one; nullptr: the policy was dropped.
  const sql::Policy* successor_of(const sql::Policy& was, const std::string& table) const {
    const auto rules = [](const sql::Policy& one) {
      return std::tie(one.command, one.permissive, one.visible, one.check, one.roles);
    };
    for (const sql::Policy* const now : is_.policies_on(table))
      if (!now->is_switch() && (now->name == was.name || (!was_.policies.contains(now->id) && rules(*now) == rules(was))))
        return now;
    return nullptr;
  }

  Loss& add_trigger(const sql::Trigger& was) {
    Loss& loss = add(Loss::Kind::trigger, was.name);
    loss.definition = was.sql;
    loss.prerequisites.add(was_, was.table, was.sql);
    loss.prerequisites.add_named_by(was_, was.sql);
    return loss;
  }

  void compare(const sql::Trigger& was) {
    if (is_.triggers.contains(was.id) || !is_there(was.table) || !is_there(descriptor_of(was).relation)) return;
    const auto is_same = [&](const auto& other) { return is_same_trigger(other.second, was); };
    if (is_.trigger_id(was.name) == 0 && std::ranges::none_of(is_.triggers, is_same))
      add_trigger(was).prerequisites.add_free_name(was);
  }

  /// A changed policy is no loss, unless it has lost roles, as by DROP OWNED.
  void compare(const sql::Policy& was) {
    const std::string table{was_.relation_name(was.table)};
    if (is_.policies.contains(was.id) || !is_there(table)) return;
    if (was.is_switch()) {
      if (is_.trigger_id(was.trigger) == 0) add_trigger(sql::as_trigger(was, was_));
      return;
    }
    const sql::Policy* const successor = successor_of(was, table);
    if (successor != nullptr && successor->roles.size() >= was.roles.size()) return;
    Loss& loss = add_trigger(sql::as_trigger(was, was_));
    loss.is_policy = true;
    loss.prerequisites.add_roles_of(roles_, was);
    if (successor == nullptr) return loss.prerequisites.add_free_name(table, was);
    loss.definition = fmt::format("BEGIN; DROP TRIGGER {}; {}; COMMIT", sql::quote_name(successor->trigger), loss.definition);
    loss.prerequisites.add_replaced(table, *successor);
  }

  /// DROP OWNED takes the rights on others' objects in the same change as the role's own objects.
  std::optional<Loss> revoked_with_objects() const {
    if (!was_.access) return std::nullopt;
    auto revoked = std::make_shared<const sql::Access>(revoked_rights(*was_.access, is_));
    if (revoked->grants.empty() && revoked->defaults.empty()) return std::nullopt;
    sql::Schema lost = is_;
    lost.access = revoked;
    Loss loss = blank_;
    loss.kind = Loss::Kind::grants;
    loss.prerequisites.add_roles_of(roles_, *revoked);
    std::vector<std::string> statements = sql::database_statements(lost, roles_);
    if (!statements.empty()) loss.objects.emplace_back("the database");
    std::set<uint64_t> objects;
    for (const sql::Grant& grant : revoked->grants) objects.insert(grant.object);
    for (const uint64_t id : objects) {
      const std::string name{sql::stored_name_of_object(lost, id)};
      const auto own = name.empty() ? std::vector<std::string>{} : sql::restoring_statements(lost, roles_, id);
      if (own.empty()) continue;
      statements.insert(statements.end(), own.begin(), own.end());
      loss.objects.push_back(name);
      loss.prerequisites.add(is_, name, is_.tables.contains(id) ? is_.tables.at(id).sql : "");  // all columns
    }
    if (statements.empty()) return std::nullopt;
    loss.definition = fmt::format("BEGIN; {}; COMMIT", fmt::join(statements, "; "));
    return loss;
  }

  void add_index(const sql::Table& table, const sql::Index& index) {
    Loss& loss = define(Loss::Kind::index, index.name, table.name, index.sql);
    if (index.unique) loss.keyed_table = table.name;
    const auto is_own = [&](const sql::Partition& one) {
      return !one.is_default() && sql::own_condition(index.where, one.condition);
    };
    loss.is_of_default_partition =
        sql::has_partition_condition(index.where) && std::ranges::none_of(sql::partitions_of(was_, table.name), is_own);
  }

  /// A partition takes its foreign keys along.
  bool has_changed_partitions(const sql::Table& was, const sql::Table& is) const {
    return descriptor_of(was).partition_key &&
           !std::ranges::equal(sql::partitions_of(was_, was.name), sql::partitions_of(is_, is.name), {}, &sql::Partition::id,
                               &sql::Partition::id);
  }

  /// These also go with a function or a sequence that they use. A CHECK that went with its column cannot return.
  void compare_expressions(const sql::Table& was, const sql::Table& is) {
    const std::string alter = "ALTER TABLE " + sql::quote_name(is.name);
    const sql::ParsedStatement s = sql::parse_statement(was.sql);
    const sql::TableDescriptor &before = descriptor_of(was), &after = descriptor_of(is);
    for (size_t i = 0; i < std::min(was.columns.size(), before.columns.size()); ++i) {
      const sql::Column* const now = is.column(was.columns[i].id);
      if (now == nullptr || !now->default_sql.empty() || before.columns[i].default_value.empty()) continue;
      define(Loss::Kind::default_value, was.name + "." + was.columns[i].name, is.name,
             fmt::format("{} ALTER COLUMN {} SET DEFAULT {}", alter, sql::quote_name(now->name),
                         s.cut(before.columns[i].default_value)));
    }
    if (after.checks.size() >= before.checks.size() || is.columns.size() < was.columns.size()) return;
    const auto names = sql::named_constraints(was, {});
    for (size_t i = 0; i < before.checks.size(); ++i) {
      const auto& check = before.checks[i];
      if (check.serves_partitions || std::ranges::count(after.checks, check.sql, &sql::TableDescriptor::Check::sql) > 0) continue;
      define(Loss::Kind::check, names[i].name, is.name,
             fmt::format("{} ADD CONSTRAINT {} {}", alter, sql::quote_name(names[i].name), check.sql));
    }
  }

  void compare(const sql::Table& was, const sql::Table& is) {
    if (was == is) return;
    if (was.sql != is.sql) compare_expressions(was, is);
    const bool skips_partitions = has_changed_partitions(was, is);
    for (const sql::Column& column : was.columns) {
      if (is.column(column.id) == nullptr) add(Loss::Kind::column, was.name + "." + column.name).restore = {was.name};
    }
    // An index is dropped in steps, and one whose filling fails was never there.
    for (const sql::Index& index : was.indexes) {
      const auto namesake = std::ranges::find(is.indexes, index.name, &sql::Index::name);  // a copy of the rows has new ids
      const sql::Index* const now = was.rows != is.rows && namesake != is.indexes.end() ? &*namesake : is.index(index.id);
      const bool goes = index.state == sql::IndexState::public_ && (now == nullptr || now->state != sql::IndexState::public_);
      if (goes && !index.sql.empty()) add_index(was, index);
    }
    const auto kept = sql::foreign_keys(is_, is);
    const auto keys = sql::foreign_keys(was_, was);
    for (const sql::ForeignKey& key : keys) {
      const auto is_same = [&](const sql::ForeignKey& other) {
        const bool are_partial = !key.condition.empty() && !other.condition.empty();
        return (!are_partial || key.name == other.name) &&
               std::ranges::equal(key.child_columns, other.child_columns,
                                  [&](size_t a, size_t b) { return was.columns[a].id == is.columns[b].id; });
      };
      if (skips_partitions && (!key.condition.empty() || key.name.ends_with(sql::shared_key_suffix))) continue;
      if (std::ranges::any_of(kept, is_same)) continue;
      const auto names = sql::named_constraints(was, keys);
      const auto named = std::ranges::find(names, &sql::descriptor_of(key), &sql::NamedConstraint::declared);
      Loss& loss =
          define(Loss::Kind::foreign_key, was.name + " to " + key.parent_name, was.name, key_definition(key, named->name, is));
      loss.keyed_table = key.parent_name;
      loss.prerequisites.add(was_, key.parent_name, loss.definition);
    }
  }

  /// A restored table has a group of its own (J13), so a second command lets it join those that have stayed in the old one.
  void add_grouping(const sql::Table& gone) {
    const auto has_stayed = [&](const auto& entry) { return entry.second.group && entry.second.group->id == gone.group->id; };
    if (std::ranges::none_of(is_.tables, has_stayed)) return;
    add(Loss::Kind::table, gone.name + " in group " + gone.group->name).definition =
        "PRAGMA group_tables = " +
        sql::quote_text(fmt::format("{}({}.{})", sql::quote_name(gone.group->name), sql::quote_name(gone.name),
                                    sql::quote_name(gone.column(gone.group->tenant)->name)));
  }

  bool is_lost(const sql::SchemaObject& object) const { return !is_.objects().contains(object.id) && !is_there(object.name); }

  /// With the materialized ones.
  std::vector<std::string> lost_views() const {
    std::vector<std::string> names;
    for (const auto& [id, table] : was_.tables)
      if (!is_.tables.contains(id) && !is_there(table.name) && sql::materialized_query_of(was_, table) != nullptr)
        names.push_back(table.name);
    for (const auto& [id, view] : was_.objects())
      if (is_lost(view) && kind_of(view) == Loss::Kind::view) names.push_back(view.name);
    return names;
  }

  /// All that went at once comes back by one restore, except those that are `listed` already.
  void add_relations(bool with_rows, const std::vector<std::string>& listed) {
    Loss loss = blank_;
    std::vector<std::string> owned;  // come with their tables
    for (const auto& [id, table] : was_.tables) {
      if (is_.tables.contains(id) || is_there(table.name) || std::ranges::count(listed, table.name) > 0) continue;
      loss.objects.push_back(table.name);
      for (std::string& name : sql::sequences_of(was_, table)) owned.push_back(std::move(name));
    }
    std::erase_if(loss.objects, [&](const std::string& name) { return std::ranges::count(owned, name) > 0; });
    std::set<Loss::Kind> kinds;
    for (const std::string& name : loss.objects)
      kinds.insert(sql::Sequence::of(*was_.find_table(name)) ? Loss::Kind::sequence : Loss::Kind::table);
    for (const auto& [id, view] : was_.objects()) {
      if (!is_lost(view) || std::ranges::count(listed, view.name) > 0) continue;
      loss.objects.push_back(view.name);
      kinds.insert(kind_of(view));
    }
    if (loss.objects.empty()) return;
    loss.kind = leading_kind(kinds);
    for (const auto& [id, table] : was_.tables)
      if (table.group && table.group->tenant != 0 && !is_there(table.name) && !is_.tables.contains(id)) add_grouping(table);
    loss.restore = loss.objects;
    loss.sequences = std::move(owned);
    if (with_rows) add_cascades(is_, loss.restore);
    losses_.push_back(std::move(loss));
  }

  const sql::Schema& was_;
  const sql::Schema& is_;
  const sql::Access& roles_;
  const Loss blank_;
  std::vector<Loss>& losses_;
};

}  // namespace

void add_losses(const sql::Schema& was, const sql::Schema& is, const sql::Access& roles, const Loss& blank, bool with_rows,
                std::vector<Loss>& losses) {
  Comparison{was, is, roles, blank, losses}.run(with_rows);
}

void add_cascades(const sql::Schema& schema, std::vector<std::string>& tables) {
  const auto keys = sql::foreign_keys(schema);
  const auto is_among = [&](const std::string& name) {
    return std::ranges::any_of(tables, [&](const std::string& one) { return sql::same_name(one, name); });
  };
  for (size_t known = 0; known != tables.size();) {
    known = tables.size();
    for (const sql::ForeignKey& key : keys) {
      if (key.on_delete == sql::KeyAction::cascade && is_among(key.parent_name) && !is_among(key.child->name))
        tables.push_back(key.child->name);
    }
  }
}

}  // namespace ddb::backup
