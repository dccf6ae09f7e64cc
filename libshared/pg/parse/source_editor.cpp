#include "pg/parse/source_editor.hpp"

#include <algorithm>
#include <iterator>

#include "base/assert.hpp"
#include "pg/parse/layout.hpp"
#include "pg/parse/respelling.hpp"
#include "pg/parse/token_map.hpp"
#include "pg/type/scan.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::pg {

namespace {

constexpr size_t no_place = std::string_view::npos;

/// A space beyond the ends of the text.
char byte_at(std::string_view text, size_t offset) { return offset < text.size() ? text[offset] : ' '; }

/// The token that an alias follows, of a relation whose name has the tokens from `first` to `last`. nullopt: it takes no alias.
std::optional<size_t> token_before_alias(const Tokens& tokens, size_t first, size_t last) {
  const bool is_enclosed = tokens.is(first - 1, "(") && tokens.is(first - 2, "ONLY");
  if (is_enclosed) --first;
  if (tokens.is(first - 1, "ONLY")) --first;
  if (tokens.is(first - 1, "TABLE")) return std::nullopt;
  return is_enclosed || tokens.is(last + 1, "*") ? last + 1 : last;
}

}  // namespace

bool SourceEditor::spells(const Node& node, std::string_view space, std::string_view name) {
  if (node.offset() == no_place) return false;
  const auto [scanned, first] = place_of(node);
  if (space.empty()) return sql::same_name(scanned.tokens().name(first), name);
  const Tokens& all = scanned.tokens();
  const bool has_escapes = all.is(first + 2, "U") && all.is(first + 3, "&");
  return all.is(first + 1, ".") && (has_escapes || sql::same_name(all.name(first + 2), name));
}

void SourceEditor::replace_name(const Node& node, std::string name) { put(name_of(node), std::move(name)); }

void SourceEditor::replace_first_name(const Node& node, std::string name) {
  const auto [scanned, first] = place_of(node);
  put({offset_of(node), scanned.tokens()[first].end()}, std::move(name));
}

void SourceEditor::qualify(const Node& node, std::string_view qualifier) {
  const size_t begin = offset_of(node);
  put({begin, begin}, std::string{qualifier} + ".");
}

void SourceEditor::remove_qualifiers(const Node& node, size_t count) {
  auto [scanned, token] = place_of(node);
  const Tokens& all = scanned.tokens();
  for (; count > 0 && token < all.last(); ++token)
    if (all.is(token, ".")) --count;
  if (count == 0) put({offset_of(node), all[token].offset}, "");
}

void SourceEditor::rename_relation(const Node& relation, std::string name, std::string_view alias) {
  const auto [scanned, first] = place_of(relation);
  const Tokens& all = scanned.tokens();
  const size_t last = scanned.last_of_name(first);
  const std::optional<size_t> before = relation.peek("alias") ? std::nullopt : token_before_alias(all, first, last);
  const size_t end = all[before.value_or(last)].end();
  if (before) name.append(scanned.text({all[last].end(), end})).append(" AS ").append(alias);
  put({offset_of(relation), end}, std::move(name));
}

void SourceEditor::set_alias(const Node& result, std::string alias) {
  if (result.offset() == no_place) return;
  const auto [scanned, first] = place_of(result);
  const Token& last = scanned.tokens()[scanned.last_of_result(first)];
  if (result.peek("name")) put({last.offset, last.end()}, std::move(alias));
  else put({last.end(), last.end()}, " AS " + alias);
}

void SourceEditor::replace_star(const Node& star, std::string_view columns) {
  const auto [scanned, first] = place_of(star);
  if (!scanned.tokens().is(scanned.last_of_name(first), "*")) return;  // TABLE t and IN t imply one
  const Extent part = name_of(star);
  const auto gap = [&](size_t offset) { return is_ascii_letter(byte_at(text_, offset)) ? " " : ""; };  // SELECT*FROM
  put(part, gap(part.begin - 1) + std::string{columns} + gap(part.end));
}

void SourceEditor::replace_string(const Node& constant, std::string_view value) {
  auto [scanned, last] = place_of(constant);
  const Tokens& all = scanned.tokens();
  if (all.is(last, "U") && all.is(last + 1, "&")) last += 2;
  while (all[last + 1].kind == sql::TokenKind::string) ++last;  // it goes on in the next line
  if (all.is(last + 1, "UESCAPE")) last += 2;
  put({offset_of(constant), all[last].end()}, sql::quote_text(value));
}

void SourceEditor::replace_type(const Node& type, std::string other) {
  DDB_ASSERT(draft_ == nullptr);
  if (type.offset() != no_place) put({type.offset(), behind_type(text_, type)}, std::move(other));
}

void SourceEditor::cast_argument(const Node& call, size_t index, std::string_view type) {
  const std::vector<Extent> arguments = source().arguments(call, offset_of(call));
  if (index >= arguments.size()) return;
  const auto [begin, end] = arguments[index];
  put({begin, begin}, "(");
  put({end, end}, ")::" + std::string{type});
}

void SourceEditor::replace_kind(std::string_view kind) {
  const size_t last = source().token_at(CommandLayout::of(source()).kind_offset);
  put({tokens()[1].offset, tokens()[last + 1].offset}, std::string{kind} + " ");
}

void SourceEditor::replace_object(std::string name) { put(CommandLayout::of(source()).object, std::move(name)); }

void SourceEditor::replace_trigger_function(std::string name) {
  if (const PlacedName function = TriggerLayout::of(source()).function; !function.empty()) put(function, std::move(name));
}

std::string SourceEditor::name_text(const Node& node) { return text_of(name_of(node)); }

std::string SourceEditor::type_text(const Node& type) { return text_of({type.offset(), behind_type(text_, type)}); }

std::string SourceEditor::expression_text(const Node& expression) {
  return text_of(source().items(source().begin_of(expression)).at(0));
}

std::string SourceEditor::enclosed_text(const Node& expression) { return text_of(source().enclosed(expression)); }

std::string SourceEditor::text_from(const Node& node) { return text_of({source().begin_of(node), text_.size()}); }

std::string SourceEditor::rule_condition() { return text_of(RuleLayout::of(source()).condition); }

std::vector<std::string> SourceEditor::rule_actions() {
  std::vector<std::string> out;
  for (const Extent step : RuleLayout::of(source()).steps) out.push_back(text_of(step));
  return out;
}

std::pair<std::string, std::string> SourceEditor::around_returning(const Node& action) {
  const size_t list = action.peek("returningList").at(0).offset();
  const std::vector<Extent> steps = RuleLayout::of(source()).steps;
  const auto step = std::ranges::upper_bound(steps, list, {}, &Extent::end);
  DDB_ASSERT(step != steps.end());
  return {text_of({step->begin, tokens()[source().token_at(list) - 1].offset}), text_of({list, step->end})};
}

size_t SourceEditor::offset_of(const Node& node) {
  const size_t offset = original_offset(node.offset());
  return offset != no_place && node.peek("collname") ? tokens()[source().token_at(offset) + 1].offset : offset;
}

std::vector<size_t> SourceEditor::offsets_of_steps(const Node& indirection) {
  const Node* operand = &indirection.peek("arg");
  size_t depth = 0;
  for (; operand->is("A_Indirection"); operand = &operand->peek("arg")) ++depth;
  const auto [first, last] = offsets_within(*operand);
  std::vector<size_t> out;
  for (const size_t token : source().indirection({original_offset(first), original_offset(last)}, depth))
    out.push_back(source().last_of_name(token) == token ? tokens()[token].offset : no_place);
  out.resize(indirection.peek("indirection").size(), no_place);
  return out;
}

const SourceText& SourceEditor::source() { return source_ ? *source_ : source_.emplace(text_); }

size_t SourceEditor::original_offset(size_t offset) const {
  return draft_ == nullptr || offset == no_place ? offset : draft_->original_offset(offset);
}

/// To the scanner, `@a::int` and the subscript of `a [i]` are each one token of SQLite's, but the grammar has nodes within them. Such a
/// token is scanned again without its first byte.
SourceEditor::Place SourceEditor::place_of(const Node& node) {
  const size_t offset = offset_of(node);
  for (const SourceText* scanned = &source();; scanned = &opened_.emplace(opened_text_)) {
    const Tokens& all = scanned->tokens();
    const size_t next = scanned->token_at(offset);
    if (next == 0 || all[next - 1].end() <= offset) return {*scanned, std::min(next, all.last())};
    const size_t begin = all[next - 1].offset;
    if (!std::string_view{"[@:#"}.contains(text_[begin])) return {*scanned, next - 1};
    if (scanned == &source()) opened_text_ = text_;
    opened_text_[begin] = ' ';
  }
}

/// In $1.a, the field is a node of its own.
Extent SourceEditor::name_of(const Node& node) {
  const auto [scanned, first] = place_of(node);
  return {offset_of(node), scanned.tokens()[node.is("ParamRef") ? first : scanned.last_of_name(first)].end()};
}

void SourceEditor::put(Extent part, std::string text) {
  if (part.begin == no_place) return;
  if (part.empty()) {
    if (!inserted_.emplace(part.begin, text).second) return;
  } else {
    const auto next = replaced_.lower_bound(part.end);
    if (next != replaced_.begin() && std::prev(next)->second > part.begin) return;
    replaced_.emplace(part.begin, part.end);
  }
  const char before = byte_at(text_, part.begin - 1), behind = byte_at(text_, part.end);
  if (tokens_would_join(before, text.empty() ? behind : text.front())) text.insert(0, " ");
  if (!text.empty() && tokens_would_join(text.back(), behind)) text += ' ';
  edits_.replace(part.begin, part.end, std::move(text));
}

std::string SourceEditor::text_of(Extent part) {
  DDB_ASSERT(draft_ == nullptr);
  return part.empty() ? std::string{} : edits_.apply(part.begin, part.end);
}

}  // namespace ddb::pg
