#include "sql/catalog/regrouper.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "policy/place_rules.hpp"
#include "sql/catalog/rowid_floors.hpp"
#include "sql/catalog/schema_change.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema/group_layout.hpp"
#include "sql/schema/rowid_layout.hpp"

namespace ddb::sql {

namespace {

using GroupAction = GroupRequest::Action;

/// Equal tenants must have equal keys. Numbers do, whatever their type.
bool have_like_tenants(const Table& a, const Table& b) {
  const auto kind = [](const Table& table) {
    const Column& tenant = *table.column(table.group->tenant);
    const KeyColumn& part = table.key_columns().front();
    const bool is_citext = part.collation == Collation::of_type && tenant.collation == Collation::nocase;  // same keys in ASCII
    return std::pair{std::min(tenant.affinity, Affinity::numeric), is_citext ? tenant.collation : part.collation};
  };
  return kind(a) == kind(b);
}

/// The id of the requested group; zero if it has no table. refused: `joining` does not fit the others.
Result<uint64_t> find_group_for(const Table& joining, const Schema& schema) {
  uint64_t found = 0;
  for (const auto& [id, table] : schema.tables) {
    for (const Table* peer : grouped_copies(table)) {
      if (peer->group->tenant == 0 || !same_name(peer->group->name, joining.group->name)) continue;
      found = peer->group->id;
      if (id == joining.id || have_like_tenants(*peer, joining)) continue;
      return fail(Code::refused, "the tenant columns of " + peer->name + " and " + joining.name + " differ in type or collation",
                  "give them the same, or use two groups");
    }
  }
  return found;
}

/// The table in the requested layout, with new ids from `schema` for its rows and indexes.
Result<Table> regrouped_copy(const GroupRequest& request, const GroupRequest::Member& member, Schema& schema) {
  const Table* const table = schema.find_table(member.table);
  if (table == nullptr) return std::unexpected(no_such_table(member.table));
  Table copy = *table;
  copy.second.clear();
  leave_group(copy);
  if (request.action != GroupAction::ungroup) {
    if (table->text || Sequence::of(*table))
      return fail(
          Code::refused,
          table->name + (table->text ? " is a full-text table" : " is a sequence") + ", which cannot be grouped or spread",
          "leave it out");
    const Column* const tenant = request.action == GroupAction::group ? table->find_column(member.tenant) : nullptr;
    if (request.action == GroupAction::group && tenant == nullptr)
      return std::unexpected(no_such_column(table->name + "." + member.tenant));
    if (tenant != nullptr && tenant->generated != Generated::no)
      return fail(Code::refused, "the generated column " + table->name + "." + tenant->name + " cannot be a tenant",
                  "name an ordinary column");
    store_by_key(copy);
    uint64_t first = 0;  // the key index comes first, so that a duplicate key is reported before other violations
    enter_group(copy, {.name = request.name, .tenant = tenant != nullptr ? tenant->id : 0}, first);
    const auto group = tenant != nullptr ? find_group_for(copy, schema) : uint64_t{0};
    if (!group) return std::unexpected(group.error());
    copy.group->id = *group != 0 ? *group : request.id != 0 ? request.id : schema.next_id++;
  }
  copy.rows = schema.next_id++;
  for (Index& index : copy.indexes) index.id = schema.next_id++;
  return copy;
}

/// A rule names keys of the table's own, and would silently lose its rows.
Result<void> check_unplaced(env::Meta& cluster, const Table& table) {
  Bytes prefix;
  codec::append_prefix_id(prefix, table.id);
  const Bytes key = policy::place_key(prefix);
  const auto rules = cluster.range(key, prefix_end(key));
  if (!rules) return std::unexpected(rules.error());
  if (rules->entries.empty()) return {};
  return fail(Code::refused, "table " + table.name + " has a placement rule, which would not hold in a group",
              "drop it with ddb-split place --drop, and place the group or its tenants afterwards");
}

/// One request under way.
class Regrouping {
 public:
  /// `resumed`: the rows id of the copy that an abandoned move leads to; it takes no step once the table has no such copy. Zero: a new request.
  Regrouping(const Regrouper::Context& context, const GroupRequest& request, uint64_t resumed = 0)
      : context_{context}, request_{request}, resumed_{resumed} {}

  Result<void> run() {
    constexpr int rounds_max = 32;  // eleven suffice, unless another gateway has the opposite request
    for (int round = 0; round < rounds_max; ++round) {
      auto done = context_.changer.change_tables([&](Schema& after, auto& dropped) { return step_all(after, dropped); });
      if (done) note_copies();
      if (done && !has_stepped_) {
        if (waiting_.empty()) return outcome_;
        done = prepare_all();
      }
      if (done) continue;
      const bool is_lasting = is_lasting_failure(done.error());
      if (round > 0 && !is_lasting)
        done.error().hint = "upkeep finishes the move, or repeat the PRAGMA; the tables can be used meanwhile";
      if (round == 0 || !is_lasting || !outcome_) return done;
      outcome_ = std::move(done);
    }
    return contested();
  }

 private:
  static std::unexpected<Error> contested() {
    return fail(Code::try_again, "another session is moving or has dropped one of the tables",
                "see PRAGMA table_groups, and try again");
  }

  bool has_layout(const Table& table, const GroupRequest::Member& member) const {
    if (!table.group) return request_.action == GroupAction::ungroup;
    const Column* const tenant = table.column(table.group->tenant);
    if (tenant == nullptr) return request_.action == GroupAction::spread;
    return request_.action == GroupAction::group && same_name(table.group->name, request_.name) &&
           same_name(tenant->name, member.tenant);
  }

  /// JB8: once a table has a copy in the requested layout, the request is about that copy alone.
  void note_copies() {
    for (const GroupRequest::Member& member : request_.members) {
      const Table* const table = settled_.find_table(member.table);
      if (table != nullptr && has_layout(newer_copy(*table), member))
        copies_.try_emplace(member.table, table->id, newer_copy(*table).rows);
    }
  }

  Result<bool> step_all(Schema& after, std::vector<env::KeySpan>& dropped) {
    has_stepped_ = false;
    waiting_.clear();
    for (const GroupRequest::Member& member : request_.members) {
      const Table* const table = after.find_table(member.table);
      if (table == nullptr && outcome_) return std::unexpected(no_such_table(member.table));
      if (table == nullptr) continue;
      Table& edited = after.tables.edit(table->id);
      const auto stepped = step(edited, member, after, dropped);
      if (!stepped) return stepped;
      if (*stepped) edited.version = after.version;
      has_stepped_ = has_stepped_ || *stepped;
    }
    settled_ = after;
    return has_stepped_;
  }

  /// False: the table is done, or waits for prepare_all().
  Result<bool> step(Table& table, const GroupRequest::Member& member, Schema& after, std::vector<env::KeySpan>& dropped) {
    if (resumed_ != 0 && newer_copy(table).rows != resumed_) return false;
    if (const auto own = copies_.find(member.table);
        own != copies_.end() && own->second != std::pair{table.id, newer_copy(table).rows})
      return outcome_ ? Result<bool>{contested()} : false;
    const bool stays = !outcome_ || has_layout(table, member);
    if (table.second.empty()) return stays ? false : add_copy(table, member, after);
    if (!is_regrouping(table))
      return fail(Code::try_again, "table " + table.name + " is being clustered by its new primary key",
                  "try again when that has finished");
    const bool rises = !stays && has_layout(table.second.front(), member);
    if (table.second_state == IndexState::delete_only) {
      if (rises) {
        table.second_state = IndexState::write_only;
      } else {
        std::ranges::move(row_and_index_spans(table.second.front()), std::back_inserter(dropped));
        table.second.clear();
      }
      return true;
    }
    if (prepared_[table.id] != table.version) {
      waiting_.emplace_back(table.id, rises);
      return false;
    }
    if (rises) {
      Table old = std::exchange(table, Table{table.second.front()});
      old.second.clear();
      table.second = {std::move(old)};
    }
    table.second_state = rises ? IndexState::write_only : IndexState::delete_only;
    return true;
  }

  Result<bool> add_copy(Table& table, const GroupRequest::Member& member, Schema& after) const {
    if (std::ranges::any_of(table.indexes, [](const Index& index) { return index.state != IndexState::public_; }))
      return fail(Code::try_again, "an index of table " + table.name + " is being built", "try again when it is there");
    auto copy = regrouped_copy(request_, member, after);
    if (!copy) return std::unexpected(copy.error());
    copy->version = after.version;
    table.second = {*std::move(copy)};
    table.second_state = IndexState::delete_only;
    return true;
  }

  /// The work that needs all gateways to write both copies (SC1). It counts only while the table keeps its version.
  Result<void> prepare_all() {
    for (const auto& [id, rises] : waiting_) {
      const Table& table = settled_.tables.at(id);
      // SC20: the old copy's keys have caught explicit rowids within leased blocks so far.
      const bool loses_rowid_key =
          (table.prepends_tenant() && table.primary_key.empty()) || table.second.front().has_key_beside_rowid();
      if (auto done = rises ? backfill(table) : loses_rowid_key ? context_.floors.revoke_all(id) : Result<void>{}; !done)
        return done;
      prepared_[id] = table.version;
    }
    return {};
  }

  Result<void> backfill(const Table& table) const {
    const auto guard = [&]() -> Result<void> {
      if (auto held = context_.gateway.ensure_lease(); !held) return held;
      const auto now = context_.gateway.schema();
      return now->tables.contains(table.id) && now->tables.at(table.id).version == table.version ? Result<void>{} : contested();
    };
    const auto watch =
        context_.changer.watches().resumed("move of " + table.name, table, 1, guard, table.second.front().rows, table.version);
    const auto filled =
        watch ? backfill_second(context_.kv, settled_, table, context_.backfill_rows, *watch) : std::unexpected(watch.error());
    const auto now = context_.gateway.schema();
    const bool is_overtaken = now->tables.contains(table.id) && now->tables.at(table.id).rows == table.second.front().rows;
    return is_overtaken ? Result<void>{} : filled;
  }

  const Regrouper::Context& context_;
  const GroupRequest& request_;
  const uint64_t resumed_;
  Result<void> outcome_;                                         // after an error, the second copies are taken away
  std::map<uint64_t, uint64_t> prepared_;                        // versions, by table
  std::map<std::string, std::pair<uint64_t, uint64_t>> copies_;  // the ids of table and rows, by name
  // Of the last round.
  bool has_stepped_ = false;
  std::vector<std::pair<uint64_t, bool>> waiting_;  // tables, and whether their second copy is the wanted one
  Schema settled_;
};

}  // namespace

Result<void> check_cluster_knows_groups(env::Kv& kv) {
  const auto txn = kv.begin({});
  if (!txn) return std::unexpected(txn.error());
  env::KeySpan span = span_of_prefix(codec::group_prefix(codec::system_table));
  span.member = codec::probed_member;
  const auto page = (*txn)->scan({.span = std::move(span)});
  if (page) return {};
  // UP4: an older node cannot decode the request, and a newer one holds it back as it does a long key.
  const Code code = page.error().code;
  if (code != Code::bad_data && code != Code::usage && code != Code::too_long) return std::unexpected(page.error());
  return fail(Code::refused, "table groups cannot be used while the cluster may go back to an earlier release",
              "once all machines have this release, run ddb-oracle upgrade");
}

Result<void> Regrouper::check(const GroupRequest& request, const Schema& schema) const {
  const bool joins = request.action != GroupAction::ungroup;
  Schema after = schema;
  for (const GroupRequest::Member& member : request.members) {
    auto copy = regrouped_copy(request, member, after);
    if (!copy) return std::unexpected(copy.error());
    Table& table = after.tables.edit(copy->id);
    if (auto free = joins && !table.group ? check_unplaced(context_.cluster, table) : Result<void>{}; !free) return free;
    table.second = {*std::move(copy)};
  }
  return joins ? check_cluster_knows_groups(context_.kv) : Result<void>{};
}

Result<void> Regrouper::run(const GroupRequest& request) const {
  JobClaims& claims = context_.gateway.job_claims();
  const JobClaims::Scope scope{claims};
  auto checked = context_.changer.change_tables([&](const Schema& newest, auto&) -> Result<bool> {
    const auto fits = check(request, newest);
    return fits ? Result<bool>{false} : std::unexpected(fits.error());
  });
  auto done = checked ? Regrouping{context_, request}.run() : checked;
  // A rebuilt table must not return to its group later if it cannot, or if it was told to leave.
  const bool cannot_rejoin = !done && request.id != 0 && (is_lasting_failure(done.error()) || done.error().code == Code::refused);
  if (!cannot_rejoin && !(done && request.action == GroupAction::ungroup)) return done;
  const auto schema = context_.gateway.schema();
  for (const GroupRequest::Member& member : request.members)
    if (const Table* const table = schema->find_table(member.table)) (void)claims.forget(rejoin_job_key(table->id));
  return done;
}

Result<void> Regrouper::resume(uint64_t id) const {
  const auto newest = context_.gateway.newest();
  if (!newest) return std::unexpected(newest.error());
  if (!newest->schema.tables.contains(id) || !is_regrouping(newest->schema.tables.at(id))) return {};
  const Table& target = newer_copy(newest->schema.tables.at(id));
  const GroupRequest request =
      target.group ? group_requests({&target}).front() : GroupRequest{GroupAction::ungroup, {}, {{target.name, {}}}};
  return Regrouping{context_, request, target.rows}.run();
}

Result<void> Regrouper::rejoin(uint64_t id, const TableGroup& group) const {
  const auto newest = context_.gateway.newest();
  if (!newest) return std::unexpected(newest.error());
  Table table = newest->schema.tables.contains(id) ? newest->schema.tables.at(id) : Table{};
  if (table.id == 0 || !grouped_copies(table).empty() || (group.tenant != 0 && table.column(group.tenant) == nullptr))
    return context_.gateway.job_claims().forget(rejoin_job_key(id));
  // JB8: the job may have been listed before another process finished it, and a user took the table out again.
  const auto record = context_.cluster.range(rejoin_job_key(id), {});
  if (!record) return std::unexpected(record.error());
  if (record->entries.empty() || !codec::decode<JobRecord>(record->entries.front().value).value_or(JobRecord{}).group)
    return context_.gateway.job_claims().forget(rejoin_job_key(id));
  table.group = group;
  return run(group_requests({&table}).front());
}

Result<void> Regrouper::rejoin(const Schema& before, const Schema& after) const {
  std::vector<const Table*> rebuilt;
  for (const auto& [id, was] : before.tables)
    if (group_to_rejoin(was, after)) rebuilt.push_back(&was);
  for (const GroupRequest& request : group_requests(rebuilt)) {
    auto done = run(request);
    if (done) continue;
    done.error().message.insert(0, "without " + request.text() + ": ");
    return done;
  }
  return {};
}

}  // namespace ddb::sql
