#include "backup/restore.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "backup/renumbering.hpp"
#include "cli/progress.hpp"
#include "codec/archive.hpp"
#include "policy/place_rules.hpp"
#include "proto/meta_list.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/drafts.hpp"

namespace ddb::backup {

namespace {

constexpr size_t sorted_bytes_max = 4 << 20;
constexpr int publish_attempts_max = 20;  // against others' changes of the schema

/// Gathers the transactions of several databases, to be sent as one.
class Gathered final : public env::Meta {
 public:
  Result<env::MetaTxnResult> txn(std::vector<env::MetaCompare> more_compares, std::vector<env::MetaOp> more_ops) override {
    std::ranges::move(more_compares, std::back_inserter(compares));
    std::ranges::move(more_ops, std::back_inserter(ops));
    return env::MetaTxnResult{true, Revision{1}};
  }
  Result<env::MetaRange> range(BytesView, BytesView) override { return only_gathers(); }
  Result<LeaseId> grant(uint64_t) override { return only_gathers(); }
  Result<void> keep_alive(LeaseId) override { return only_gathers(); }
  Result<void> revoke(LeaseId) override { return only_gathers(); }

  std::vector<env::MetaCompare> compares;
  std::vector<env::MetaOp> ops;

 private:
  static std::unexpected<Error> only_gathers() { return fail(Code::internal, "a restore reads what it has yet to write"); }
};

/// Takes the writes of one segment after the other, and gives them to a load in the order of keys, the last one of each key.
class SortedLoad {
 public:
  explicit SortedLoad(env::Kv& kv) : load_{kv.load()} {}

  /// `is_new`: nothing has been written to the key.
  Result<void> add(Bytes key, std::optional<Bytes> value, bool is_new) {
    bytes_ += key.size() + (value ? value->size() : 0) + sizeof(env::Write);
    const auto [at, added] = writes_.try_emplace(std::move(key));
    is_new = added ? is_new : at->second.kind == env::WriteKind::insert;
    if (value) {
      at->second = {is_new ? env::WriteKind::insert : env::WriteKind::put, {}, *std::move(value)};
    } else {
      at->second = {env::WriteKind::erase, {}, {}};
    }
    return bytes_ < sorted_bytes_max ? Result<void>{} : flush();
  }

  Result<void> finish() {
    if (auto flushed = flush(); !flushed) return flushed;
    return load_->finish();
  }

 private:
  Result<void> flush() {
    std::vector<env::Write> writes;
    while (!writes_.empty()) {
      auto node = writes_.extract(writes_.begin());
      writes.push_back({node.mapped().kind, std::move(node.key()), std::move(node.mapped().value)});
    }
    bytes_ = 0;
    return load_->write(std::move(writes));
  }

  const std::unique_ptr<env::KvLoad> load_;
  std::map<Bytes, env::Write> writes_;
  size_t bytes_ = 0;
};

/// A database that is restored into. The restore is one of its gateways, with a transaction that makes tables: so others clear up after
/// it if it dies (sql/catalog/drafts.hpp).
struct Target {
  Target(Connection& connection, const sql::CatalogOptions& options, const DatabaseSchema& the_saved, uint64_t the_number)
      : saved{the_saved},
        number{the_number},
        meta{connection.meta(), number},
        gateway{meta.get(), options},
        drafts{meta.get(), connection.kv(), gateway, options.sleep},
        ids{saved.schema} {}

  const DatabaseSchema& saved;
  const uint64_t number;
  const MetaOfDatabase meta;
  sql::GatewaySchema gateway;
  sql::Drafts drafts;
  sql::DraftTicket ticket;
  Renumbering ids;
};

bool has_objects(const sql::Schema& schema) { return !schema.tables.empty() || !schema.views.empty() || !schema.open.empty(); }

std::unexpected<Error> not_empty(const std::string& database) {
  return fail(Code::exists, database.empty() ? "the cluster has tables already" : "database " + database + " has tables already",
              "restore into a new cluster, or single tables with --table");
}

class Restorer {
 public:
  Restorer(Connection& connection, const Selected& selected, bool whole)
      : connection_{connection}, selected_{selected}, whole_{whole} {
    options_.now = net::Loop::now;
    options_.sleep = [this](Duration time) { connection_.sleep(time); };
    options_.warning = [this](const std::string& line) { connection_.note(line); };
  }

  Result<void> run(Archive& archive) {
    connection_.spawn([this] { keep_leases(); });
    auto done = prepare();
    if (done) done = publish(Publishing::rehearsal);
    const bool loads = done.has_value();
    if (done) done = load(archive);
    if (done) done = publish(Publishing::for_good);
    for (Target& target : targets_) {
      // Where this fails, gateways do it.
      if (!done) (void)target.drafts.discard(target.ticket, 0, loads);
      if (done) (void)target.drafts.settled();  // whoever asks for the tables now finds them
    }
    for (ending_ = true; !ended_;) connection_.sleep(options_.refresh_interval / 10);
    for (Target& target : targets_) target.gateway.leave();
    return done;
  }

 private:
  /// A rehearsal changes no table. It finds out before the rows are loaded what the oracle would refuse: a name, a size, a certificate.
  enum class Publishing : uint8_t { rehearsal, for_good };

  void keep_leases() {
    for (; !ending_; connection_.sleep(options_.refresh_interval)) {
      for (Target& target : targets_) {
        if (target.gateway.lease()) (void)target.gateway.tick();
      }
    }
    ended_ = true;
  }

  Result<uint64_t> find_database(const std::string& name) {
    if (whole_ && !name.empty()) {
      const auto made = sql::Databases{connection_.meta()}.create(name);
      if (!made && made.error().code != Code::exists) return std::unexpected(made.error());
    }
    auto number = database_number(connection_.meta(), name);
    if (!number && number.error().code == Code::not_found) number.error().hint = "CREATE DATABASE makes it";
    if (!number || *number != 0 || name.empty()) return number;
    return fail(Code::exists,
                fmt::format("a client has used {} as a name of the main database, and in the backup it is another one", name),
                fmt::format("stop the clients, and run ddb-oracle del --yes databases/name/{}", name));
  }

  Result<void> prepare() {
    if (whole_) {
      const auto present = read_schemas(connection_.meta());
      if (!present) return std::unexpected(present.error());
      for (const DatabaseSchema& database : *present) {
        if (has_objects(database.schema)) return not_empty(database.name);
      }
    }
    for (const DatabaseSchema& saved : selected_.databases) {
      const auto number = find_database(saved.name);
      if (!number) return std::unexpected(number.error());
      Target& target = targets_.emplace_back(connection_, options_, saved, *number);
      if (auto held = target.gateway.ensure_lease(); !held) return held;
      if (auto swept = target.drafts.sweep(); !swept) return swept;
      const auto block = target.drafts.reserve(target.ticket, std::max<uint64_t>(target.ids.count(), 1));
      if (!block) return std::unexpected(block.error());
      target.ids.begin_at(block->first);
    }
    return {};
  }

  /// The next version of `schema`, with the restored objects.
  Result<sql::Schema> joined(const Target& target, sql::Schema schema, Timestamp now) const {
    if (whole_ && has_objects(schema)) return not_empty(target.saved.name);
    sql::Schema objects = target.ids.objects(++schema.version, now);
    for (const auto& [id, table] : objects.tables) {
      if (schema.find_table(table.name) != nullptr)
        return fail(Code::exists, "table " + table.name + " exists already",
                    "drop it first, or give the restored one another name with --as");
    }
    const sql::Schema before = schema;
    schema.tables.merge(objects.tables);
    schema.views.merge(objects.views);
    schema.triggers.merge(objects.triggers);
    if (whole_) schema.open = std::move(objects.open);
    if (objects.access) schema.access = std::move(objects.access);
    if (auto alone = sql::leaves_migration_alone(before, schema); !alone) return std::unexpected(alone.error());
    if (const auto shadow = sql::ShadowCatalog::open(schema); !shadow) return std::unexpected(shadow.error());
    return schema;
  }

  std::optional<Bytes> key_of(BytesView saved) const {
    for (const Target& target : targets_) {
      if (auto key = target.ids.key(saved)) return key;
    }
    return std::nullopt;
  }

  /// J14: of each key the newest record at or below the moment.
  Result<void> load(Archive& archive) {
    SortedLoad load{connection_.kv()};
    cli::Progress progress{"ddb-backup", "keys"};
    uint64_t count = 0;
    bool is_full = false;
    Bytes taken;
    const auto head = [&](const Head& next) -> Result<void> {
      is_full = !next.from;
      taken.clear();
      return {};
    };
    const auto records = [&](std::vector<Record>& all) -> Result<void> {
      for (Record& record : all) {
        if (record.ts > selected_.at || record.key == taken) continue;
        taken = std::move(record.key);
        auto key = key_of(taken);
        if (!key) continue;
        if (auto added = load.add(*std::move(key), std::move(record.value), is_full); !added) return added;
        ++count;
      }
      progress.update(count);
      connection_.sleep({});  // for keep_leases(), while nothing is loaded
      return {};
    };
    if (auto walked = archive.walk(selected_.at, {head, records}); !walked) return walked;
    return load.finish();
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
    for (const proto::MetaKey& listed : proto::meta_list) {
      const bool is_plain = listed.gives == proto::Gives::nothing && !listed.name.starts_with(proto::schema_prefix);
      if (!whole_ || !is_plain || listed.backup != proto::Backup::saved || listed.whose != proto::Whose::database) continue;
      const Bytes end = listed.name.ends_with('/') ? prefix_end(listed.name) : Bytes{};
      const auto saved = MetaOfDatabase{definitions, target.saved.number}.get().range(listed.name, end);
      if (!saved) return std::unexpected(saved.error());
      ops.push_back({Bytes{listed.name}, std::nullopt, end, {}});
      for (const env::MetaEntry& entry : saved->entries) ops.push_back({entry.key, entry.value, {}, {}});
    }
    return ops;
  }

  /// Rules about where rows are kept, and the cluster's settings and names that it has not set itself.
  Result<std::vector<env::MetaOp>> cluster_keys() const {
    std::vector<env::MetaOp> ops;
    MetadataView definitions{selected_.definitions};
    const auto rules = definitions.range(policy::place_prefix, prefix_end(policy::place_prefix));
    if (!rules) return std::unexpected(rules.error());
    for (const policy::PlaceRule& saved : policy::read_place_rules(*rules)) {
      for (const Target& target : targets_) {
        const auto prefix = target.ids.prefix(saved.prefix);
        if (!prefix) continue;
        policy::PlaceRule rule = saved;
        rule.prefix = *prefix;
        rule.by_region.clear();
        for (const Bytes& one : saved.by_region) {
          if (auto moved = target.ids.prefix(one)) rule.by_region.push_back(*std::move(moved));
        }
        ops.push_back({policy::place_key(rule.prefix), codec::encode(rule), {}, {}});
      }
    }
    for (const BytesView prefix : {proto::config_prefix, "databases/name/"}) {
      const auto saved = definitions.range(prefix, prefix_end(prefix)),
                 present = connection_.meta().range(prefix, prefix_end(prefix));
      if (!saved || !present) return std::unexpected(saved ? present.error() : saved.error());
      for (const env::MetaEntry& entry : saved->entries) {
        const auto record =
            prefix == proto::config_prefix ? sql::DatabaseRecord{} : codec::decode<sql::DatabaseRecord>(entry.value);
        const bool is_free = std::ranges::count(present->entries, entry.key, &env::MetaEntry::key) == 0;
        if (is_free && record && record->kind != sql::DatabaseKind::own) ops.push_back({entry.key, entry.value, {}, {}});
      }
    }
    return ops;
  }

  /// False: another change of the schema came first.
  Result<bool> gather(Target& target, Gathered& all) {
    const auto draft = target.meta.get().range(target.ticket.key(), {});
    if (!draft) return std::unexpected(draft.error());
    if (draft->entries.empty())
      return fail(Code::try_again, "the restore was out of touch for too long, and was given up", "run it again");
    const auto before = target.drafts.settled();
    const auto now = before ? connection_.kv().now() : std::unexpected(before.error());
    const auto after = now ? joined(target, before->schema, *now) : std::unexpected(now.error());
    const auto open = after ? target.gateway.make_way(*before, *after) : std::unexpected(after.error());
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
      Gathered all;
      auto ops = whole_ ? cluster_keys() : std::vector<env::MetaOp>{};
      if (!ops) return std::unexpected(ops.error());
      all.ops = *std::move(ops);
      Result<bool> ready = true;
      for (auto target = targets_.begin(); ready.value_or(false) && target != targets_.end(); ++target)
        ready = gather(*target, all);
      if (!ready) return std::unexpected(ready.error());
      if (!*ready) continue;
      if (how == Publishing::rehearsal) all.compares.push_back({proto::schema_head_key, Revision{UINT64_MAX}});
      auto done = connection_.meta().txn(std::move(all.compares), std::move(all.ops));
      if (!done && done.error().code == Code::unknown_outcome)
        done.error().hint = "all tables are there, or none: look, before you run it again";
      if (!done && done.error().code == Code::too_long) done.error().hint = "restore some tables at a time, with --table";
      if (!done) return std::unexpected(done.error());
      if (done->succeeded || how == Publishing::rehearsal) return {};
    }
    return fail(Code::try_again, "the schema keeps changing", "try again");
  }

  Connection& connection_;
  const Selected& selected_;
  const bool whole_;
  sql::CatalogOptions options_;
  std::list<Target> targets_;
  bool ending_ = false;
  bool ended_ = false;
};

}  // namespace

Result<Restored> restore(Connection& connection, Archive& archive, const Wanted& wanted) {
  const auto selected = select(archive, wanted);
  if (!selected) return std::unexpected(selected.error());
  if (auto done = Restorer{connection, *selected, wanted.tables.empty()}.run(archive); !done)
    return std::unexpected(done.error());
  Restored restored{selected->at, selected->databases.size()};
  for (const DatabaseSchema& database : selected->databases) restored.tables += database.schema.tables.size();
  return restored;
}

}  // namespace ddb::backup
