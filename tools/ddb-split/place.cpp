#include "place.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "keeper/nodes.hpp"
#include "keeper/rules.hpp"
#include "keeper/survey.hpp"
#include "local_indexes.hpp"
#include "places.hpp"
#include "proto/cached_ranges.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/key_literal.hpp"
#include "sql/schema/foreign_key.hpp"

namespace ddb::split {

namespace {

using policy::PlaceRule;

constexpr size_t prefix_bytes_max = 240;  // its name in the metadata has it in hexadecimal
constexpr uint32_t replicas_usual = 3, replicas_to_survive = 5;

Result<std::vector<std::string>> read_regions(const std::string& text) {
  std::vector<std::string> regions;
  for (size_t at = 0; !text.empty() && at <= text.size();) {
    const size_t end = std::min(text.find(',', at), text.size());
    const std::string region = text.substr(at, end - at);
    if (region.empty() || region.contains('=')) return fail(Code::usage, text + " is no list of regions", "name them as eu,us");
    if (std::ranges::count(regions, region) > 0) return fail(Code::usage, "region " + region + " is named twice");
    regions.push_back(region);
    at = end + 1;
  }
  return regions;
}

/// What a rule is about.
struct Subject {
  const sql::Table* table = nullptr;
  const sql::Index* index = nullptr;  // nullptr: the rows, and all indexes unless there is a key
  Bytes prefix;
};

Result<Subject> find_subject(Session& session, const PlaceOptions& options) {
  const size_t dot = session.table(options.table) ? options.table.npos : options.table.find('.');  // it may be schema.table
  const auto table = session.table(options.table.substr(0, dot));
  if (!table) return std::unexpected(table.error());
  Subject subject{*table, nullptr, {}};
  if (dot != options.table.npos) {
    const std::string name = options.table.substr(dot + 1);
    const auto index = std::ranges::find_if((*table)->indexes, [&](const auto& one) { return sql::same_name(one.name, name); });
    if (index == (*table)->indexes.end()) return fail(Code::not_found, "table " + (*table)->name + " has no index " + name);
    if (!options.key.empty()) return fail(Code::usage, "a key is one of a table's rows, not of an index");
    if (sql::is_in_group(**table, *index))
      return fail(Code::refused, "index " + name + " is stored with its rows", "place those");
    subject.index = &*index;
    subject.prefix = sql::index_prefix(**table, *index);
  } else if (!options.key.empty()) {
    const auto key = sql::key_of_literals(**table, options.key);
    if (!key) return std::unexpected(key.error());
    if ((*table)->group && codec::tenant_prefix(*key) != *key)
      return fail(Code::refused, "a rule for a grouped or spread table is for all rows or for one tenant",
                  "give no key, or only the tenant");
    subject.prefix = *key;
  } else if ((*table)->group) {
    subject.prefix = codec::group_prefix((*table)->group->id);
  } else {
    codec::append_key_prefix(subject.prefix, (*table)->id, 0);
    subject.prefix.pop_back();  // of all its indexes
  }
  if (subject.prefix.size() > prefix_bytes_max)
    return fail(
        Code::too_long,
        fmt::format("the key takes {} bytes, and {} are the most that a rule can have", subject.prefix.size(), prefix_bytes_max),
        "name fewer of its columns");
  return subject;
}

/// E1: an odd number of regions vote, and those that are left are read as well.
Result<PlaceRule> make_global(const PlaceOptions& options, const Subject& subject, const std::set<std::string>& there) {
  if (!options.regions.empty() || !options.readers.empty() || !options.by.empty() || !options.survive.empty() ||
      options.replicas != 0)
    return fail(Code::usage, "--global says where replicas are: in every region", "say --global --lead us, and no more");
  if (options.lead.empty()) return fail(Code::usage, "a global rule needs a region that it is led in", "say --global --lead us");
  const auto lead = read_regions(options.lead);
  if (!lead) return std::unexpected(lead.error());
  if (lead->size() > 1) return fail(Code::usage, "a rule is led in one region", "name the one from which most is written");
  if (!there.contains(lead->front()))
    return fail(Code::refused, "region " + lead->front() + " has no nodes", "start some with --locality region=" + lead->front());
  if (there.size() < 3)
    return fail(Code::refused,
                fmt::format("nodes stand in {} {}: a global rule takes three or more", there.size(),
                            there.size() == 1 ? "region" : "regions"),
                "say --region, and --readers for what reads the past elsewhere");
  const size_t voters = std::min<size_t>(there.size() - (there.size() % 2 == 0 ? 1 : 0), policy::replicas_max);
  PlaceRule rule{subject.prefix, *lead, static_cast<uint32_t>(voters), true, {}, {}, true};
  for (const std::string& region : there) {
    if (region != lead->front()) (rule.regions.size() < voters ? rule.regions : rule.readers).push_back(region);
  }
  return rule;
}

Result<PlaceRule> make_rule(const PlaceOptions& options, const Subject& subject, const std::set<std::string>& there) {
  if (options.global && options.cached)
    return fail(Code::usage, "--global and --cached exclude each other", "say --cached, with or without --region");
  if (options.global) return make_global(options, subject, there);
  if (!options.lead.empty()) return fail(Code::usage, "--lead is for --global", "say --region " + options.lead);
  const auto regions = read_regions(options.regions), readers = read_regions(options.readers);
  if (!regions) return std::unexpected(regions.error());
  if (!readers) return std::unexpected(readers.error());
  const bool survives = !options.survive.empty(), by_region = !options.by.empty();
  if (options.cached && regions->empty() && readers->empty() && !survives && !by_region && options.replicas == 0)
    return PlaceRule{.prefix = subject.prefix, .regions = {}, .cached = true};
  if (regions->empty() && !by_region) return fail(Code::usage, "a rule needs a region", "say --region eu, or --by region");
  if (regions->size() > 1 && !survives && !by_region)
    return fail(Code::usage, "several regions are for --survive region", "name the others as --readers, or say --survive region");
  const auto usual = survives ? replicas_to_survive : replicas_usual;
  PlaceRule rule{subject.prefix, *regions, options.replicas != 0 ? static_cast<uint32_t>(options.replicas) : usual,
                 survives,       *readers, {}};
  rule.cached = options.cached;
  if (survives && rule.replicas < 3) return fail(Code::usage, "to survive a region takes 3 replicas or more");
  if (survives || by_region) {
    std::ranges::copy_if(there, std::back_inserter(rule.regions),
                         [&](const std::string& region) { return std::ranges::count(rule.regions, region) == 0; });
  }
  if (rule.regions.empty()) return fail(Code::refused, "no node has a region", "start them with --locality region=...");
  if (!by_region) return rule;
  if (subject.index != nullptr || !options.key.empty()) return fail(Code::usage, "--by region is for whole tables");
  auto parts = local_parts(*subject.table);
  if (!parts) return std::unexpected(parts.error());
  rule.by_region = *std::move(parts);
  return rule;
}

class Printer {
 public:
  explicit Printer(Session& session) : session_{session} {
    session_.context.out().columns({"of", "by", "replicas", "readers", "far_trips", "region_lost"});
  }

  void print(const PlaceRule& rule) {
    if (rule.regions.empty()) {
      const std::optional<std::string> any;
      session_.context.out().row(name_of_prefix(session_, rule.prefix), any, any, std::string{"gateways"}, any, any);
      return;
    }
    const auto quotas = policy::quotas_of(rule);
    const bool by_region = !rule.by_region.empty();
    std::string readers = rule.cached ? "gateways" : "";
    for (const std::string& region : rule.readers) readers += (readers.empty() ? "" : ",") + region;
    // A write waits for most of the replicas, so for another region where the leader's has fewer.
    // E2: of a global one, for the farthest before that.
    const int far_trips = rule.global ? 2 : quotas.front().voters * 2 > rule.replicas ? 0 : 1;
    const std::string others = by_region ? "another one" : quotas.size() > 1 ? quotas[1].region : "";
    session_.context.out().row(name_of_prefix(session_, rule.prefix),
                               by_region ? std::optional<std::string>{"region"} : std::nullopt,
                               by_region ? fmt::format("{}", rule.replicas) : text_of(quotas), readers, far_trips,
                               rule.survives ? "goes on in " + others : "waits for it");
  }

 private:
  Session& session_;
};

/// Y3: what writes of these rows touch that is led elsewhere.
void note_crossings(Session& session, const sql::Schema& schema, const Subject& subject, const PlaceRule& rule,
                    const policy::Places& places) {
  if (rule.regions.empty()) return;
  const bool by_region = !rule.by_region.empty();
  const sql::Table& table = *subject.table;
  const bool part_of_table = subject.index != nullptr || table.group || subject.prefix.size() > sql::row_prefix(table).size();
  const auto is_near = [&](const Bytes& prefix) {
    const auto& there = places.at(prefix).rule;
    return there && !by_region && there->regions.front() == rule.regions.front();
  };
  const auto note = [&](const std::string& what) {
    session.context.note(what + ": a far trip more for each write that has to do with it");
  };
  for (const sql::Index& index : subject.index == nullptr ? table.indexes : std::vector<sql::Index>{}) {
    const Bytes prefix = sql::index_prefix(table, index);
    if (!index.has_entries() || sql::is_in_group(table, index) || std::ranges::count(rule.by_region, prefix) > 0) continue;
    if ((by_region || part_of_table) && !is_near(prefix)) note("index " + index.name + " is not kept with its rows");
  }
  if (subject.index != nullptr) return;
  for (const sql::ForeignKey& key : sql::foreign_keys(schema)) {
    if (key.parent == nullptr || key.parent == key.child || (key.child != &table && key.parent != &table)) continue;
    const sql::Table& other = key.child == &table ? *key.parent : *key.child;
    if (table.group && other.group && table.group->id == other.group->id) continue;
    if (!is_near(codec::stored_bound(sql::row_prefix(other))))
      note(fmt::format("table {}, by a foreign key, is not kept in the same region", other.name));
  }
}

Result<void> write(Session& session, const Bytes& prefix, std::optional<Bytes> value) {
  client::MetaClient meta{session.cluster.oracle(), session.scheduler};
  const auto done = meta.txn({}, {{policy::place_key(prefix), std::move(value), {}, {}}});
  return done ? Result<void>{} : std::unexpected(done.error());
}

}  // namespace

Result<void> place(Session& session, const PlaceOptions& options) {
  auto rules = keeper::read_rules(session.hands);
  if (!rules) return std::unexpected(rules.error());
  const auto schema = session.schema();
  if (!schema) return std::unexpected(schema.error());
  if (options.table.empty()) {
    Printer printer{session};
    for (const PlaceRule& rule : *rules) {
      if (session.schemas.is_selected({rule.prefix, prefix_end(rule.prefix)})) printer.print(rule);
    }
    return {};
  }
  const auto subject = find_subject(session, options);
  if (!subject) return std::unexpected(subject.error());
  if (options.drop) {
    if (std::ranges::count(*rules, subject->prefix, &PlaceRule::prefix) == 0)
      return fail(Code::not_found, "there is no rule for " + name_of_prefix(session, subject->prefix),
                  "ddb-split place prints all rules");
    return write(session, subject->prefix, std::nullopt);
  }
  const auto nodes = keeper::read_nodes(session.hands);
  if (!nodes) return std::unexpected(nodes.error());
  const auto regions = policy::regions_of(*nodes);
  const auto rule = make_rule(options, *subject, regions);
  if (!rule) return std::unexpected(rule.error());
  Printer{session}.print(*rule);
  note_crossings(session, **schema, *subject, *rule, policy::Places{*rules, regions});
  for (const std::string& region : rule->regions) {
    if (!regions.contains(region))
      session.context.note(fmt::format("region {} has no nodes: until it has, everything stays where it is", region));
  }
  if (options.dry_run) return {};
  return write(session, subject->prefix, codec::encode(*rule));
}

Result<void> present(Session& session, const PresentOptions& options) {
  keeper::Survey survey{session.hands};
  const RangeId range{options.range};
  if (auto looked = survey.look({range}); !looked) return looked;
  const auto state = survey.range(range);
  if (!state) return std::unexpected(state.error());
  if (options.who == "gateways") return keeper::set_ahead(session.hands, state->range, proto::cached_ahead_ms);
  return keeper::set_ahead(session.hands, state->range, options.who == "everywhere" ? policy::global_ahead_ms : 0);
}

}  // namespace ddb::split
