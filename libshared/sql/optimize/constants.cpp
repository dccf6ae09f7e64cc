#include "sql/optimize/constants.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "sql/rewrite/rewriter.hpp"

namespace ddb::sql::optimize {

void Constants::bind(std::span<const ValueView> parameters) {
  parameters_ = parameters;
  ++run_;
}

Constants::Probe* Constants::probe_of(std::string_view expression, const ParsedStatement* s, TokenSpan tokens) {
  constexpr size_t probes_max = 128;
  if (const auto known = probes_.find(expression); known != probes_.end()) return &known->second;
  if (probes_.size() >= probes_max) return nullptr;
  Probe& probe = probes_[std::string{expression}];
  if (tokens.last == tokens.first + 1 && expression.starts_with('?')) {
    std::from_chars(expression.data() + 1, expression.data() + expression.size(), probe.parameter);
    return &probe;
  }
  if (s != nullptr) probe.value = literal(*s, tokens, [](std::string_view) { return 0.0; });
  if (probe.value && std::holds_alternative<double>(*probe.value)) probe.value.reset();  // SQLite rounds in its own way
  if (!probe.value) probe.query = Query::prepare_declared(db_, fmt::format("SELECT {}", expression), true).value_or(Query{});
  return &probe;
}

std::optional<ValueView> Constants::value_of(Probe& probe) {
  if (probe.parameter > 0 && probe.parameter <= parameters_.size()) return parameters_[probe.parameter - 1];
  if (probe.query && std::exchange(probe.run, run_) != run_) {
    const ResetGuard reset{probe.query};
    const auto count = std::min(parameters_.size(), static_cast<size_t>(probe.query.parameters()));
    for (size_t i = 0; i < count; ++i) probe.query.bind(static_cast<int>(i) + 1, parameters_[i]);
    probe.value.reset();  // the statement itself reports an error, if it gets that far
    if (probe.query.next().value_or(false)) probe.value = to_owned(probe.query.column(0));
  }
  return probe.value ? std::optional{to_view(*probe.value)} : std::nullopt;
}

std::optional<Constants::Measure> Constants::evaluate(const Guard& guard) {
  values_.clear();
  for (Probe* const probe : guard.probes) {
    const auto value = value_of(*probe);
    if (!value) return std::nullopt;
    values_.push_back(*value);
  }
  return guard.measuring(values_);
}

bool Constants::holds(const Guard& guard) {
  const auto now = evaluate(guard);
  return now ? guard.rank == now->rank : !guard.rank;
}

std::optional<double> Constants::measure(const std::vector<std::string_view>& expressions, Measuring measuring) {
  std::vector<Probe*> probes;
  for (const std::string_view expression : expressions) {
    const ParsedStatement s = parse_statement(expression);
    probes.push_back(probe_of(expression, &s, s.all()));
  }
  return measure_probes(std::move(probes), std::move(measuring));
}

std::optional<double> Constants::measure(const ParsedStatement& s, const std::vector<const SyntaxNode*>& expressions,
                                         Measuring measuring) {
  std::vector<Probe*> probes;
  probes.reserve(expressions.size());
  for (const SyntaxNode* const node : expressions) probes.push_back(probe_of(s.cut(node->span), &s, node->span));
  return measure_probes(std::move(probes), std::move(measuring));
}

std::optional<double> Constants::measure_probes(std::vector<Probe*> probes, Measuring measuring) {
  if (std::ranges::contains(probes, nullptr)) return std::nullopt;
  Guard guard{std::move(probes), std::move(measuring), std::nullopt};
  const auto measured = evaluate(guard);
  if (measured) guard.rank = measured->rank;
  const auto varies = [](const Probe* probe) { return probe->parameter > 0 || probe->query; };
  if (std::ranges::any_of(guard.probes, varies)) guards_.push_back(std::move(guard));
  return measured ? std::optional{measured->figure} : std::nullopt;
}

bool Constants::are_identical(std::string_view one, std::string_view other) {
  const auto measuring = [](std::span<const ValueView> values) {
    return to_owned(values[0]) == to_owned(values[1]) ? std::optional{Measure{}} : std::nullopt;
  };
  return measure({one, other}, measuring).has_value();
}

std::optional<bool> Constants::truth(std::string_view condition) {
  const auto holds = measure_probes(
      {probe_of(fmt::format("CASE WHEN {} THEN 1 END", condition))},
      [](std::span<const ValueView> values) { return codec::is_null(values.front()) ? Measure{0, 0} : Measure{1, 1}; });
  return holds ? std::optional{*holds > 0} : std::nullopt;
}

}  // namespace ddb::sql::optimize
