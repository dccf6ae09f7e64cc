#include "backup/restore.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "backup/cluster_lock.hpp"
#include "backup/exactness.hpp"
#include "backup/gathered_txn.hpp"
#include "backup/loader.hpp"
#include "backup/objects.hpp"
#include "backup/partition_return.hpp"
#include "backup/refill.hpp"
#include "backup/renumbering.hpp"
#include "backup/rights.hpp"
#include "backup/size_watch.hpp"
#include "backup/times.hpp"
#include "base/brief.hpp"
#include "cli/progress.hpp"
#include "codec/archive.hpp"
#include "codec/crc.hpp"
#include "codec/database_keys.hpp"
#include "policy/place_rules.hpp"
#include "proto/meta_list.hpp"
#include "sql/catalog/database_defaults.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/drafts.hpp"
#include "sql/catalog/regrouper.hpp"
#include "sql/catalog/session_defaults.hpp"
#include "sql/numbering/row_ids.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema/group_layout.hpp"
#include "sql/schema_text/identities.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::backup {

namespace {

constexpr int publish_attempts_max = 20;  // against others' changes of the schema

constexpr size_t ticked_targets_max = 16;  // in one refresh interval

/// Gives all gateways of a restore the same lease, so that one request renews it for any number of databases.
class SharedLease final : public env::Meta {
 public:
  explicit SharedLease(env::Meta& meta) : meta_{meta} {}

  Result<env::MetaRange> range(BytesView key, BytesView end) override { return meta_.range(key, end); }
  Result<env::MetaChanges> changes(env::MetaChangesQuery query) override { return meta_.changes(std::move(query)); }
  Result<env::MetaTxnResult> txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) override {
    return meta_.txn(std::move(compares), std::move(ops));
  }
  Result<LeaseId> grant(uint64_t ttl_ms) override {
    if (const LeaseId held = lease_; held) {
      const auto kept = meta_.keep_alive(held);
      if (kept) return held;
      if (kept.error().code != Code::not_found) return std::unexpected(kept.error());
    }
    auto fresh = meta_.grant(ttl_ms);
    if (fresh) lease_ = *fresh;
    return fresh;
  }
  Result<void> keep_alive(LeaseId lease) override { return meta_.keep_alive(lease); }
  /// The other gateways still need it.
  Result<void> revoke(LeaseId) override { return {}; }

  void renew() {
    if (lease_) (void)meta_.keep_alive(lease_);
  }
  void end() {
    if (lease_) (void)meta_.revoke(std::exchange(lease_, {}));
  }

 private:
  env::Meta& meta_;
  LeaseId lease_;
};

/// A database that is restored into. The restore is one of its gateways, with a transaction that makes tables: so others clear up after
/// it if it dies (sql/catalog/drafts.hpp).
struct Target {
  Target(env::Meta& cluster, env::Kv& kv, const sql::CatalogOptions& options, const DatabaseSchema& the_saved,
         uint64_t the_number)
      : saved{the_saved},
        number{the_number},
        meta{cluster, number},
        gateway{meta.get(), options},
        drafts{meta.get(), kv, gateway, options.sleep},
        ids{saved.schema} {}

  const DatabaseSchema& saved;
  const uint64_t number;
  const MetaOfDatabase meta;
  sql::GatewaySchema gateway;
  sql::Drafts drafts;
  sql::DraftTicket ticket;
  Renumbering ids;
};

bool has_objects(const sql::Schema& schema) {
  return !schema.tables.empty() || !schema.objects().empty() || !schema.open.empty();
}

std::unexpected<Error> not_empty(const std::string& database) {
  return fail(Code::exists, database.empty() ? "the cluster has tables already" : "database " + database + " has tables already",
              "restore into a new cluster, a database under another name with --as, or single tables with --table");
}

/// A restored group has a new id (J13), so it is another one than its namesake.
void rename_taken_groups(const sql::Schema& present, sql::Schema& restored) {
  std::set<std::string> taken;
  for (const auto& [id, table] : present.tables)
    for (const sql::Table* copy : sql::grouped_copies(table))
      if (copy->group->tenant != 0) taken.insert(sql::to_lower(copy->group->name));
  for (const auto& entry : restored.tables) {
    auto& group = restored.tables.edit(entry.first).group;
    while (group && taken.contains(sql::to_lower(group->name))) group->name += "_restored";
  }
}

/// The roles and rights of the main database.
Result<sql::Access> read_roles(env::Meta& meta) {
  const auto access = sql::load_access(meta);
  if (!access) return std::unexpected(access.error());
  return *access ? **access : sql::Access{};
}

uint64_t size_limit_in(const sql::Schema& schema) { return schema.access ? schema.access->size_limit : 0; }

/// Equal for restores that load the same keys from the same full backup, for the same names.
uint64_t job_of(const Selected& selected) {
  Bytes text = fmt::format("{} {}", selected.cluster, selected.base.value);
  for (const DatabaseSchema& database : selected.databases) {
    text += codec::encode(database.name) + codec::encode(Renumbering{database.schema}.signature());
    for (const auto& [id, table] : database.schema.tables) text += codec::encode(table.name);
  }
  return codec::crc64(text);
}

/// Whether loaded rows are worth keeping for another run. On a full disk they are in the way.
bool is_interruption(Code code) {
  return code == Code::unavailable || code == Code::try_again || code == Code::unknown_outcome || code == Code::io ||
         code == Code::refused;
}

/// Then each further database would wait for a timeout of its own.
bool is_away(const auto& result) { return !result && result.error().code == Code::unavailable; }

class Restorer {
 public:
  Restorer(Connection& connection, const Selected& selected, Scope scope, const RestoreOptions& how)
      : connection_{connection},
        selected_{selected},
        scope_{scope},
        how_{how},
        options_{connection.catalog_options()},
        checkpoints_{connection, job_of(selected), selected.at},
        lock_{connection, fmt::format("restore/{:016x}", checkpoints_.last().job)} {}

  Result<void> run(const KeySource& keys) {
    auto done = lock_.take();
    if (!done && done.error().code == Code::busy)
      return fail(Code::busy, done.error().message + " runs the same restore", "wait until it has finished, or stop it");
    connection_.spawn([this] { keep_leases(); });
    if (done) done = prepare();
    if (done) done = reserve_ids();
    if (done) done = publish(Publishing::rehearsal);
    const bool loads = done || checkpoints_.last().bytes > 0;
    if (done) done = load(keys);
    if (done) done = publish(Publishing::for_good);
    const bool keeps_rows = !done && checkpoints_.last().bytes > 0 && is_interruption(done.error().code);
    if (keeps_rows && done.error().code == Code::unavailable) done.error().hint = "the same command continues the restore";
    if (!keeps_rows) checkpoints_.forget();
    for (Target& target : targets_) {
      // Where this fails, gateways do it.
      if (!done && !keeps_rows && is_away(target.drafts.discard(target.ticket, 0, loads))) break;
      if (done && is_away(target.drafts.settled())) break;  // whoever asks for the tables now finds them
    }
    if (done)
      for (const std::string& warning : warnings_) connection_.note(warning);
    for (ending_ = true; !ended_;) connection_.sleep(options_.refresh_interval / 10);
    shared_.end();
    return done;
  }

 private:
  /// A rehearsal changes no table. It finds out before the rows are loaded what the oracle would refuse: a name, a size, a certificate.
  enum class Publishing : uint8_t { rehearsal, for_good };

  /// The gateways take turns in following their schemas, which only matters to others' DDL in these databases.
  void keep_leases() {
    for (size_t turn = 0; !ending_; connection_.sleep(options_.refresh_interval)) {
      if (targets_.size() > ticked_targets_max) shared_.renew();
      for (size_t left = std::min(targets_.size(), ticked_targets_max); left > 0 && !ending_; --left) {
        sql::GatewaySchema& gateway = targets_[turn++ % targets_.size()].gateway;
        if (gateway.lease()) (void)gateway.tick();
      }
    }
    ended_ = true;
  }

  Result<uint64_t> find_database(const std::string& name) {
    if (scope_ != Scope::tables && !name.empty()) {
      const auto made = sql::Databases{connection_.meta()}.create(name);
      if (!made && made.error().code != Code::exists) return std::unexpected(made.error());
    }
    auto number = database_number(connection_.meta(), name);
    if (!number || *number != 0 || name.empty()) return number;
    if (scope_ == Scope::database)
      return fail(Code::exists, name + " is a name of the main database", "choose another with --as");
    return fail(Code::exists,
                fmt::format("a client has used {} as a name of the main database, and in the backup it is another one", name),
                fmt::format("stop the clients, and run ddb-oracle del --yes databases/name/{}", name));
  }

  Result<void> prepare() {
    if (scope_ == Scope::everything) {
      const auto present = read_schemas(connection_.meta());
      if (!present) return std::unexpected(present.error());
      for (const DatabaseSchema& database : *present) {
        if (has_objects(database.schema)) return not_empty(database.name);
      }
    }
    for (const DatabaseSchema& saved : selected_.databases) {
      const bool has_groups =
          std::ranges::any_of(saved.schema.tables, [](const auto& entry) { return !sql::grouped_copies(entry.second).empty(); });
      if (auto known = has_groups ? sql::check_cluster_knows_groups(connection_.kv()) : Result<void>{}; !known) return known;
      const auto number = find_database(saved.name);
      if (!number) return std::unexpected(number.error());
      Target& target = targets_.emplace_back(shared_, connection_.kv(), options_, saved, *number);
      ids_by_database_[saved.number] = &target.ids;
      if (auto held = target.gateway.ensure_lease(); !held) return held;
      checkpoints_.add(target.number, target.gateway.lease(), target.ticket);
    }
    return {};
  }

  /// Those of the run that it continues, or new ones.
  Result<void> reserve_ids() {
    const auto resumed = checkpoints_.resume(scope_ != Scope::tables);
    if (!resumed) {
      for (Target& target : targets_) target.ticket = {};  // not this run's to discard
      return std::unexpected(resumed.error());
    }
    if (*resumed)
      connection_.note(fmt::format("continuing an earlier restore after {} of {} keys", checkpoints_.last().position.records,
                                   selected_.records));
    for (Target& target : targets_) {
      if (auto swept = target.drafts.sweep(); !swept) return swept;
      const auto block = *resumed ? target.ticket.record.ids.front()
                                  : target.drafts.reserve(target.ticket, std::max<uint64_t>(target.ids.count(), 1));
      if (!block) return std::unexpected(block.error());
      target.ids.begin_at(block->first);
    }
    return {};
  }

  /// The next version of `schema`, with the restored objects.
  Result<sql::Schema> joined(const Target& target, sql::Schema schema, Timestamp now) {
    if (scope_ != Scope::tables && has_objects(schema)) return not_empty(target.saved.name);
    sql::Schema objects = target.ids.objects(++schema.version, now);
    for (const auto& [id, table] : objects.tables) {
      if (schema.find_table(table.name) != nullptr)
        return fail(Code::exists, "table " + table.name + " was made meanwhile", "run the restore again");
    }
    const sql::Schema before = schema;
    rename_taken_groups(before, objects);
    for (const auto& [id, table] : objects.tables) schema.tables.emplace(id, table);
    for (const auto& [id, object] : objects.objects()) schema.put(object);
    schema.triggers.merge(objects.triggers);
    schema.policies.merge(objects.policies);
    sql::identify_objects(schema);
    if (const std::string name = scope_ == Scope::tables ? sql::misplaced_object(schema) : ""; !name.empty())
      return fail(Code::exists, "the name " + name + " now belongs to another schema",
                  "give the restored table another name with --as");
    if (scope_ != Scope::tables) schema.open = std::move(objects.open);
    if (objects.access && scope_ == Scope::everything) {
      schema.access = std::move(objects.access);
    } else if (auto added = objects.access ? add_rights(*objects.access, schema) : Result<void>{}; !added) {
      return std::unexpected(added.error());
    }
    if (auto alone = sql::leaves_migration_alone(before, schema); !alone) return std::unexpected(alone.error());
    return schema;
  }

  /// SQLite takes longer than a lease for ten thousand tables, so it runs on a thread.
  Result<void> check_definitions(const sql::Schema& schema) {
    return connection_.aside([&]() -> Result<void> {
      const auto shadow = sql::ShadowCatalog::open(schema);
      return shadow ? Result<void>{} : std::unexpected(shadow.error());
    });
  }

  /// The cluster keeps its roles.
  Result<void> add_rights(const sql::Access& rights, sql::Schema& schema) {
    MetadataView definitions{selected_.definitions};
    const auto present = read_roles(connection_.meta()), saved = how_.has_same_roles ? present : read_roles(definitions);
    if (!saved || !present) return std::unexpected(saved ? present.error() : saved.error());
    const sql::Access before = schema.access ? *schema.access : sql::Access{};
    sql::Access access = scope_ == Scope::tables ? before : sql::Access{before.next_role, before.secret, before.roles};
    RoleMap roles{*saved, *present};
    access.size_limit = before.size_limit;
    roles.copy_rights(rights, schema, access);
    for (std::string& warning : roles.warnings())
      if (std::ranges::count(warnings_, warning) == 0) warnings_.push_back(std::move(warning));
    if (access != before) schema.access = std::make_shared<const sql::Access>(std::move(access));
    return {};
  }

  /// Of the database that the saved key, or beginning of keys, belongs to; nullptr: that is not restored.
  const Renumbering* ids_of(BytesView saved) const {
    const auto found = ids_by_database_.find(codec::database_of_key(saved));
    return found == ids_by_database_.end() ? nullptr : found->second;
  }

  std::optional<Bytes> key_of(BytesView saved) const {
    const Renumbering* const ids = ids_of(saved);
    return ids != nullptr ? ids->key(saved) : std::nullopt;
  }

  Result<void> load(const KeySource& keys) {
    Markers markers{scope_ == Scope::everything, selected_.cluster == connection_.cluster()};
    for (const Target& target : targets_) markers.add_database(target.saved.number, target.number);
    Loader loader{connection_, how_, checkpoints_, lock_.lease()};
    auto size = watch_size();
    if (!size) return std::unexpected(size.error());
    const auto walk = [&](const KeySource::Visit& visit, const KeySource::Pause& pause) {
      const auto count = [&](Record& record, bool is_first) {
        if (size->is_counting() && record.value && key_of(record.key)) size->add(record.key.size() + record.value->size());
        return visit(record, is_first);
      };
      return keys.walk(count, pause);
    };
    return loader.run({keys.name, walk}, selected_, [this](BytesView saved) { return key_of(saved); }, markers);
  }

  /// A whole cluster returns as it was, so its limits are not watched.
  Result<SizeWatch> watch_size() {
    if (scope_ == Scope::everything) return SizeWatch{connection_, 0, {}, 0};
    Target& target = targets_.front();
    const auto present = target.drafts.settled();
    if (!present) return std::unexpected(present.error());
    const uint64_t saved = size_limit_in(target.saved.schema);
    return SizeWatch{connection_, target.number, target.saved.name, saved != 0 ? saved : size_limit_in(present->schema)};
  }

  /// The main database gets its settings by own_keys().
  Result<void> add_settings(GatheredTxn& all) {
    if (selected_.settings.empty() || targets_.front().number == 0) return {};
    const auto roles = read_roles(connection_.meta());
    if (!roles) return std::unexpected(roles.error());
    sql::AlsoInMeta write;
    auto added = sql::add_restored_defaults(connection_.meta(), selected_.settings, targets_.front().saved.name, *roles, write);
    std::ranges::move(write.compares, std::back_inserter(all.compares));
    std::ranges::move(write.ops, std::back_inserter(all.ops));
    return added;
  }

  /// The database's keys beside its schema.
  Result<std::vector<env::MetaOp>> own_keys(const Target& target) const {
    constexpr BytesView numbers_prefix = "rowid/";
    std::vector<env::MetaOp> ops;
    MetadataView numbers{selected_.numbers}, definitions{selected_.definitions};
    const auto marks = MetaOfDatabase{numbers, target.saved.number}.get().range(numbers_prefix, prefix_end(numbers_prefix));
    if (!marks) return std::unexpected(marks.error());
    for (const env::MetaEntry& mark : marks->entries) {
      const auto table = target.ids.id(std::strtoull(mark.key.c_str() + numbers_prefix.size(), nullptr, 10));
      if (table) ops.push_back({fmt::format("{}{}", numbers_prefix, *table), mark.value, {}, {}});
    }
    const bool keeps_roles = target.saved.number == 0 && scope_ != Scope::tables && scope_ != Scope::everything;
    for (const proto::MetaKey& listed : proto::meta_list) {
      const bool is_plain = listed.gives == proto::Gives::nothing && !listed.name.starts_with(proto::schema_prefix);
      if (scope_ == Scope::tables || !is_plain || listed.backup != proto::Backup::saved || listed.whose != proto::Whose::database)
        continue;
      const Bytes end = listed.name.ends_with('/') ? prefix_end(listed.name) : Bytes{};
      const auto saved = MetaOfDatabase{definitions, target.saved.number}.get().range(listed.name, end);
      if (!saved) return std::unexpected(saved.error());
      ops.push_back({Bytes{listed.name}, std::nullopt, end, {}});
      if (keeps_roles && listed.name.starts_with(sql::session_defaults_key)) continue;
      for (const env::MetaEntry& entry : saved->entries) ops.push_back({entry.key, entry.value, {}, {}});
    }
    if (!keeps_roles) return ops;
    const auto roles = read_roles(connection_.meta());
    const auto settings = roles ? sql::restored_defaults(definitions, *roles) : std::unexpected(roles.error());
    if (!settings) return std::unexpected(settings.error());
    ops.insert(ops.end(), settings->begin(), settings->end());
    return ops;
  }

  /// Rules about where the rows are kept; with everything, also the cluster's settings and names that it has not set itself.
  Result<std::vector<env::MetaOp>> cluster_keys() const {
    std::vector<env::MetaOp> ops;
    MetadataView definitions{selected_.definitions};
    const auto rules = definitions.range(policy::place_prefix, prefix_end(policy::place_prefix));
    if (!rules) return std::unexpected(rules.error());
    for (const policy::PlaceRule& saved : policy::read_place_rules(*rules)) {
      const Renumbering* const ids = ids_of(saved.prefix);
      const auto prefix = ids != nullptr ? ids->prefix(saved.prefix) : std::nullopt;
      if (!prefix) continue;
      policy::PlaceRule rule = saved;
      rule.prefix = *prefix;
      rule.by_region.clear();
      for (const Bytes& one : saved.by_region) {
        if (auto moved = ids->prefix(one)) rule.by_region.push_back(*std::move(moved));
      }
      ops.push_back({policy::place_key(rule.prefix), codec::encode(rule), {}, {}});
    }
    if (scope_ != Scope::everything) return ops;
    for (const BytesView prefix : {proto::config_prefix, "databases/name/"}) {
      const auto saved = definitions.range(prefix, prefix_end(prefix)),
                 present = connection_.meta().range(prefix, prefix_end(prefix));
      if (!saved || !present) return std::unexpected(saved ? present.error() : saved.error());
      for (const env::MetaEntry& entry : saved->entries) {
        const auto record =
            prefix == proto::config_prefix ? sql::DatabaseRecord{} : codec::decode<sql::DatabaseRecord>(entry.value);
        const bool is_free = !std::ranges::binary_search(present->entries, entry.key, {}, &env::MetaEntry::key);
        if (is_free && record && record->kind != sql::DatabaseKind::own) ops.push_back({entry.key, entry.value, {}, {}});
      }
    }
    return ops;
  }

  /// False: another change of the schema came first.
  Result<bool> gather(Target& target, Publishing how, GatheredTxn& all) {
    const auto draft = target.meta.get().range(target.ticket.key(), {});
    if (!draft) return std::unexpected(draft.error());
    if (draft->entries.empty() || draft->entries.front().mod_revision != target.ticket.seen)
      return fail(Code::try_again, "the restore was out of touch for too long, and was given up", "run it again");
    const auto before = target.drafts.settled();
    const auto now = before ? connection_.kv().now() : std::unexpected(before.error());
    const auto after = now ? joined(target, before->schema, *now) : std::unexpected(now.error());
    if (!after) return std::unexpected(after.error());
    // An empty database gets the same objects as in the rehearsal.
    const auto checked = how == Publishing::rehearsal || scope_ == Scope::tables ? check_definitions(*after) : Result<void>{};
    const auto open = checked ? target.gateway.make_way(*before, *after) : std::unexpected(checked.error());
    auto ops = open ? own_keys(target) : std::unexpected(open.error());
    if (!ops) return std::unexpected(ops.error());
    if (!*open) return false;
    ops->push_back({target.ticket.key(), std::nullopt, {}, {}});
    const MetaOfDatabase own{all, target.number};
    const auto saved =
        sql::SchemaStore{own.get()}.save(**open, *after, {}, {{{target.ticket.key(), target.ticket.seen}}, *std::move(ops)});
    return saved ? Result<bool>{true} : std::unexpected(saved.error());
  }

  Result<void> publish(Publishing how) {
    for (int attempt = 0; attempt < publish_attempts_max; ++attempt) {
      GatheredTxn all{connection_.meta()};
      auto ops = cluster_keys();
      if (!ops) return std::unexpected(ops.error());
      all.ops = *std::move(ops);
      if (auto added = add_settings(all); !added) return added;
      Result<bool> ready = true;
      for (auto target = targets_.begin(); ready.value_or(false) && target != targets_.end(); ++target)
        ready = gather(*target, how, all);
      if (!ready) return std::unexpected(ready.error());
      if (!*ready) continue;
      if (how == Publishing::rehearsal) all.compares.push_back({proto::schema_head_key, Revision{UINT64_MAX}});
      auto done = connection_.meta().large_txn(std::move(all.compares), std::move(all.ops));
      if (!done && done.error().code == Code::unknown_outcome)
        done.error().hint = "all tables are there, or none: look, before you run it again";
      if (!done) return std::unexpected(done.error());
      if (done->succeeded || how == Publishing::rehearsal) return {};
    }
    return fail(Code::try_again, "the schema keeps changing", "try again");
  }

  Connection& connection_;
  const Selected& selected_;
  const Scope scope_;
  const RestoreOptions& how_;
  const sql::CatalogOptions options_;
  Checkpoints checkpoints_;
  ClusterLock lock_;
  std::vector<std::string> warnings_;
  SharedLease shared_{connection_.meta()};
  std::deque<Target> targets_;
  std::map<uint64_t, const Renumbering*> ids_by_database_;  // by the saved number
  bool ending_ = false;
  bool ended_ = false;
};

KeySource keys_in(Archive& archive, const Selected& selected) {
  const auto walk = [&](const KeySource::Visit& visit, const KeySource::Pause& pause) {
    cli::Progress progress{"ddb-backup", "keys"};
    return archive.walk_keys(selected.at, visit, [&](const Position& position) {
      progress.update(position.records, selected.records);
      return pause(position);
    });
  };
  return {archive.name(), walk};
}

/// A sequence or counter that the cluster still has must not give the numbers of restored rows again: it may have been restarted.
Result<void> advance_counter(Connection& connection, const Selected& selected, sql::RowIds& ids, const TablePair& tables) {
  const auto was = sql::Sequence::of(tables.first).value_or(sql::Sequence{}),
             is = sql::Sequence::of(tables.second).value_or(sql::Sequence{});
  if (is.cycle || was.origin() != is.origin() || (was.increment > 0) != (is.increment > 0)) return {};
  MetadataView numbers{selected.numbers};
  const MetaOfDatabase saved{numbers, selected.databases.front().number};
  const auto last = sql::RowIds{saved.get(), connection.kv(), 0}.last(tables.first.id);
  if (!last || !*last) return last ? Result<void>{} : std::unexpected(last.error());
  // A plain rowid that is taken is drawn again, so the blocks that gateways have may stay.
  const sql::Table& table = tables.second;
  const bool is_plain = !table.autoincrement && !sql::has_key_sequence(table) && !sql::Sequence::of(table);
  return is_plain ? ids.observe(table.id, **last, false) : ids.advance(table.id, **last);
}

Result<void> advance_counters(Connection& connection, const Selected& selected, uint64_t number,
                              const std::vector<TablePair>& kept) {
  if (kept.empty()) return {};
  const auto database = connection.open_database(number);
  if (!database) return std::unexpected(database.error());
  Result<void> done;
  for (auto tables = kept.begin(); done && tables != kept.end(); ++tables)
    done = advance_counter(connection, selected, (*database)->catalog().row_ids(), *tables);
  (*database)->close();
  return done;
}

/// Gives `selected.whole` the rights of the partitions that return, for the cluster's `roles`. Returns the warnings.
Result<std::vector<std::string>> map_partition_rights(Selected& selected, const std::vector<std::string>& names,
                                                      const sql::Access& roles) {
  if (names.empty() || !selected.whole.access) return {};
  MetadataView definitions{selected.definitions};
  const auto saved_roles = read_roles(definitions);
  if (!saved_roles) return std::unexpected(saved_roles.error());
  std::set<uint64_t> ids;
  for (const std::string& name : names) ids.insert(selected.whole.find_view(name)->id);
  RoleMap map{*saved_roles, roles};
  sql::Access mapped;
  map.copy_rights(rights_on(*selected.whole.access, [&](uint64_t id) { return ids.contains(id); }), selected.whole, mapped);
  selected.whole.access = std::make_shared<const sql::Access>(std::move(mapped));
  return map.warnings();
}

/// J44. Chooses the objects again if their definitions have to change for the database.
Result<void> fit_definitions(Selected& selected, const Wanted& wanted, const sql::Schema& present) {
  sql::Schema& chosen = selected.databases.front().schema;
  auto whole = wanted.fit_definitions ? wanted.fit_definitions(selected.whole, chosen, present) : std::nullopt;
  if (!whole || !*whole) return whole ? Result<void>{} : std::unexpected(whole.error());
  std::vector<std::string> names;  // a named function may have another one now
  for (const std::string& name : wanted.tables) names.emplace_back((*whole)->relation_name(selected.whole.relation_id(name)));
  selected.whole = **std::move(whole);
  auto again = choose_objects(selected.whole, names, wanted.as, shown(selected.at), wanted.rename_policy);
  if (!again) return std::unexpected(again.error());
  chosen = std::move(again->schema);
  selected.needed = std::move(again->needed);
  return {};
}

/// As fit_objects(), by J43. Rows alone need nothing else from the backup.
Result<FittedObjects> fit_exactly(Connection& connection, const Selected& selected, const sql::Schema& present, uint64_t number,
                                  bool merges) {
  const auto roles = read_roles(connection.meta());
  if (!roles) return std::unexpected(roles.error());
  const Exactness exactness{selected, *roles, selected.cluster == connection.cluster()};
  if (auto same = exactness.check_names(present, number); !same) return std::unexpected(same.error());
  auto fitted = fit_objects({selected.databases.front().schema, selected.needed}, present, merges);
  if (!fitted) return fitted;
  for (const TablePair& tables : fitted->kept)  // this would refuse without --exact too, so it is the first thing to say
    if (auto can = sql::Sequence::of(tables.first) ? Result<void>{} : check_refill(tables); !can)
      return std::unexpected(can.error());
  const auto is_named = [&](const auto& entry) { return !selected.needed.contains(entry.first); };
  if (fitted->partitions.empty() && std::ranges::none_of(fitted->fresh.tables, is_named) &&
      std::ranges::none_of(fitted->fresh.objects(), is_named))
    fitted->fresh = {};
  const auto same = exactness.check_objects(*fitted, present, number);
  return same ? fitted : std::unexpected(same.error());
}

/// First the objects that the database lacks, because the rows that go into its own tables may refer to them.
Result<Restored> restore_tables(Connection& connection, Archive& archive, const Wanted& wanted, const RestoreOptions& options,
                                Selected selected) {
  DatabaseSchema& saved = selected.databases.front();
  auto number = database_number(connection.meta(), saved.name);
  if (!number && number.error().code == Code::not_found)
    number.error().hint = "CREATE DATABASE makes it, and --into names another; without --table all of it is restored";
  const auto present =
      number ? sql::SchemaStore{MetaOfDatabase{connection.meta(), *number}.get()}.load() : std::unexpected(number.error());
  if (!present) return std::unexpected(present.error());
  if (auto fit = fit_definitions(selected, wanted, present->schema); !fit) return std::unexpected(fit.error());
  auto fitted = wanted.exact ? fit_exactly(connection, selected, present->schema, *number, wanted.missing)
                             : fit_objects({saved.schema, selected.needed}, present->schema, wanted.missing);
  if (!fitted) return std::unexpected(fitted.error());
  Restored restored{.at = selected.at, .databases = 1};
  for (const auto& [id, table] : saved.schema.tables) restored.tables += selected.needed.contains(id) ? 0 : 1;
  for (const auto& [root, partitions] : fitted->wanted_rows) restored.tables += partitions.size();
  std::vector<TablePair> refilled = fitted->kept;
  std::erase_if(refilled, [](const TablePair& tables) { return sql::Sequence::of(tables.first).has_value(); });
  const bool has_same_ids = selected.cluster == connection.cluster() && *number == saved.number;
  auto referrers =
      wanted.exact ? referrers_of(saved.schema, selected.whole, present->schema, has_same_ids) : std::vector<TablePair>{};
  for (const TablePair& tables : referrers)
    if (auto same = has_same_ids ? check_column_names(tables) : Result<void>{}; !same) return std::unexpected(same.error());
  for (const auto* const pairs : {&refilled, &referrers})
    for (const TablePair& tables : *pairs)
      if (auto can = check_refill(tables); !can) return std::unexpected(can.error());
  const auto roles = fitted->partitions.empty() ? sql::Access{} : read_roles(connection.meta());
  const auto warnings = roles ? map_partition_rights(selected, fitted->partitions, *roles) : std::unexpected(roles.error());
  if (!warnings) return std::unexpected(warnings.error());
  const PartitionReturn partitions{selected.whole, *roles, fitted->partitions, wanted.plan_partition};
  if (auto can = partitions.check(present->schema); !can) return std::unexpected(can.error());
  if (auto done = wanted.as.empty() ? advance_counters(connection, selected, *number, fitted->kept) : Result<void>{}; !done)
    return std::unexpected(done.error());
  saved.schema = std::move(fitted->fresh);
  const bool publishes = has_objects(saved.schema);
  if (auto done =
          publishes ? Restorer{connection, selected, Scope::tables, options}.run(keys_in(archive, selected)) : Result<void>{};
      !done)
    return std::unexpected(done.error());
  const auto with_parents_checked = [&]() -> Result<Restored> {
    const auto check = [&](sql::Session& session) { return check_parents(session, saved.schema); };
    const auto checked = wanted.exact && publishes ? connection.with_session(*number, check) : Result<void>{};
    return checked ? Result<Restored>{restored} : std::unexpected(checked.error());
  };
  if (refilled.empty() && referrers.empty()) return with_parents_checked();
  const bool has_referrers = !referrers.empty();
  std::vector<std::string> new_tables;
  for (const auto& [id, table] : saved.schema.tables) new_tables.push_back(table.name);
  SizeWatch size{connection, *number, saved.name, size_limit_in(present->schema)};
  auto added = refill(
      connection, archive, selected.at,
      {*number, std::move(refilled), std::move(fitted->wanted_rows), std::bind_front(&PartitionReturn::define, &partitions),
       std::bind_front(&SizeWatch::add, &size), wanted.exact, std::move(referrers), std::move(new_tables)});
  if (!added && publishes)
    connection.note("the tables that did not exist are restored; the same command can be run again with only the others");
  if (!added && publishes && has_referrers)
    connection.note("references to their rows that ON DELETE has overwritten return only if they are dropped and restored again");
  if (!added) return std::unexpected(added.error());
  for (const std::string& warning : *warnings) connection.note(warning);
  restored.added_rows = added->rows;
  if (added->lacks.empty()) return with_parents_checked();
  if (const auto checked = with_parents_checked(); !checked) connection.note(to_string(checked.error()));
  return fail(Code::refused, "the missing rows are restored, but " + brief_list(added->lacks, ", and "),
              "restore that table beside the present one with --as, and choose its rows by hand");
}

void note_expiry_rules(const Connection& connection, const Selected& selected) {
  std::vector<std::string> names;
  for (const DatabaseSchema& database : selected.databases)
    for (const auto& [id, table] : database.schema.tables)
      if (!sql::expiry_rules(table).empty()) names.push_back(table.name);
  if (!names.empty())
    connection.note(fmt::format(
        "upkeep deletes the restored rows of {} that have expired: to keep them, run ddb-oracle put config/expire_interval 0",
        brief_list(names, ", ")));
}

}  // namespace

Result<Restored> restore(Connection& connection, Archive& archive, const Wanted& wanted, const RestoreOptions& options) {
  auto selected = select(archive, wanted);
  if (!selected) return std::unexpected(selected.error());
  if (wanted.scope() == Scope::tables) note_expiry_rules(connection, *selected);
  if (wanted.scope() == Scope::tables) return restore_tables(connection, archive, wanted, options, *std::move(selected));
  if (wanted.exact && wanted.scope() == Scope::database) {
    const auto roles = read_roles(connection.meta());
    if (!roles) return std::unexpected(roles.error());
    const Exactness exactness{*selected, *roles, selected->cluster == connection.cluster()};
    if (auto same = exactness.check_roles(selected->databases.front().schema); !same) return std::unexpected(same.error());
  }
  if (auto done = Restorer{connection, *selected, wanted.scope(), options}.run(keys_in(archive, *selected)); !done)
    return std::unexpected(done.error());
  Restored restored{selected->at, selected->databases.size()};
  for (const DatabaseSchema& database : selected->databases) restored.tables += database.schema.tables.size();
  return restored;
}

Result<void> restore_database(Connection& connection, const Selected& selected, const KeySource& keys,
                              const RestoreOptions& options) {
  return Restorer{connection, selected, Scope::database, options}.run(keys);
}

}  // namespace ddb::backup
