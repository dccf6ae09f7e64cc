#include "pg/define/sequence.hpp"

#include <fmt/format.h>

#include <charconv>

#include "pg/type/namespaces.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::define {

namespace {

/// The tree has no integers below 1, so it is read from the option's words.
int64_t option_number(const Text& text, const Node& option) {
  size_t behind = 1;
  while (text.word(option.offset(), behind) == "by" || text.word(option.offset(), behind) == "with" ||
         text.word(option.offset(), behind) == "+")
    ++behind;
  std::string digits = text.word(option.offset(), behind);
  if (digits == "-") digits += text.word(option.offset(), behind + 1);
  int64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc{} || end != digits.data() + digits.size())
    stop("42601", "a sequence has integers there, not \"" + digits + "\"", option.offset());
  return number;
}

}  // namespace

SequenceOptions SequenceOptions::of(const Text& text, const Node& list) {
  static const std::map<std::string_view, std::string> columns{
      {"start", "start_value"}, {"increment", "increment_by"}, {"minvalue", "min_value"}, {"maxvalue", "max_value"}};
  SequenceOptions out;
  for (const Node& option : list) {
    const std::string_view name = option["defname"].text();
    const Node& value = option["arg"];
    option.skip();  // CACHE too: every gateway draws from blocks anyway
    if (const auto column = columns.find(name); column != columns.end() && value)
      out.values[column->second] = option_number(text, option);
    if (name == "cycle") out.values["cycle"] = value.text() == "true" ? 1 : 0;
    if (name == "owned_by") out.values["owned"] = value.size() > 1 ? 1 : 0;  // else NONE
    if (name == "sequence_name") out.name = text.new_name(value.at(value.size() - 2).text(), value.back().text(), false);
    if (name == "restart") out.restart = true;
    if (name == "restart" && value) out.restart_with = option_number(text, option);
    const uint32_t type = name == "as" ? type_of_cast(value["names"].back().text()) : oid::unknown;
    if (type == oid::int2 || type == oid::int4) out.values.try_emplace("max_value", type == oid::int2 ? INT16_MAX : INT32_MAX);
  }
  if (out.sequence().increment < 1) unsupported("a sequence that counts down", std::string_view::npos);
  return out;
}

sql::Sequence SequenceOptions::sequence() const {
  const auto value = [&](const char* column, int64_t otherwise) {
    return values.contains(column) ? values.at(column) : otherwise;
  };
  const int64_t min = value("min_value", 1);
  return {.start = value("start_value", min),
          .increment = value("increment_by", 1),
          .min = min,
          .max = value("max_value", INT64_MAX),
          .cycle = value("cycle", 0) != 0,
          .owned = value("owned", 0) != 0};
}

bool SequenceOptions::counts_as_keys() const {
  return !values.contains("increment_by") && !values.contains("min_value") && !values.contains("max_value") && !sequence().cycle;
}

SequenceCommand sequence_command(const Text& text, const Node& root) {
  const Node& relation = root["sequence"];
  const bool creates = root.is("CreateSeqStmt"), conditional = root["if_not_exists"] || root["missing_ok"];
  if (text.is_temporary(relation)) unsupported("a temporary sequence", relation.offset());
  const std::string name = creates ? text.new_name(relation) : text.existing(relation);
  const SequenceOptions options = SequenceOptions::of(text, root["options"]);
  if (creates) return {name, true, conditional, {"CREATE SEQUENCE", {options.sequence().create_text(name, conditional)}}};
  if (options.values.contains("min_value"))
    unsupported("ALTER SEQUENCE ... MINVALUE", std::string_view::npos, "make another one");
  ScriptCommand script{.tag = "ALTER SEQUENCE", .statements = {}};
  for (const auto& [column, value] : options.values)
    script.statements.push_back(
        fmt::format("ALTER TABLE {} ALTER COLUMN {} SET DEFAULT {}", sql::quote_name(name), column, value));
  const std::string said = sql::quote_text(sql::quote_name(name));
  if (options.restart)
    script.statements.push_back(
        options.restart_with
            ? fmt::format("SELECT setval({}, {}, 0)", said, *options.restart_with)
            : fmt::format("SELECT setval({0}, seqstart, 0) FROM pg_sequence WHERE seqrelid = pg_regclass({0})", said));
  return {name, false, conditional, std::move(script)};
}

}  // namespace ddb::pg::define
