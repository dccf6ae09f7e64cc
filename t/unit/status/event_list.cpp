#include "status/event_list.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include "net/log_pairs.hpp"

using namespace ddb;
using namespace ddb::status;

namespace {

constexpr uint64_t noon = 1'800'000'000'000;

/// Its events are so many milliseconds after noon, and it is asked an hour later.
Witness node_saying(uint64_t id, std::vector<proto::Event> events, uint64_t clock = noon) {
  for (proto::Event& event : events) event.millis += clock;
  return {false, id, {std::move(events), clock + 3'600'000}};
}

std::string listed(const std::vector<Witness>& witnesses) {
  std::string text;
  for (const Event& event : merge_events(witnesses))
    text += std::to_string(event.millis - noon) + (event.trouble ? " ! " : " ") + event.source + ": " + event.text + "\n";
  return text;
}

}  // namespace

TEST_CASE("the loss of a node is told once, whoever has seen it") {
  CHECK(listed({node_saying(1, {{0, false, "event=started version=1.2"}, {90'000, true, "event=started version=1.2 killed=yes"}}),
                node_saying(2, {{20'000, true, "event=peer_silent node=1"},
                                {23'000, false, "event=elected predecessor=1 ranges=40 ids=1,4,..."},
                                {91'000, false, "event=peer_back node=1 after=1m11s restarted=yes"}}),
                node_saying(3, {{20'100, true, "event=peer_silent node=1"},
                                {22'000, false, "event=deposed successor=2 ranges=1 ids=9"},
                                {23'500, false, "event=elected predecessor=1 ranges=1 ids=2"}})}) ==
        "0 node 1: started, version 1.2\n"
        "20000 ! nodes 2,3: node 1 is silent\n"
        "23000 nodes 2,3: took the lead of 41 ranges from node 1\n"
        "90000 ! node 1: started after a kill or a power failure, version 1.2\n"
        "91000 node 2: node 1 is back after 1m11s\n");
}

TEST_CASE("other peers, oracles, and what happens twice are not merged") {
  Witness oracle = node_saying(2, {{5, true, "event=peer_silent oracle=1"}, {6, false, "event=elected predecessor=1"}});
  oracle.is_oracle = true;
  CHECK(listed({oracle, node_saying(2, {{1, true, "event=peer_silent node=1"},
                                        {2, true, "event=peer_silent node=3"},
                                        {3, true, "event=peer_silent node=1"}})}) ==
        "1 ! node 2: node 1 is silent\n2 ! node 2: node 3 is silent\n3 ! node 2: node 1 is silent\n"
        "5 ! oracle 2: oracle 1 is silent\n6 oracle 2: took the lead from oracle 1\n");
}

TEST_CASE("the events of a machine whose clock is wrong are in their place") {
  CHECK(listed({node_saying(1, {{1, false, "event=stopping"}}), node_saying(3, {{3, false, "event=stopping"}}),
                node_saying(2, {{2, false, "event=stopping"}}, noon - 7'200'000)}) ==
        "1 node 1: was told to stop\n2 node 2: was told to stop\n3 node 3: was told to stop\n");
}

TEST_CASE("an event of a later release is shown as logged") {
  CHECK(listed({node_saying(1, {{1, false, "event=eclipse of=moon"}, {2, false, "event=dusk"}, {3, false, "no event"}})}) ==
        "1 node 1: of=moon\n2 node 1: \n");
}

TEST_CASE("any text comes back as it was, and a line that is cut off anywhere gives its beginning") {
  std::mt19937 random{7};
  for (int round = 0; round < 300; ++round) {
    std::string text;
    while (random() % 12 != 0) text += std::string_view{"a =\"\\{}[]"}[random() % 9];
    const std::string line = "event=trouble text=" + net::log_value(text);
    CHECK(merge_events({node_saying(1, {{1, true, line}})}).at(0).text == text);
    for (const Event& event : merge_events({node_saying(1, {{1, true, line.substr(0, random() % line.size())}})}))
      CHECK(text.starts_with(event.text.substr(0, std::max<size_t>(event.text.size(), 1) - 1)));
  }
}
