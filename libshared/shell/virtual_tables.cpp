#include "shell/virtual_tables.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>

#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::shell {

namespace {

using sql::Lexer;
using sql::Token;
using sql::TokenKind;

/// Words and names of a statement, one after the other.
class Words {
 public:
  explicit Words(std::string_view text) : text_{text}, lexer_{text} {}

  std::string next() {
    token_ = lexer_.next();
    return ended() ? "" : sql::unquote(text_.substr(token_.offset, token_.size));
  }
  /// The next word is one of these; then it is taken.
  bool take(std::initializer_list<std::string_view> words) {
    const Lexer before = lexer_;
    const std::string word = next();
    const bool found = std::ranges::any_of(words, [&](std::string_view one) { return sql::equal_nocase(one, word); });
    if (!found) lexer_ = before;
    return found;
  }
  /// A name, perhaps with a schema in front.
  std::string name() {
    std::string found = next();
    if (take({"."})) found = next();
    return found;
  }
  bool ended() const { return token_.kind == TokenKind::end; }
  const Token& token() const { return token_; }

 private:
  std::string_view text_;
  Lexer lexer_;
  Token token_{TokenKind::word, 0, 0};  // the last one
};

std::string why_left_out(const std::string& module) {
  if (sql::same_name(module, "fts5")) return "its tokenizer or one of its options is not supported";
  return fmt::format("virtual tables, as of {}, are not supported", module);
}

/// The suffixes of the tables in which modules keep their data (SQLite's own modules).
std::vector<std::string_view> parts_of(const std::string& module) {
  const std::string name = sql::to_lower(module);
  if (name == "fts5") return {"_data", "_idx", "_content", "_docsize", "_config"};
  if (name.starts_with("fts")) return {"_content", "_segments", "_segdir", "_docsize", "_stat"};
  if (name.starts_with("rtree") || name == "geopoly") return {"_node", "_rowid", "_parent"};
  return {};
}

}  // namespace

VirtualTables::LeftOut VirtualTables::add(std::string_view create) {
  Words words{create};
  while (!words.ended() && !words.take({"TABLE"})) words.next();
  if (words.take({"IF"})) words.next(), words.next();
  Table table{words.name(), {}};
  words.next();  // USING
  const std::string module = words.next();
  for (const auto part : parts_of(module)) table.keeps.push_back(table.name + std::string{part});
  LeftOut left{fmt::format("{} is left out, with what only it holds: {}", table.name,
                           everywhere_ ? "it is a virtual table" : why_left_out(module))};
  tables_.push_back(std::move(table));
  return left;
}

const VirtualTables::Table* VirtualTables::owner(std::string_view table) const {
  for (const Table& one : tables_) {
    const auto same = [&](const std::string& name) { return sql::same_name(name, table); };
    if (same(one.name) || std::ranges::any_of(one.keeps, same)) return &one;
  }
  return nullptr;
}

bool VirtualTables::keeps_in(std::string_view statement) const {
  Words words{statement};
  if (tables_.empty() || !words.take({"CREATE"}) || !words.take({"TABLE"})) return false;
  if (words.take({"IF"})) words.next(), words.next();
  return owner(words.name()) != nullptr;
}

std::string VirtualTables::used_by(std::string_view sql) const {
  if (tables_.empty()) return {};
  for (Words words{sql}; !words.ended();) {
    const std::string word = words.next();
    const TokenKind kind = words.token().kind;
    const Table* const table = kind == TokenKind::word || kind == TokenKind::quoted ? owner(word) : nullptr;
    if (table != nullptr) return table->name;
  }
  return {};
}

std::optional<VirtualTables::LeftOut> VirtualTables::look_at(std::string_view statement) {
  Words words{statement};
  if (words.take({"INSERT", "REPLACE"})) {
    while (!words.ended() && !words.take({"INTO"})) words.next();
    const std::string table = words.name();
    if (owner(table) != nullptr) return LeftOut{};
    if (!sql::same_name(table, "sqlite_schema") && !sql::same_name(table, "sqlite_master")) return std::nullopt;
    // Its last value is the SQL that would have made it.
    std::string value;
    while (!words.ended())
      if (std::string word = words.next(); words.token().kind == TokenKind::string) value = std::move(word);
    return add(value);
  }
  if (words.take({"DELETE"})) {
    words.take({"FROM"});
    return owner(words.name()) != nullptr ? std::optional{LeftOut{}} : std::nullopt;
  }
  if (!words.take({"CREATE"})) return std::nullopt;
  if (words.take({"VIRTUAL"})) return everywhere_ ? std::optional{add(statement)} : std::nullopt;
  while (words.take({"TEMP", "TEMPORARY", "UNIQUE"})) {
  }
  const std::string kind = sql::to_lower(words.next());
  if (words.take({"IF"})) words.next(), words.next();
  const std::string name = words.name();
  if (kind == "table") return owner(name) != nullptr ? std::optional{LeftOut{}} : std::nullopt;
  const std::string used = used_by(statement);
  return used.empty() ? std::nullopt : std::optional{LeftOut{fmt::format("{} {} is left out: it uses {}", kind, name, used)}};
}

}  // namespace ddb::shell
