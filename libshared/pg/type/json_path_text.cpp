// The canonical spelling of JSON paths.
#include <fmt/format.h>

#include "pg/type/json_path.hpp"

namespace ddb::pg {

namespace {

int binding_strength(const JsonPathStep& step) {
  switch (step.kind) {
    case JsonStep::any: return 0;
    case JsonStep::all: return 1;
    case JsonStep::comparison:
    case JsonStep::starts_with: return 2;
    case JsonStep::arithmetic: return step.name == "+" || step.name == "-" ? 3 : 4;
    case JsonStep::sign: return 5;
    default: return 6;
  }
}

std::string spelled_levels(const JsonPathStep& step) {
  const auto word = [](uint32_t level) { return level == any_json_level ? "last" : std::to_string(level); };
  if (step.first_level == step.last_level) return fmt::format("{{{}}}", word(step.first_level));
  if (step.first_level == 0 && step.last_level == any_json_level) return "";
  return fmt::format("{{{} to {}}}", word(step.first_level), word(step.last_level));
}

std::string spelled_path(const JsonPathStep& first, bool encloses_operator = false);

std::string spelled_subscripts(const JsonPathStep& step) {
  std::string out;
  for (const auto& [first, last] : step.bounds) {
    (out += out.empty() ? '[' : ',') += spelled_path(*first);
    if (last) (out += " to ") += spelled_path(*last);
  }
  return out + "]";
}

std::string spelled_operation(const JsonPathStep& step) {
  const auto operand = [&](const JsonPathStep& one) {
    return spelled_path(one, binding_strength(one) <= binding_strength(step));
  };
  const auto joined_by = [&](std::string_view symbol) {
    return fmt::format("{} {} {}", operand(*step.left), symbol, operand(*step.right));
  };
  if (step.kind == JsonStep::sign) return step.name + operand(*step.left);
  if (step.kind == JsonStep::starts_with) return joined_by("starts with");
  if (step.kind != JsonStep::like_regex) return joined_by(step.name == "<>" ? "!=" : step.name);
  std::string flags = "ismxq";
  std::erase_if(flags, [&](char flag) { return !step.name.contains(flag); });
  return joined_by("like_regex") + (flags.empty() ? "" : fmt::format(" flag \"{}\"", flags));
}

std::string spelled_step(const JsonPathStep& step, bool encloses_operator) {
  const auto enclosed = [](const std::string& text, bool is) { return is ? fmt::format("({})", text) : text; };
  switch (step.kind) {
    case JsonStep::literal: return enclosed(json_text(step.value), step.value.kind == JsonKind::number && step.next);
    case JsonStep::variable: return fmt::format("${}", json_text(text_item(step.name)));
    case JsonStep::root: return "$";
    case JsonStep::current: return "@";
    case JsonStep::last: return "last";
    case JsonStep::member: return fmt::format(".{}", json_text(text_item(step.name)));
    case JsonStep::members: return ".*";
    case JsonStep::elements: return "[*]";
    case JsonStep::subscripts: return spelled_subscripts(step);
    case JsonStep::descendants: return fmt::format(".**{}", spelled_levels(step));
    case JsonStep::filter: return fmt::format("?({})", spelled_path(*step.left));
    case JsonStep::method: return fmt::format(".{}({})", step.name, step.left ? spelled_path(*step.left) : "");
    case JsonStep::negated: return fmt::format("!({})", spelled_path(*step.left));
    case JsonStep::is_unknown: return fmt::format("({}) is unknown", spelled_path(*step.left));
    case JsonStep::exists: return fmt::format("exists ({})", spelled_path(*step.left));
    default: return enclosed(spelled_operation(step), encloses_operator);
  }
}

std::string spelled_path(const JsonPathStep& first, bool encloses_operator) {
  std::string out;
  for (const JsonPathStep* step = &first; step != nullptr; step = step->next.get()) out += spelled_step(*step, encloses_operator);
  return out;
}

}  // namespace

std::string JsonPath::text() const { return fmt::format("{}{}", strict ? "strict " : "", spelled_path(*start, true)); }

}  // namespace ddb::pg
