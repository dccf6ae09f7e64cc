#include "places.hpp"

#include <fmt/format.h>

#include "keeper/nodes.hpp"
#include "keeper/rules.hpp"
#include "keeper/survey.hpp"
#include "sql/row/key_literal.hpp"

namespace ddb::split {

namespace {

constexpr RangeId first_range{1};

}  // namespace

Result<policy::Places> read_places(Session& session) {
  const auto rules = keeper::read_rules(session.hands);
  if (!rules) return std::unexpected(rules.error());
  const auto nodes = keeper::read_nodes(session.hands);
  if (!nodes) return std::unexpected(nodes.error());
  return policy::Places{*rules, policy::regions_of(*nodes)};
}

std::string text_of(const std::vector<policy::Quota>& quotas) {
  std::string text;
  for (const auto& [region, voters] : quotas) text += fmt::format("{}{}:{}", text.empty() ? "" : ",", region, voters);
  return text;
}

std::string name_of_prefix(Session& session, const Bytes& prefix) {
  sql::KeyName name = session.schemas.name_of(prefix);
  if (name.table.empty()) name = {session.schemas.name_of(prefix + '\0').table, {}};  // a table's ends before the index
  if (name.table.empty()) return to_hex(prefix);
  return name.literals.empty() ? name.table : name.table + " " + name.literals;
}

Result<Standing> Standing::look(Session& session) {
  Standing standing;
  auto places = read_places(session);
  if (!places) return std::unexpected(places.error());
  standing.places_ = *std::move(places);
  if (standing.places_.empty()) return standing;
  keeper::Survey survey{session.hands};
  if (auto looked = survey.look({first_range}); !looked) return std::unexpected(looked.error());  // about stores
  standing.stores_ = survey.stores();
  return standing;
}

std::string Standing::of(const proto::RangeDescriptor& range) const {
  if (!places_.borders(range.span).empty()) return "yet to be cut where a rule ends";
  const auto& rule = places_.at(range.span.start).rule;
  if (!rule) return {};
  const std::string wanted = text_of(policy::quotas_of(*rule));
  const policy::RangeState state{range, {}, {}, {}};
  const auto goal = policy::arrange(state, *rule, stores_);
  if (!goal) return wanted + ": it stays: " + goal.error().message;
  return policy::changes(state, *goal) ? wanted + ": yet to be moved" : wanted;
}

}  // namespace ddb::split
