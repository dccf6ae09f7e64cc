#include "sql/schema_text/sequence_text.hpp"

#include <fmt/format.h>

#include <array>
#include <charconv>

#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

namespace {

/// The columns of a sequence's table whose DEFAULTs tell its attributes.
constexpr std::array<std::string_view, 6> attribute_names{"start_value", "increment_by", "min_value",
                                                          "max_value",   "cycle",        "owned"};

int64_t number_in(std::string_view text) {
  int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

int64_t noted_in(std::string_view text, std::string_view note, int64_t otherwise) {
  const auto noted = mark_text(text, note);
  return noted ? number_in(*noted) : otherwise;
}

std::array<std::string, attribute_names.size()> attribute_texts(const Sequence& one) {
  const auto noted = [](int64_t value, std::string_view note, int64_t said, int64_t usual) {
    const std::string text = std::to_string(value);
    return said == usual ? text : fmt::format("({} {}{}{})", text, note, said, mark_end);
  };
  return {std::to_string(one.start), noted(one.increment, sequence_cache_begin, one.cache, Sequence{}.cache),
          std::to_string(one.min),   noted(one.max, sequence_bytes_begin, one.bytes, Sequence{}.bytes),
          one.cycle ? "1" : "0",     one.owned ? "1" : "0"};
}

}  // namespace

std::optional<Sequence> Sequence::of(const Table& table) {
  if (table.identity.kind == ObjectKind::table) return std::nullopt;
  if (!table.autoincrement || table.columns.size() != attribute_names.size() + 1) return std::nullopt;
  std::array<std::string_view, attribute_names.size()> texts{};
  for (size_t i = 0; i < texts.size(); ++i) {
    const Column& column = table.columns[i + 1];
    if (column.name != attribute_names[i]) return std::nullopt;
    texts[i] = column.default_sql;
  }
  const auto [start, increment, min, max, cycle, owned] = texts;
  return Sequence{.start = number_in(start),
                  .increment = number_in(increment) == 0 ? 1 : number_in(increment),
                  .min = number_in(min),
                  .max = number_in(max),
                  .cycle = number_in(cycle) != 0,
                  .owned = number_in(owned) != 0,
                  .cache = noted_in(increment, sequence_cache_begin, Sequence{}.cache),
                  .bytes = noted_in(max, sequence_bytes_begin, Sequence{}.bytes)};
}

std::string Sequence::create_text(std::string_view name, bool if_not_exists) const {
  std::string out = std::string{if_not_exists ? "CREATE TABLE IF NOT EXISTS " : "CREATE TABLE "} + quote_name(name) +
                    " (last_value INTEGER PRIMARY KEY AUTOINCREMENT";
  const auto texts = attribute_texts(*this);
  for (size_t i = 0; i < texts.size(); ++i) out += ", " + std::string{attribute_names[i]} + " INT DEFAULT " + texts[i];
  return out + ")";
}

std::vector<std::string> Sequence::alter_texts(std::string_view name, const Sequence& before) const {
  const auto texts = attribute_texts(*this), old = attribute_texts(before);
  std::vector<std::string> out;
  for (size_t i = 0; i < texts.size(); ++i)
    if (texts[i] != old[i])
      out.push_back("ALTER TABLE " + quote_name(name) + " ALTER COLUMN " + std::string{attribute_names[i]} + " SET DEFAULT " +
                    texts[i]);
  return out;
}

Identity identity_of(const Column& column) {
  if (column.default_sql.ends_with(identity_always_mark)) return Identity::always;
  return column.default_sql.ends_with(identity_by_default_mark) ? Identity::by_default : Identity::none;
}

std::string default_with_identity(std::string_view sql, Identity identity) {
  if (identity == Identity::none) return fmt::format("({})", sql);
  return fmt::format("({} {})", sql, identity == Identity::always ? identity_always_mark : identity_by_default_mark);
}

}  // namespace ddb::sql
