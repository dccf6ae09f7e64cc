#include "keeper/fault_problems.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/brief.hpp"
#include "keeper/probe.hpp"

namespace ddb::keeper {

namespace {

/// The party that is an end of all these links; null: there is none.
const Party* common_end(const std::vector<Fault>& links) {
  for (const Party* end : {&links.front().who, &*links.front().peer})
    if (std::ranges::all_of(links, [&](const Fault& link) { return link.who == *end || link.peer == *end; })) return end;
  return nullptr;
}

Problem link_problem(const std::vector<Fault>& links, const std::string& one_is, const std::string& several_are) {
  const Fault& first = links.front();
  std::vector<std::string> pairs;
  for (const Fault& link : links) pairs.push_back(link.who.name() + " and " + link.peer->name());
  const Party* suspect = links.size() > 1 ? common_end(links) : nullptr;
  return {Severity::warning, topic_of(first.cause),
          links.size() == 1 ? fmt::format("the link between {} {}", pairs.front(), one_is)
                            : fmt::format("the {} links between {} {}", links.size(), brief_list(pairs, ", "), several_are),
          suspect != nullptr ? fmt::format("check the network, MTU and firewall of {}: ip -s link", suspect->name())
                             : fmt::format("check routes, MTU and firewalls from {} to {}: ddb-oncall(7)", first.who.name(),
                                           first.peer->address)};
}

/// Empty for several servers: the others may be too few to take over.
std::string way_to_replace(const std::vector<Fault>& faults) {
  const Party& who = faults.front().who;
  if (faults.size() > 1 || who.id == 0) return {};
  return fmt::format("; or add another, and give it up: {} {}",
                     who.role == Party::Role::node ? "ddb-split drain" : "ddb-oracle remove", who.id);
}

std::optional<Problem> fault_problem(Cause cause, const std::vector<Fault>& faults) {
  std::vector<std::string> names;
  for (const Fault& fault : faults) names.push_back(fault.who.name());
  const std::string who = brief_list(names, ", "), up_to = faults.size() == 1 ? "" : "up to ";
  const Duration most =
      std::ranges::max_element(faults, {}, [](const Fault& fault) { return std::chrono::abs(fault.amount); })->amount;
  const std::string time = up_to + brief_time(most);
  const auto warning = [&](std::string text, std::string remedy) {
    return Problem{Severity::warning, topic_of(cause), std::move(text), std::move(remedy)};
  };
  switch (cause) {
    case Cause::failed_disk:
      return warning(fmt::format("the disk of {} has failed, and stopped it", who),
                     "see the error there: journalctl -k" + way_to_replace(faults));
    case Cause::hung_disk:
      return warning(fmt::format("the disk of {} hangs: it has not answered for {}", who, time),
                     "see why there: journalctl -k" + way_to_replace(faults));
    case Cause::slow_disk:
      return warning(fmt::format("the disk of {} is slow: syncs take {}", who, time),
                     "see what else uses or limits it: iostat -x 1" + way_to_replace(faults));
    case Cause::starved:
      return warning(fmt::format("{} {} starved of processor time: pauses take {}", who, faults.size() == 1 ? "is" : "are", time),
                     "look for other load, a quota, steal time or swapping there: vmstat 1");
    case Cause::cut_link: return link_problem(faults, "is cut", "are cut");
    case Cause::one_way_link:
      return link_problem(faults, fmt::format("works one way: {} cannot connect", who),
                          "work one way: the first of each cannot connect");
    case Cause::lossy_link: return link_problem(faults, "loses packets", "lose packets");
    case Cause::false_clock:
      return warning(fmt::format("the clock of {} is {}{} {} the cluster's time", who, up_to,
                                 brief_time(std::chrono::round<std::chrono::minutes>(std::chrono::abs(most))),
                                 most > Duration{} ? "ahead of" : "behind"),
                     "see which is right: ddb-oracle time, and timedatectl there");
    case Cause::no_commit:
      return warning(fmt::format("a probe did not commit through {} within {}", who, brief_time(Probe::duration_max)),
                     "see what it waits for: ddb-status resources; ddb-status events");
    case Cause::old_image:
      return warning(fmt::format("{} {} returned from an old image, and {} only after catching up", who,
                                 faults.size() == 1 ? "has" : "have", faults.size() == 1 ? "votes" : "vote"),
                     "stop no other server until this warning ends; if it lasts for minutes: ddb-oncall(7)");
    case Cause::stuck_replica:
      return warning(fmt::format("a replica on {} is behind, and does not catch up", who),
                     "stop no other node, and see which: ddb-node status; if it lasts: ddb-oncall(7)");
    case Cause::down: break;
  }
  return std::nullopt;
}

}  // namespace

std::vector<Problem> fault_problems(const std::vector<Fault>& faults) {
  std::map<Cause, std::vector<Fault>> by_cause;
  for (const Fault& fault : faults) by_cause[fault.cause].push_back(fault);
  std::vector<Problem> problems;
  for (const auto& [cause, alike] : by_cause)
    if (auto problem = fault_problem(cause, alike)) problems.push_back(*std::move(problem));
  return problems;
}

}  // namespace ddb::keeper
