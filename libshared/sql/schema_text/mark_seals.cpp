#include "sql/schema_text/mark_seals.hpp"

#include <algorithm>
#include <vector>

#include "sql/parse/edits.hpp"
#include "sql/parse/foreign_messages.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/marks.hpp"
#include "sql/schema_text/policy_lookalike.hpp"
#include "sql/schema_text/trigger_text.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view dump_pragma = "PRAGMA foreign_keys=OFF";

/// The spaces and comments before a token, or behind the last one.
struct CommentGap {
  std::string_view text;
  /// Every comment counts here: behind ALTER (../schema/legacy_alter.hpp), and behind the BEGIN of a function's trigger.
  bool is_reserved = false;
};

size_t offset_within(std::string_view whole, std::string_view part) { return static_cast<size_t>(part.data() - whole.data()); }

std::vector<CommentGap> gaps_with_comments(const ParsedStatement& s) {
  const bool calls_function = s.head.tag == "CREATE TRIGGER" && trigger_record_in(s).function.has_value();
  std::vector<CommentGap> gaps;
  size_t begin = 0, i = 0;
  for (const Token& token : tokenize(s.text)) {  // unlike s.tokens, it has the gap behind the last one
    const std::string_view gap = s.text.substr(begin, token.offset - begin);
    const bool is_reserved = (i == 1 && s.is(0, "ALTER")) || (calls_function && i > 0 && s.is(i - 1, "BEGIN"));
    if (gap.contains("/*") || gap.contains("--")) gaps.push_back({gap, is_reserved});
    begin = token.end();
    ++i;
  }
  return gaps;
}

/// `comment` is a part of `gap`.
bool has_seal(std::string_view gap, std::string_view comment) {
  return gap.substr(0, offset_within(gap, comment)).ends_with(mark_seal);
}

void seal_gap(const CommentGap& gap, size_t offset, Edits& edits) {
  for (const std::string_view comment : comments_in(gap.text)) {
    const auto begins_it = [&](std::string_view mark) { return comment.starts_with(mark); };
    const bool is_mark = gap.is_reserved ? begins_it(trigger_source_begin) : std::ranges::any_of(sealed_marks, begins_it);
    const size_t at = offset + offset_within(gap.text, comment);
    if (is_mark && !has_seal(gap.text, comment)) edits.insert(at, std::string{mark_seal});
  }
}

/// A seal that stands alone stays, because it may be all that separates two words.
void unseal_gap(const CommentGap& gap, size_t offset, Edits& edits) {
  for (const std::string_view comment : comments_in(gap.text)) {
    const size_t end = offset_within(gap.text, comment) + comment.size();
    if (comment == mark_seal && gap.text.substr(end).starts_with("/*"))
      edits.replace(offset + end - comment.size(), offset + end, "");
  }
}

/// It also looks inside of comments, because some readers only compare the end of a text.
void make_gap_plain(const CommentGap& gap, size_t offset, Edits& edits) {
  std::string plain{gap.text};
  const auto make_plain = [&](std::string_view mark) {
    for (size_t at = plain.find(mark); at != std::string::npos; at = plain.find(mark, at + 1)) plain[at + mark.find(' ')] = '\t';
  };
  std::ranges::for_each(sealed_marks, make_plain);
  make_plain(placeholder_mark);
  if (gap.is_reserved) make_plain(trigger_source_begin);
  for (const std::string_view comment : comments_in(gap.text))
    if (has_seal(gap.text, comment)) plain.replace(offset_within(gap.text, comment), comment.size(), comment);
  edits.replace(offset, offset + plain.size(), plain);
}

using GapEditor = void (*)(const CommentGap& gap, size_t offset, Edits& edits);

std::string with_edited_gaps(std::string_view statement, GapEditor edit, bool is_nested = false) {
  if (!statement.contains("/*") && !statement.contains(placeholder_mark)) return std::string{statement};
  const ParsedStatement s = parse_statement(statement);
  Edits edits{statement};
  for (const CommentGap& gap : gaps_with_comments(s)) edit(gap, offset_within(statement, gap.text), edits);
  for (size_t i = 2; !is_nested && i < s.tokens.size(); ++i) {
    if (s.tokens[i].kind != TokenKind::string || !s.is(i - 2, "SET") || !s.is(i - 1, "DEFINITION")) continue;
    const std::string create = s.name(i), edited = with_edited_gaps(create, edit, true);
    if (edited != create) edits.replace(s.tokens[i].offset, s.tokens[i].end(), quote_text(edited));
  }
  return edits.apply();
}

}  // namespace

std::string with_seals(std::string_view statement) {
  std::string sealed = with_edited_gaps(statement, seal_gap);
  Lexer head{sealed};
  const Token verb = head.next(), kind = head.next();
  const bool is_trigger = equal_nocase(std::string_view{sealed}.substr(kind.offset, kind.size), "TRIGGER");
  if (is_trigger && is_unsealed_policy_lookalike(parse_statement(sealed)))
    sealed.insert(verb.end(), " " + std::string{mark_seal});
  return sealed;
}

std::string without_seals(std::string_view statement) {
  return statement.contains(mark_seal) ? with_edited_gaps(statement, unseal_gap) : std::string{statement};
}

std::string with_plain_comments(std::string_view statement) { return with_edited_gaps(statement, make_gap_plain); }

bool is_dump_pragma(std::string_view statement) {
  const ParsedStatement s = parse_statement(statement);
  return !s.tokens.empty() && s.cut(s.all()) == dump_pragma;
}

bool begins_unsealed_load(std::string_view statement, bool is_first) {
  if (is_first && statement == "PRAGMA foreign_keys = OFF") return true;
  return statement.contains(dump_pragma) && !statement.starts_with(mark_seal) && is_dump_pragma(statement);
}

std::string as_sealing_client(std::string_view statement) { return std::string{mark_seal}.append(statement); }

CommentScreen::Definition CommentScreen::screen(std::string_view definition, bool in_transaction) {
  if (!in_transaction) head_ = DumpHead::none;
  const std::string plain = takes_unsealed_marks() ? std::string{definition} : with_plain_comments(definition);
  Definition screened{.text = without_seals(plain), .warning = ""};
  if (plain != definition && !setting_) screened.warning = unsealed_mark_warning;
  return screened;
}

/// A BEGIN directly after a ROLLBACK continues the dump, because a program's library repeats a transaction so. A SET does not
/// interrupt the head, because a gateway sets the role when it resumes a session.
void CommentScreen::follow(StatementKind kind, std::string_view statement) {
  if (kind != StatementKind::begin && kind != StatementKind::pragma) {
    if (kind == StatementKind::rollback && parse_statement(statement).head.transaction.savepoint.empty())
      head_ = DumpHead::keys_off;
    else if (kind == StatementKind::commit || (head_ == DumpHead::keys_off && !parse_statement(statement).is(0, "SET")))
      head_ = DumpHead::none;
    return;
  }
  const ParsedStatement s = parse_statement(statement);
  const std::string_view words = s.cut(s.all());
  if (kind == StatementKind::begin) {
    head_ = words == "BEGIN TRANSACTION" || words == "BEGIN IMMEDIATE" ? DumpHead::complete : DumpHead::none;
  } else if (words == dump_pragma) {
    if (head_ == DumpHead::none) head_ = DumpHead::keys_off;
  } else if (const PragmaHead& pragma = s.head.pragma; pragma.name == "unsealed_marks" && pragma.assigns) {
    const auto is_value = [&](std::string_view word) { return equal_nocase(pragma.value, word); };
    setting_ = is_value("on") || is_value("yes") || is_value("true") || is_value("1");
    if (is_value("auto")) setting_.reset();
  }
}

}  // namespace ddb::sql
