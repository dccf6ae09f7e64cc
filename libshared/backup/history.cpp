#include "backup/history.hpp"

#include <algorithm>
#include <memory>
#include <ranges>
#include <set>
#include <utility>

#include "codec/archive.hpp"
#include "proto/held_ids.hpp"
#include "proto/meta_list.hpp"
#include "sql/access/hidden_objects.hpp"
#include "sql/parse/head.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/partition_tree.hpp"

namespace ddb::backup {

namespace {

/// An index goes some steps before its partition, and that of a default partition is built anew with each change of the siblings.
/// So the index of a partition is lost only if `last` lacks it, and has the partition, and only by the last of its `all` losses.
bool is_moot_index(const Loss& loss, const std::vector<Loss>& all, const sql::Schema& last) {
  if (loss.kind != Loss::Kind::index) return false;
  const auto index = sql::IndexDescriptor::decode(loss.definition);
  if (!sql::has_partition_condition(index.where)) return false;
  const sql::ParsedStatement s = sql::parse_statement(loss.definition);
  const auto has_it = [&](const sql::Partition& one) {
    return sql::own_condition(index.where, one.condition) ||
           (one.is_default() && loss.is_of_default_partition && !s.is(1, "UNIQUE"));
  };
  const auto is_later = [&](const Loss& other) {
    return other.kind == loss.kind && other.number == loss.number && other.objects == loss.objects && other.after > loss.after;
  };
  return std::ranges::any_of(all, is_later) || last.find_index(loss.objects.front()) != nullptr ||
         std::ranges::none_of(sql::partitions_of(last, s.own_name(s.head.on_table)), has_it);
}

/// An index goes some steps before the foreign keys that need it, but has to return first. `losses`: oldest first.
void put_indexes_above_keys(std::vector<Loss>& losses) {
  constexpr std::ptrdiff_t steps_max = 100;  // between the two
  for (auto key = losses.begin(); key != losses.end(); ++key) {
    if (key->kind != Loss::Kind::foreign_key) continue;
    const auto is_between = [](const Loss& one) { return one.kind == Loss::Kind::index || one.kind == Loss::Kind::foreign_key; };
    auto first = key;
    while (first != losses.begin() && key - first < steps_max && is_between(first[-1])) --first;
    std::stable_partition(first, key + 1, [number = key->number, parent = key->keyed_table](const Loss& one) {
      return one.kind != Loss::Kind::index || one.number != number || !sql::same_name(one.keyed_table, parent);
    });
  }
}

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
    is ? note_losses(**was, *is, **earlier_roles, blank, false) : losses_.push_back(blank);
    if (auto noted = is ? Result<void>{} : note_closing(number); !noted) return noted;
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
    if (!op.value && proto::key_in_database(op.key) == proto::schema_head_key) {
      closed_[number] = entry.at;
      if (auto noted = note_closing(number); !noted) return noted;
    }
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
    note_losses(was, **is, **earlier_roles, blank, record.with_rows);
  }
  return {};
}

void History::note_losses(const sql::Schema& was, const sql::Schema& is, const sql::Access& roles, const Loss& blank,
                          bool with_rows) {
  const auto known = std::ssize(losses_);
  add_losses(was, is, roles, blank, with_rows, losses_);
  Successors& successors = successors_[blank.number];
  for (const Loss& loss : losses_ | std::views::drop(known)) successors.watch(loss.prerequisites);
  successors.see(was, is, roles);
  if (dropped_.contains(blank.database)) successors_[dropped_.at(blank.database)].see(was, is, roles);
}

Result<void> History::note_closing(uint64_t database) {
  if (!successors_.contains(database)) return {};
  const auto earlier_roles = roles();
  const auto was = earlier_roles ? schema(database) : std::unexpected(earlier_roles.error());
  if (!was) return std::unexpected(was.error());
  successors_[database].see(**was, {}, **earlier_roles);
  dropped_[replay_.database_names()[database]] = database;
  return {};
}

Result<void> History::note_emptied(const proto::JournalEntry& entry) {
  const uint64_t number = entry.emptied.front() >> proto::object_ids_log2;
  const auto now = schema(number);
  if (!now) return std::unexpected(now.error());
  Loss loss{.kind = Loss::Kind::rows, .before = entry.at.prev(), .after = entry.at, .number = number};
  if (number != 0) loss.database = replay_.database_names()[number];
  for (const uint64_t id : entry.emptied) {
    const auto table = (*now)->tables.find(id);
    const bool is_table = table != (*now)->tables.end();
    if (is_table && sql::materialized_query_of(**now, table->second) != nullptr) continue;  // by REFRESH, which fills it again
    if (is_table) loss.objects.push_back(table->second.name);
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
  for (const Loss& loss : losses_) {
    if (loss.kind == Loss::Kind::rows) continue;
    for (const auto* const names : {&loss.restore, &loss.sequences})
      for (const std::string& name : *names) last_drops[{loss.number, name}] = loss.after;
  }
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
    auto change = loss.prerequisites.first_change(**last, number->second == loss.number, returns);
    if (!change) change = loss.prerequisites.first_change(**last_roles, true);
    if (!change) change = successors_[loss.number].first_namesake(loss.prerequisites, **last, **last_roles);
    loss.obstacle = change.value_or("");
    loss.merges = loss.kind == Loss::Kind::database || loss.kind == Loss::Kind::rows ||
                  std::ranges::any_of(loss.restore, [&](const std::string& name) {
                    return (*last)->find_table(name) != nullptr || (*last)->find_object(name) != nullptr;
                  });
  }
  std::erase_if(losses, [](const Loss& loss) { return loss.kind == Loss::Kind::index && loss.definition.empty(); });
  std::ranges::stable_sort(losses, {}, &Loss::after);
  put_indexes_above_keys(losses);
  return losses;
}

}  // namespace ddb::backup
