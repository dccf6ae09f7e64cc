#include "pg/translate/definition_heads.hpp"

#include "pg/parse/scan.hpp"
#include "pg/type/identifier.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::pg {

namespace {

/// The first token with this word outside of parentheses.
size_t word_in(const Tokens& tokens, std::string_view word, size_t from = 0) {
  while (from < tokens.last() && !tokens.is(from, word)) from = tokens.next_outside(from);
  return from;
}

}  // namespace

size_t behind_create(std::string_view definition) {
  const Tokens tokens = scan(definition);
  return tokens[tokens.is(1, "OR") ? 3 : 1].offset;
}

TriggerNames TriggerNames::of(std::string_view definition) {
  const Tokens tokens = scan(definition);
  const size_t on = word_in(tokens, "ON");
  TriggerNames out{tokens[on + 1].offset, tokens[word_in(tokens, "EXECUTE", on + 2) + 2].offset};
  for (size_t i = word_in(tokens, "UPDATE") + 1; tokens.is_any(i, {"OF", ","}); i += 2)
    out.columns.emplace_back(tokens.name(i + 1), tokens[i + 1].offset);
  return out;
}

std::string with_trigger_name(std::string definition, std::string_view name) {
  const Tokens tokens = scan(definition);
  const Token old = tokens[word_in(tokens, "TRIGGER") + 1];
  return definition.replace(old.offset, old.size, sql::quote_name(name));
}

std::string present_definition(const TriggerCommand& command, const std::string& table, const sql::Schema& schema) {
  const Tokens tokens = scan(command.definition);
  sql::Edits edits{command.definition};
  const size_t on = word_in(tokens, "ON"), when = word_in(tokens, "WHEN");
  edits.replace(tokens[on + 1].offset, tokens[on + (tokens.is(on + 2, ".") ? 3 : 1)].end(), shown_identifier(table));
  if (!command.condition.empty())
    edits.replace(tokens[when + 1].end(), tokens[tokens.next_outside(when + 1) - 1].offset, command.condition);
  for (const sql::Trigger* const sibling : schema.triggers_of(table)) {
    const auto other = trigger_command(*sibling);
    if (!other || other->name != command.name || descriptor_of(*sibling).event != "UPDATE") continue;
    const Tokens stored = scan(sibling->sql);
    for (size_t i = word_in(tokens, "UPDATE") + 1, k = word_in(stored, "UPDATE") + 1;
         tokens.is_any(i, {"OF", ","}) && stored.is_any(k, {"OF", ","}); i += 2, k += 2)
      edits.replace(tokens[i + 1].offset, tokens[i + 1].end(), shown_identifier(stored.name(k + 1)));
    break;
  }
  return edits.apply();
}

}  // namespace ddb::pg
