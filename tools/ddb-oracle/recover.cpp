#include "recover.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cli/text.hpp"
#include "lmdb/stopped_store.hpp"
#include "net/entropy.hpp"
#include "oracle/command.hpp"
#include "server/oracle_host.hpp"
#include "status.hpp"

namespace ddb::oracle {

namespace {

constexpr Duration member_timeout = std::chrono::seconds{2};
constexpr Duration again = std::chrono::milliseconds{50};
constexpr Duration patience = std::chrono::seconds{60};

struct Survivor {
  StoreId store;
  uint64_t cluster = 0;
  std::vector<Member> members;
  std::vector<std::string> addresses;  // where members were at some time, of all that is heard of here
  Term term;                           // of the last entry in its log
  LogIndex last;
};

/// The log knows of moves that the state has yet to hear of.
void note_address(Survivor& survivor, const proto::Entry& entry) {
  if (entry.kind != proto::EntryKind::command) return;
  const auto command = codec::decode<Command>(entry.data);
  const auto* registered = command ? std::get_if<proto::RegisterMemberRequest>(&*command) : nullptr;
  const auto* added = command ? std::get_if<proto::AddMemberRequest>(&*command) : nullptr;
  if (registered == nullptr && added == nullptr) return;
  const std::string& address = registered != nullptr ? registered->address : added->address;
  const StoreId store = registered != nullptr ? registered->store : added->store;
  survivor.addresses.push_back(address);
  for (Member& member : survivor.members) {
    if (member.store == store) member.address = address;
  }
}

/// What the directory has, unchanged.
Result<Survivor> examine(cli::Context& context, const std::string& directory) {
  const auto store = lmdb::StoppedStore::open(directory, [&](const std::string& what) { context.note(directory + ": " + what); });
  if (!store) return std::unexpected(store.error());
  const auto row = (*store)->range_rows().find(members_key);
  if (row == (*store)->range_rows().end())
    return fail(Code::refused, directory + " is not that of a member of an oracle, or of one that never served",
                "name what ddb-oracle serve was given as --data");
  const auto& identity = (*store)->record().identity;
  Survivor survivor{identity.store, identity.cluster, open_row<Members>(members_key, row->second).list, {}, {}, {}};
  for (const Member& member : survivor.members) survivor.addresses.push_back(member.address);
  const auto read = (*store)->walk_log([&](const wal::ReadSegment& segment) {
    for (const auto& batch : segment.batches) {
      for (const auto& record : batch.records) {
        if (record.key.range != proto::oracle_range || record.entries.empty()) continue;
        for (const auto& entry : record.entries) note_address(survivor, entry);
        survivor.term = record.entries.back().term;
        survivor.last = record.entries.back().index;
      }
    }
  });
  if (!read) return std::unexpected(read.error());
  return survivor;
}

/// refused: a member that answers is not lost. `others`: where the user knows of some.
Result<void> check_lost(const Survivor& survivor, const std::vector<net::Address>& others) {
  std::set<std::string> addresses{survivor.addresses.begin(), survivor.addresses.end()};
  for (const auto& other : others) addresses.insert(to_string(other));
  for (const auto& text : addresses) {
    const auto address = net::parse_address(text);
    const auto said = address ? ask_process(*address, member_timeout) : std::unexpected(address.error());
    if (!said || said->self == 0 || said->cluster != survivor.cluster) continue;
    return fail(Code::refused, fmt::format("member {} at {} answers", said->self, text),
                "if most members can be started, start them, and nothing is lost; if not, stop this one, and add it anew later");
  }
  return {};
}

/// Runs the member until it is alone.
Result<void> run_alone(const std::string& directory) {
  net::Loop loop;
  std::optional<Error> failure;
  server::OracleHostOptions options;
  options.store.core.seed = net::entropy();
  auto host = server::OracleHost::open(loop, directory, {"127.0.0.1", 0}, std::move(options),
                                       {.serving = [] {}, .failed = [&](const Error& error) { failure = error; }});
  if (!host) return std::unexpected(host.error());
  (*host)->begin();
  const Succession next{net::entropy(), server::wall_clock_millis()};
  bool alone = false, late = false;
  net::Timer timer{loop}, limit{loop};
  limit.after(patience, [&] { late = true; });
  const std::function<void()> order = [&] {
    alone = (*host)->go_alone(next);
    if (!alone) timer.after(again, [&] { order(); });
  };
  order();
  loop.run_until([&] { return alone || late || failure; });
  bool stopped = false;
  timer.cancel();
  if (!failure) {
    (*host)->stop({}, [&] { stopped = true; });
    loop.run_until([&] { return stopped || failure; });
  }
  if (failure) return std::unexpected(*failure);
  return alone ? Result<void>{} : fail(Code::try_again, "the member did not get through its log in time", "run this again");
}

}  // namespace

Result<void> recover(cli::Context& context, const std::string& directory, bool yes) {
  const auto survivor = examine(context, directory);
  if (!survivor) return std::unexpected(survivor.error());
  if (auto lost = check_lost(*survivor, context.oracles().value_or(std::vector<net::Address>{})); !lost) return lost;
  context.out().columns({"member", "address", "state", "term", "last"});
  std::string name;
  for (const Member& member : survivor->members) {
    const bool here = member.store == survivor->store;
    if (here) name = fmt::format("member {} at {}", member.id.value, member.address);
    context.out().row(member.id, member.address, here ? "survivor" : "lost", here ? std::optional{survivor->term} : std::nullopt,
                      here ? std::optional{survivor->last} : std::nullopt);
  }
  if (!yes) {
    context.note(name + " would go on without the others, which are never let in again; the cluster's time would advance to " +
                 cli::utc(server::wall_clock_millis()) +
                 ", by this machine's clock; what only the others were told would be gone: to do so, say --yes");
    return {};
  }
  if (auto done = run_alone(directory); !done) return done;
  context.note(name + " is the oracle now: start it, then all nodes and gateways anew, and add members");
  return {};
}

}  // namespace ddb::oracle
