// SQLite's CREATE TRIGGER, as clients write it and as rules become. PostgreSQL's grammar reads its condition and each of its
// statements; what that refuses is SQLite's already.
#include "pg/define/trigger.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/stored_expression.hpp"
#include "pg/query/tree/sqlite_forms.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/translate/folding.hpp"
#include "pg/translate/respelling.hpp"
#include "pg/translate/temporary_names.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/write/routines.hpp"

namespace ddb::pg::define {

namespace {

/// True if every connection has the functions and collations of `exact` that `loose` does not use either.
bool needs_no_session(const queries::Value& exact, const queries::Value& loose) {
  std::set<std::string> seen;
  walk(loose, {.value = [&](const queries::Value& one) { return seen.insert(one.name), true; }});
  return !any_node(exact, [&](const queries::Value& one) {
    return (one.op == queries::Op::call || one.op == queries::Op::collate) && seen.insert(one.name).second && needs_session(one);
  });
}

class TriggerWriter {
 public:
  explicit TriggerWriter(const Text& text) : text_{text}, body_{text.reading()}, edits_{text.statement()} {}

  std::optional<std::string> write() {
    const size_t last = text_.token_at(text_.end()) - 1;
    const size_t on = keyword(0, "on"), begin = keyword(on, "begin"), when = keyword(on, "when");
    if (begin >= last || keyword(last, "end") != last) return std::nullopt;
    const bool qualified = text_.word(offset(on), 2) == ".";
    const std::string space = qualified ? text_.name_at(on + 1) : "";
    const std::string table = text_.existing(space, text_.name_at(on + (qualified ? 3 : 1)));
    if (space != "main") edits_.replace(offset(on + 1), text_.behind_name(offset(on + 1)), plain_name(table));
    for (const char* const row : {"NEW", "OLD"}) {
      rows_.push_back(queries::source_of(table_named(text_.schema(), table), row));
      rows_.back().name = sql::to_lower(row), rows_.back().joined = true;
    }
    const bool is_temporary = place_of(text_.schema(), table).schema == temporary_schema, has_condition = when + 1 < begin;
    if (!is_temporary && body_.path) std::erase(*body_.path, temporary_schema);
    if (is_temporary && has_condition)
      edits_.insert(text_.tokens()[when].end(), fmt::format(" {} AND (", sql::temporary_trigger_guard));
    if (has_condition) rewrite(when + 1, begin, true);
    if (is_temporary) edits_.insert(offset(begin), has_condition ? ") " : fmt::format("WHEN {} ", sql::temporary_trigger_guard));
    for (size_t first = begin + 1, end = first; first < last; first = end + 1) {
      end = std::min(keyword(first, ";"), last);
      if (end > first) rewrite(first, end, false);
    }
    std::string sql = edits_.apply();
    if (!quote_as_names(sql)) unsupported("a quoted name with both ` and ] in it");
    return sql;
  }

 private:
  size_t offset(size_t token) const { return text_.tokens()[token].offset; }

  /// The first from that token on which is no column: NEW.begin.
  size_t keyword(size_t token, std::string_view word) const {
    token = text_.token_at(text_.find(offset(token), word));
    return token + 1 < text_.tokens().size() && text_.word(offset(token - 1)) == "." ? keyword(token + 1, word) : token;
  }

  void rewrite(size_t first, size_t end, bool condition) {
    const Part part{offset(first), text_.tokens()[end - 1].end()};
    const std::string said = (condition ? "SELECT " : "") + text_.text(part);
    const std::span tokens{&text_.tokens()[first], end - first};
    const bool casts = std::ranges::count(tokens, Form::cast, &Token::form) > 0;  // so SQLite cannot take it as it is
    for (size_t i = first; i + 2 < end; ++i)                                      // the table may get more columns
      if ((text_.word(offset(i)) == "new" || text_.word(offset(i)) == "old") && text_.at(i + 1) == "." && text_.at(i + 2) == "*")
        unsupported("NEW.* or OLD.* in this trigger", "name the columns");
    try {
      const Parsed parsed{casts ? respelled_tokens(said, text_.schema()).apply() : said, Text{body_}};
      const Node& node = condition ? sole_expression(parsed).node : parsed.root();
      const queries::Value tree = translated(parsed.text().reading(), node, condition);
      if (tree.has(queries::Trait::table_function))  // a connection declares these as its statements need them
        unsupported("a function that returns rows, or LATERAL, in this trigger", "write the trigger in PL/pgSQL");
      edits_.replace(part.begin, part.end, condition ? print(tree) : print(*tree.query).sql);
    } catch (const queries::Refusal& refusal) {
      if (casts || !refusal.error.sqlstate.starts_with("42")) throw;
      // It may be in SQLite's dialect, or name a table that is yet to come.
      edits_.replace(part.begin, part.end, must(in_sqlite(with_temporary_names(text_.text(part), body_))));
    }
  }

  /// SQLite's meaning stays if it is the same, if PostgreSQL has none, or if only PostgreSQL's clients could run the other.
  queries::Value translated(const Reading& reading, const Node& node, bool condition) const {
    const queries::Site site{.rows = rows_, .is_condition = condition};
    const queries::Value loose = reading.part(node, site, queries::Stored::loosely).rewritten;
    check_read(node);
    const auto exact = caught([&] { return reading.part(node, site, queries::Stored::exactly).rewritten; });
    const bool differs = exact && !exact->has(queries::Trait::table_function) && !computes_the_same(*exact, loose);
    return differs && needs_no_session(*exact, loose) ? *exact : loose;
  }

  const Text& text_;
  Reading body_;  // that of a stored trigger finds no temporary relations
  sql::Edits edits_;
  std::vector<queries::Source> rows_;
};

}  // namespace

std::optional<std::string> trigger_text(const Text& text) { return TriggerWriter{text}.write(); }

}  // namespace ddb::pg::define
