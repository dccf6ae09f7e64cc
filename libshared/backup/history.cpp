#include "backup/history.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "codec/archive.hpp"
#include "proto/held_ids.hpp"
#include "proto/meta_list.hpp"
#include "sql/access/listing.hpp"
#include "sql/access/scopes.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/comments.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::backup {

namespace {

/// Adds the tables whose rows went with those of `tables`, by ON DELETE CASCADE.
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

/// The statement that adds the key to its table again.
std::string add_key_text(const sql::ForeignKey& key) {
  const auto& declared = *std::ranges::find(descriptor_of(*key.child).foreign_keys, key.text.first,
                                            [](const auto& one) { return one.tokens.first; });
  std::string text = "ALTER TABLE " + sql::quote_name(key.child->name) + " ADD ";
  if (!key.name.empty()) text += "CONSTRAINT " + sql::quote_name(key.name) + " ";
  const sql::ParsedStatement s = sql::parse_statement(declared.sql);
  if (s.is(0, "FOREIGN")) return text + declared.sql;
  const std::string whole =
      fmt::format("FOREIGN KEY ({}) {}", sql::quote_name(declared.columns.front()), sql::with_comment_behind(s, 0, ""));
  return text + sql::with_comment_behind(sql::parse_statement(whole), 0, declared.comment);
}

/// The same, and a key of one partition comes with the CHECK that says which rows it holds for, unless the table
/// still has that `now`.
std::string key_definition(const sql::ForeignKey& key, const sql::Table& now) {
  if (key.condition.empty()) return add_key_text(key);
  const std::string check = key.name.substr(0, key.name.size() - sql::partial_key_suffix.size());
  if (std::ranges::count(descriptor_of(now).checks, check, &sql::TableDescriptor::Check::name) > 0) return add_key_text(key);
  return fmt::format("BEGIN; ALTER TABLE {} ADD CONSTRAINT {} {}; {}; COMMIT", sql::quote_name(key.child->name),
                     sql::quote_name(check), sql::PartitionCheck{key.condition}.encode(), add_key_text(key));
}

/// An index goes some steps before its partition, and that of a default partition is built anew with each change of the siblings.
/// So the index of a partition is lost only if `last` lacks it, and has the partition, and only by the last of its `all` losses.
bool is_moot_index(const Loss& loss, const std::vector<Loss>& all, const sql::Schema& last) {
  if (loss.kind != Loss::Kind::index) return false;
  const auto index = sql::IndexDescriptor::decode(loss.definition);
  if (!sql::has_partition_condition(index.where)) return false;
  const sql::ParsedStatement s = sql::parse_statement(loss.definition);
  const auto has_it = [&](const sql::Partition& one) {
    return sql::own_condition(index.where, one.condition) || (one.is_default() && !s.is(1, "UNIQUE"));
  };
  const auto is_later = [&](const Loss& other) {
    return other.kind == loss.kind && other.number == loss.number && other.objects == loss.objects && other.after > loss.after;
  };
  return std::ranges::any_of(all, is_later) || last.find_index(loss.objects.front()) != nullptr ||
         std::ranges::none_of(sql::partitions_of(last, s.own_name(s.head.on_table)), has_it);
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
  /// `roles`: those before the change. `blank` has the moments and the database.
  Comparison(const sql::Schema& was, const sql::Schema& is, const sql::Access& roles, Loss blank, std::vector<Loss>& losses)
      : was_{was}, is_{is}, roles_{roles}, blank_{std::move(blank)}, losses_{losses} {}

  /// `with_rows`: the change may have deleted rows of other tables too. Newest last, so that tables are shown above what refers to them.
  void run(bool with_rows) {
    const auto first = static_cast<std::ptrdiff_t>(losses_.size());
    for (const auto& [id, table] : was_.tables) {
      if (const auto now = is_.tables.find(id); now != is_.tables.end()) {
        compare(table, now->second);
      } else if (is_.find_table(table.name) != nullptr && !sql::Sequence::of(table)) {
        add(Loss::Kind::replaced_table, table.name).restore = {table.name};
      }
    }
    for (const auto& [id, trigger] : was_.triggers) compare(trigger);
    // A partition with a new id may have all its rows, as after DETACH and ATTACH, so only the journal's `emptied` lists those.
    add_relations(with_rows);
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

  /// DROP OWNED takes a role out of a policy by defining that again.
  void compare(const sql::Trigger& was) {
    const auto namesake = std::ranges::find_if(
        is_.triggers, [&](const auto& other) { return other.first == was.id || sql::same_name(other.second.name, was.name); });
    if (!is_there(was.table) || !is_there(descriptor_of(was).relation)) return;
    std::string definition = was.sql;
    if (namesake != is_.triggers.end()) {
      const auto before = was.sql == namesake->second.sql ? std::nullopt : sql::Policy::of(was);
      const auto after = before ? sql::Policy::of(namesake->second) : std::nullopt;
      if (!after || after->roles.size() >= before->roles.size()) return;
      definition = fmt::format("BEGIN; DROP TRIGGER {}; {}; COMMIT", sql::quote_name(namesake->second.name), was.sql);
    }
    Loss& loss = add(Loss::Kind::trigger, was.name);
    loss.definition = std::move(definition);
    loss.prerequisites.add(was_, was.table, was.sql);
    loss.prerequisites.add_named_by(was_, was.sql);
    loss.prerequisites.add_roles_of(roles_, was);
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
      loss.prerequisites.add(is_, name, fmt::format("{}", fmt::join(own, "; ")));
    }
    if (statements.empty()) return std::nullopt;
    loss.definition = fmt::format("BEGIN; {}; COMMIT", fmt::join(statements, "; "));
    return loss;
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
      if (goes && !index.sql.empty()) define(Loss::Kind::index, index.name, was.name, index.sql);
    }
    const auto kept = sql::foreign_keys(is_, is);
    for (const sql::ForeignKey& key : sql::foreign_keys(was_, was)) {
      const auto is_same = [&](const sql::ForeignKey& other) {
        const bool are_partial = !key.condition.empty() && !other.condition.empty();
        return (!are_partial || key.name == other.name) &&
               std::ranges::equal(key.child_columns, other.child_columns,
                                  [&](size_t a, size_t b) { return was.columns[a].id == is.columns[b].id; });
      };
      if (skips_partitions && (!key.condition.empty() || key.name.ends_with(sql::shared_key_suffix))) continue;
      if (std::ranges::any_of(kept, is_same)) continue;
      Loss& loss = define(Loss::Kind::foreign_key, was.name + " to " + key.parent_name, was.name, key_definition(key, is));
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

  /// All that went at once comes back by one restore.
  void add_relations(bool with_rows) {
    Loss loss = blank_;
    std::vector<std::string> owned;  // come with their tables
    for (const auto& [id, table] : was_.tables) {
      if (is_.tables.contains(id) || is_there(table.name)) continue;
      loss.objects.push_back(table.name);
      for (std::string& name : sql::sequences_of(was_, table)) owned.push_back(std::move(name));
    }
    std::erase_if(loss.objects, [&](const std::string& name) { return std::ranges::count(owned, name) > 0; });
    std::set<Loss::Kind> kinds;
    for (const std::string& name : loss.objects)
      kinds.insert(sql::Sequence::of(*was_.find_table(name)) ? Loss::Kind::sequence : Loss::Kind::table);
    for (const auto& [id, view] : was_.objects()) {
      if (is_.objects().contains(id) || is_there(view.name)) continue;
      loss.objects.push_back(view.name);
      kinds.insert(kind_of(view));
    }
    if (loss.objects.empty()) return;
    loss.kind = leading_kind(kinds);
    for (const auto& [id, table] : was_.tables)
      if (table.group && table.group->tenant != 0 && !is_there(table.name) && !is_.tables.contains(id)) add_grouping(table);
    loss.restore = loss.objects;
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

Result<const sql::Schema*> History::schema(uint64_t database) {
  if (const auto known = schemas_.find(database); known != schemas_.end()) return &known->second;
  auto read = replay_.schema(database);
  if (!read && read.error().code != Code::not_found) return std::unexpected(read.error());
  return &(schemas_[database] = read ? *std::move(read) : sql::Schema{});
}

Result<std::shared_ptr<const sql::Access>> History::roles() {
  const auto main = schema(0);
  if (!main) return std::unexpected(main.error());
  return (*main)->access ? (*main)->access : std::make_shared<const sql::Access>();
}

Result<void> History::add(const Head& head) {
  std::set<uint64_t> unexplained;
  if (head.from) {
    unexplained = replay_.unexplained(head);
  } else if (!spans_.empty()) {
    unexplained.insert(0);
    for (const auto& [number, name] : replay_.database_names()) unexplained.insert(number);
  }
  if (auto compared = compare_ends(head, unexplained); !compared) return compared;
  for (const sql::JournalRecord* record : replay_.pending(head)) {
    const auto is_unexplained = [&](const env::MetaOp& op) { return unexplained.contains(proto::database_of_meta_key(op.key)); };
    if (auto followed = std::ranges::any_of(record->entry.ops, is_unexplained) ? Result<void>{} : follow(*record); !followed)
      return followed;
  }
  replay_.pass(head);
  if (head.changes_definitions()) schemas_.clear();
  if (!head.from) spans_.push_back({head.to, head.to});
  spans_.back().to = head.to;
  return {};
}

Result<void> History::compare_ends(const Head& head, const std::set<uint64_t>& databases) {
  if (databases.empty()) return {};
  Replay end = replay_;
  end.pass(head);
  auto names = replay_.database_names();
  const auto earlier_roles = roles();
  if (!earlier_roles) return std::unexpected(earlier_roles.error());
  for (const uint64_t number : databases) {
    if (number != 0 && !names.contains(number)) continue;
    const Loss blank{
        .kind = Loss::Kind::database, .before = spans_.back().to, .after = head.to, .database = names[number], .number = number};
    const auto was = schema(number);
    if (!was) return std::unexpected(was.error());
    const auto is = end.schema(number);
    if (!is && is.error().code != Code::not_found) return std::unexpected(is.error());
    is ? Comparison{**was, *is, **earlier_roles, blank, losses_}.run(false) : losses_.push_back(blank);
  }
  return {};
}

/// Spares the reading of a whole schema for the changes that only add.
bool History::takes_away(const env::MetaOp& op) const {
  const BytesView name = proto::key_in_database(op.key);
  if (!name.starts_with(proto::schema_prefix) || name == proto::schema_head_key) return false;
  return !op.value || (name.starts_with("schema/table/") && replay_.find(op.key) != nullptr);
}

Result<void> History::follow(const sql::JournalRecord& record) {
  const proto::JournalEntry& entry = record.entry;
  if (!entry.emptied.empty()) return note_emptied(entry);
  const bool may_lose = std::ranges::any_of(entry.ops, [&](const env::MetaOp& op) { return takes_away(op); });
  const auto earlier_roles = may_lose ? roles() : nullptr;
  if (!earlier_roles) return std::unexpected(earlier_roles.error());
  std::map<uint64_t, sql::Schema> before;
  for (const env::MetaOp& op : entry.ops) {
    const uint64_t number = proto::database_of_meta_key(op.key);
    if (!op.value && proto::key_in_database(op.key) == proto::schema_head_key) closed_[number] = entry.at;
    if (!op.end.empty() && number != 0 && proto::key_in_database(op.key) == op.key) {
      const Timestamp at = closed_.try_emplace(number, entry.at).first->second;
      losses_.push_back({.kind = Loss::Kind::database,
                         .before = at.prev(),
                         .after = at,
                         .database = replay_.database_names()[number],
                         .number = number});
    }
    if (before.contains(number) || !takes_away(op)) continue;
    const auto was = schema(number);
    if (!was) return std::unexpected(was.error());
    before[number] = std::move(schemas_[number]);
  }
  replay_.apply(entry);
  for (const env::MetaOp& op : entry.ops) schemas_.erase(proto::database_of_meta_key(op.key));
  for (const auto& [number, was] : before) {
    const auto is = schema(number);
    if (!is) return std::unexpected(is.error());
    const Loss blank{
        .before = entry.at.prev(), .after = entry.at, .database = replay_.database_names()[number], .number = number};
    Comparison{was, **is, **earlier_roles, blank, losses_}.run(record.with_rows);
  }
  return {};
}

Result<void> History::note_emptied(const proto::JournalEntry& entry) {
  const uint64_t number = entry.emptied.front() >> proto::object_ids_log2;
  const auto now = schema(number);
  if (!now) return std::unexpected(now.error());
  Loss loss{.kind = Loss::Kind::rows, .before = entry.at.prev(), .after = entry.at, .number = number};
  if (number != 0) loss.database = replay_.database_names()[number];
  for (const uint64_t id : entry.emptied) {
    if (const auto table = (*now)->tables.find(id); table != (*now)->tables.end()) loss.objects.push_back(table->second.name);
    if (const auto partition = (*now)->views.find(id); partition != (*now)->views.end())
      loss.objects.push_back(partition->second.name);
  }
  if (loss.objects.empty()) return {};
  loss.restore = loss.objects;
  add_cascades(**now, loss.restore);
  losses_.push_back(std::move(loss));
  return {};
}

Result<std::vector<Loss>> History::losses() {
  std::map<std::string, uint64_t> numbers{{"", 0}};
  std::map<uint64_t, std::string> last_names = replay_.database_names();
  for (const auto& [number, name] : last_names) numbers[name] = number;
  for (const Loss& loss : losses_)
    if (loss.kind == Loss::Kind::database) last_names.try_emplace(loss.number, loss.database);
  std::map<std::pair<uint64_t, std::string>, Timestamp> last_drops;  // by database and name
  for (const Loss& loss : losses_)
    for (const std::string& name : loss.kind == Loss::Kind::rows ? std::vector<std::string>{} : loss.restore)
      last_drops[{loss.number, name}] = loss.after;
  const auto last_roles = roles();
  if (!last_roles) return std::unexpected(last_roles.error());
  std::vector<Loss> losses = losses_;
  for (Loss& loss : losses) {
    // Another database may have the old name now.
    const auto last_name = last_names.find(loss.number);
    if (loss.kind != Loss::Kind::database && last_name != last_names.end() && last_name->second != loss.database)
      loss.renamed = last_name->second;
    const auto number = numbers.find(loss.renamed.empty() ? loss.database : loss.renamed);
    if (number == numbers.end() && is_moot_index(loss, losses_, sql::Schema{})) loss.definition.clear();
    if (number == numbers.end()) continue;
    const auto last = schema(number->second);
    if (!last) return std::unexpected(last.error());
    if (is_moot_index(loss, losses_, **last)) loss.definition.clear();
    const auto returns = [&](const std::string& name) {
      const auto dropped = last_drops.find({loss.number, name});
      return dropped != last_drops.end() && dropped->second >= loss.after;
    };
    const auto change = loss.prerequisites.first_change(**last, number->second == loss.number, returns);
    loss.obstacle = change ? *change : loss.prerequisites.first_change(**last_roles, true).value_or("");
    loss.merges = loss.kind == Loss::Kind::database || std::ranges::any_of(loss.restore, [&](const std::string& name) {
                    return (*last)->find_table(name) != nullptr || (*last)->find_object(name) != nullptr;
                  });
  }
  std::erase_if(losses, [](const Loss& loss) { return loss.kind == Loss::Kind::index && loss.definition.empty(); });
  std::ranges::stable_sort(losses, {}, &Loss::after);
  return losses;
}

}  // namespace ddb::backup
