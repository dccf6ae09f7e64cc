#include "pg/query/rewrite/collations.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/rewrite/function_bodies.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/refusal.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/language_order.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg::queries {

namespace {

void refuse_search_within(std::string_view function, size_t offset) {
  constexpr const char *patterns = "regular expressions", *parts = "substring searches";
  static constexpr std::pair<std::string_view, const char*> searches[]{{"~~", "LIKE"},
                                                                       {"~~*", "ILIKE"},
                                                                       {"~", patterns},
                                                                       {"~*", patterns},
                                                                       {"^@", parts},
                                                                       {"starts_with", parts},
                                                                       {"position", parts},
                                                                       {"strpos", parts},
                                                                       {"replace", parts},
                                                                       {"split_part", parts},
                                                                       {"string_to_array", parts},
                                                                       {"substring", patterns}};
  if (const auto what = function.starts_with("regexp_") ? patterns : look_up(searches, function))
    stop("0A000", fmt::format("nondeterministic collations are not supported for {}", *what), offset);
}

/// An index of trigrams serves only the usual ILIKE.
bool may_have_trigrams(const sql::Schema& schema, const Value& text) {
  const auto table = schema.tables.find(text.kind.table);
  return text.op == Op::column && table != schema.tables.end() &&
         std::ranges::any_of(table->second.indexes, [](const sql::Index& index) {
           return index.tokens == sql::Tokens::trigrams || index.tokens == sql::Tokens::word_trigrams;
         });
}

}  // namespace

Value body_by_collation(const Rewriter& rewriter, const Value& bound, std::vector<Value> passed) {
  const std::string_view name = bound.signature->name;
  const auto usual = [&]() -> Value { return std::move(function_body(*bound.signature, passed).front()); };
  if (passed.empty() || !is_string(bound.operands[0].type())) return usual();
  Kind derived;
  for (const Value& operand : bound.operands) derive_collation(derived, operand.kind);
  const bool is_by_place = name == "substring" && is_integer(bound.operands[1].type());
  if (is_nondeterministic(derived.collation) && !is_by_place) refuse_search_within(name, bound.offset);
  if (name != "lower" && name != "upper" && name != "initcap" && name != "~~*" && name != "width_bucket") return usual();

  const sql::Schema& schema = rewriter.context.schema;
  if (const auto* const locale = default_collation(schema); locale != nullptr && chosen_collation(derived).empty())
    derived.collation = locale->order;
  if (name == "width_bucket") {
    if (sorts_by_language(derived.collation)) unsupported("width_bucket of texts in the order of a language", bound.offset);
    return usual();
  }
  const auto language = sql::LanguageName::parse(derived.collation)
                            .value_or(sql::LanguageName{.is_libc = true, .has_ascii_case = derived.ascii_case});
  if (!has_own_case(language)) return usual();
  const auto mapped_by = [&](std::string_view function, const Value& text) {
    if (language.has_ascii_case && function != "initcap") return called(function, text, oid::text);  // SQLite's own
    return called("pg_case", text, oid::text, {function, language.text()});
  };
  if (name != "~~*") return mapped_by(name, passed[0]);
  std::vector<Value> conditions;
  if (!bound.varies() && (language.has_ascii_case ? passed[0].op == Op::column : may_have_trigrams(schema, passed[0])))
    conditions.push_back(usual());
  for (Value& text : passed) text = mapped_by("lower", text);
  conditions.push_back(call("pg_like", oid::boolean, std::move(passed)));
  return conjunction(std::move(conditions));
}

}  // namespace ddb::pg::queries
