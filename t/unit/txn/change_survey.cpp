// Which spans a feed reads after the answers of stores (J40).
#include "txn/change_survey.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>

#include "env/random.hpp"
#include "env/span.hpp"

using namespace ddb;
using proto::RangeChange;

TEST_CASE("J40: an answer counts only for its own time and spans") {
  using Spans = std::vector<env::KeySpan>;
  const NodeId node{1};
  const Timestamp since{10}, until{20};
  txn::ChangeSurvey survey;
  survey.begin({"a", "z"}, since, until);
  survey.take(node, {Timestamp{5}, since, 7, Spans{{"", "c"}, {"k", "m"}}, {{RangeChange::unchanged, 2}}});
  CHECK(survey.request(node).spans_hash == 7);
  survey.take(node, {since, until, 8, std::nullopt, {{RangeChange::unchanged, 2}}});
  CHECK(survey.to_read() == Spans{{"a", "z"}});

  survey.take(node, {since, until, 7, std::nullopt, {{RangeChange::unchanged, 1}, {RangeChange::behind, 1}}});
  CHECK(survey.may_learn_from(node));
  survey.take(node, {since, until, 7, std::nullopt, {{RangeChange::changed, 2}}});
  CHECK_FALSE(survey.may_learn_from(node));
  CHECK(survey.to_read() == Spans{{"c", "z"}});
  CHECK(survey.undecided() == Spans{{"c", "k"}, {"m", "z"}});
}

TEST_CASE("J40: exactly the keys without a promise are read, however the stores' ranges differ") {
  constexpr uint64_t keys = 16;
  const auto key_at = [](uint64_t place) { return Bytes(place % keys, 'k'); };  // empty at both ends
  Random random{1};
  txn::ChangeSurvey survey;
  for (int round = 0; round < 200; ++round) {
    std::array<bool, keys> is_promised{};
    survey.begin({}, {}, {});
    for (uint64_t node = 1; node <= 4; ++node) {
      proto::ChangedRangesReply reply{{}, {}, random.next(), std::vector<env::KeySpan>{}};
      for (uint64_t start = random.below(2), end = 0; start < keys; start = end + random.below(2)) {
        end = std::min(keys, start + 1 + random.below(5));
        reply.spans->push_back({key_at(start), key_at(end)});
        reply.runs.push_back({static_cast<RangeChange>(random.below(4)), 1});
        if (reply.runs.back().change == RangeChange::unchanged) std::fill_n(&is_promised[start], end - start, true);
      }
      survey.take(NodeId{node}, reply);
    }
    for (uint64_t place = 0; place < keys; ++place) {
      const auto has_key = [&](const env::KeySpan& span) { return env::bounds(span).contains(key_at(place)); };
      REQUIRE(std::ranges::count_if(survey.to_read(), has_key) == (is_promised[place] ? 0 : 1));
    }
  }
}
