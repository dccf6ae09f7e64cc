#include "sql/schema_text/view_text.hpp"

#include <fmt/format.h>

#include <charconv>
#include <map>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

namespace {

class BindingReader {
 public:
  explicit BindingReader(std::string_view binding) : s_{parse_statement(binding)} {}

  /// False: it is malformed, or was written for other SQL than one of so many tokens.
  bool read(size_t tokens, ViewText& out) {
    is_good_ = static_cast<size_t>(number()) == tokens;
    for (; is_good_ && at_ < s_.tokens.size(); ++at_) {
      const char letter = s_.at(at_++).front();
      if (letter == 'r') read_result(out.results.emplace_back());
      else read_reference(letter, tokens, out.query);
    }
    return is_good_;
  }

 private:
  bool is_at(TokenKind kind) const { return at_ < s_.tokens.size() && s_.tokens[at_].kind == kind; }

  std::string text() {
    is_good_ = is_good_ && is_at(TokenKind::string);
    return is_good_ ? s_.name(at_++) : std::string{};
  }

  int64_t number() {
    const bool is_negative = s_.symbol(at_, "-");
    if (is_negative) ++at_;
    is_good_ = is_good_ && is_at(TokenKind::integer);
    const std::string_view digits = is_good_ ? s_.at(at_++) : "0";
    int64_t value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return is_negative ? -value : value;
  }

  void read_result(ViewText::Result& out) {
    out.name = text();
    out.type = static_cast<uint32_t>(number());
    out.modifier = static_cast<int32_t>(number());
    out.exact = number() != 0;
  }

  void read_reference(char letter, size_t tokens, BoundText& query) {
    Reference& out = query.references.emplace_back();
    out.kind = static_cast<Reference::Kind>(letter);
    out.object = text();
    out.part = text();
    out.written = text();
    if (out.written.empty()) out.written = out.name();
    out.anchor = static_cast<size_t>(number());
    is_good_ = is_good_ && out.anchor < tokens && std::string_view{"ocla"}.contains(letter);
    while (is_good_ && is_at(TokenKind::integer)) is_good_ = out.offsets.emplace_back(number()) < query.source.size();
  }

  const ParsedStatement s_;
  size_t at_ = 0;
  bool is_good_ = true;
};

/// `first`: the token with which the query begins.
void follow_anchors(const ParsedStatement& create, size_t first, std::vector<Reference>& references) {
  std::map<std::string, std::string> renamed;
  for (Reference& one : references) {
    const std::string now = one.anchor == 0 ? one.name() : create.name(first + one.anchor);
    if (one.kind != Reference::Kind::object) one.part = now;
    else if (!same_name(now, one.object)) renamed[one.object] = now;
  }
  for (Reference& one : references)
    if (const auto found = renamed.find(one.object); found != renamed.end()) one.object = found->second;
}

/// Returns a space and the mark, or nothing.
std::string view_options_mark(const ViewOptions& options) {
  if (options == ViewOptions{}) return {};
  std::vector<std::string> texts{!options.barrier   ? ""
                                 : *options.barrier ? "barrier"
                                                    : "no barrier",
                                 std::string{options.check_word()}};
  texts.insert(texts.end(), options.defaults.begin(), options.defaults.end());
  return list_mark(view_options_begin, texts);
}

ViewOptions view_options_in(std::string_view gap) {
  const std::vector<std::string> texts = list_in_mark(gap, view_options_begin);
  if (texts.size() < 2) return {};
  return {texts[0].empty() ? std::nullopt : std::optional{texts[0] == "barrier"},
          ViewOptions::check_named(texts[1]),
          {texts.begin() + 2, texts.end()}};
}

}  // namespace

std::string with_view_options(std::string_view create, const ViewOptions& options) {
  const ParsedStatement s = parse_statement(create);
  const size_t as = find_word(s, s.all(), "AS");
  return with_mark_behind(s, as, view_options_begin, "").insert(s.tokens.at(as).end(), view_options_mark(options));
}

ViewText view_in(std::string_view create) {
  const ParsedStatement s = parse_statement(create);
  const size_t as = find_word(s, {0, s.tokens.size()}, "AS");
  if (as + 1 >= s.tokens.size() || s.head.object.empty()) return {};
  ViewText out{.name = s.head.object.back(), .sql = std::string{s.cut({as + 1, s.tokens.size()})}};
  for (size_t i = 1; i < as; ++i)
    if (s.symbol(i - 1, "(") || s.symbol(i - 1, ",")) out.columns.push_back(s.name(i));
  const std::string binding = unescaped_from_mark(mark_text(gap_behind(s, as), view_binding_begin).value_or(""));
  out.query.source = unescaped_from_mark(mark_text(gap_behind(s, as), view_source_begin).value_or(""));
  if (out.query.source.empty() || !BindingReader{binding}.read(s.tokens.size() - as - 1, out)) {
    out.query.references.clear();
    out.results.clear();
  }
  out.options = view_options_in(gap_behind(s, as));
  follow_anchors(s, as + 1, out.query.references);
  return out;
}

std::string printed_view(const ViewText& view) {
  std::string list;
  for (const std::string& column : view.columns) list += (list.empty() ? " (" : ", ") + quote_name(column);
  return fmt::format("CREATE VIEW {}{}{} AS{} {}", quote_name(view.name), list, list.empty() ? "" : ")",
                     view_options_mark(view.options), printed_body(view));
}

std::string printed_body(const ViewText& view) {
  const BoundText& query = view.query;
  if (!view.is_bound() && (query.source.empty() || query.source == view.sql)) return view.sql;
  std::string out = fmt::format("{}{}{} {}", view_source_begin, escaped_for_mark(query.source), mark_end, view.sql);
  if (!view.is_bound()) return out;
  std::string binding = std::to_string(parse_statement(view.sql).tokens.size());
  for (const ViewText::Result& one : view.results)
    binding += fmt::format(" r {} {} {} {:d},", quote_text(one.name), one.type, one.modifier, one.exact);
  for (const Reference& one : query.references) {
    binding += fmt::format(" {} {} {} {} {}", static_cast<char>(one.kind), quote_text(one.object), quote_text(one.part),
                           quote_text(one.written == one.name() ? "" : one.written), one.anchor);
    for (const size_t offset : one.offsets) binding += fmt::format(" {}", offset);
    binding += ',';
  }
  binding.pop_back();
  return fmt::format("{}{}{} {}", view_binding_begin, escaped_for_mark(binding), mark_end, out);
}

}  // namespace ddb::sql
