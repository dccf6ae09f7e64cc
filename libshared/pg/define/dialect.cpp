// Definitions in SQLite's dialect, which PostgreSQL's grammar refuses. Their types, keys and DEFAULTs mean what they do in any other, so of each
// column or constraint the grammar reads as much as it takes, and the rest is passed on: `id integer PRIMARY KEY`, then `AUTOINCREMENT`.
#include "pg/define/dialect.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <list>

#include "base/text.hpp"
#include "pg/define/alter_table.hpp"
#include "pg/define/create_table.hpp"
#include "pg/define/create_view.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/define/table_elements.hpp"
#include "pg/define/targets.hpp"
#include "pg/define/trigger.hpp"
#include "pg/translate/respelling.hpp"
#include "pg/translate/temporary_names.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::pg::define {

namespace {

class Dialect {
 public:
  explicit Dialect(const Text& text) : text_{text} {}

  std::optional<Command> read() {
    if (accept("alter")) return accept("table") ? alter() : std::nullopt;
    if (!accept("create")) return std::nullopt;
    const bool temporary = accept("temp") || accept("temporary");
    if (accept("table"))
      if (auto made = table(temporary)) return made;
    if (!is(at_, "trigger")) return of_query();
    const auto trigger = trigger_text(Parsed{text_.words({0, text_.end()}), text_}.text());
    return trigger ? std::optional<Command>{CreateCommand{.sql = *trigger}} : std::nullopt;
  }

 private:
  size_t offset(size_t token) const { return text_.tokens()[token].offset; }
  bool is(size_t token, std::string_view word) const { return text_.word(offset(token)) == word; }
  bool accept(std::string_view word) { return is(at_, word) && ++at_ > 0; }

  /// Its schema, which may be empty, and its name.
  std::pair<std::string, std::string> relation() {
    const bool qualified = is(at_ + 1, ".");
    at_ += qualified ? 3 : 1;
    const std::string space = qualified ? text_.name_at(at_ - 3) : "";
    return {space == "temp" ? "pg_temp" : space == "main" ? "public" : space, text_.name_at(at_ - 1)};
  }

  bool begins_constraint(size_t token) const {
    static constexpr std::array<std::string_view, 5> words{"constraint", "primary", "unique", "check", "foreign"};
    return std::ranges::count(words, text_.word(offset(token))) > 0;
  }
  /// Else the word belongs to a type: UNSIGNED BIG INT.
  bool follows_type(size_t token) const {
    static constexpr std::array<std::string_view, 7> words{"as", "generated", "default", "not", "null", "references", "collate"};
    return begins_constraint(token) || std::ranges::count(words, text_.word(offset(token))) > 0;
  }

  /// SQLite takes it as it is, but for an expression with a cast.
  std::string passed(Part part) const {
    sql::Edits edits{text_.statement()};
    for (size_t i = text_.token_at(part.begin); offset(i) < part.end; i = text_.next_outside(i)) {
      const std::span inside{&text_.tokens()[i], text_.next_outside(i) - i};
      if (!is(i, "(") || std::ranges::count(inside, Form::cast, &Token::form) == 0) continue;
      const std::string said = "SELECT " + text_.text({offset(i), inside.back().end()});
      const Parsed value{respelled_tokens(said, text_.schema()).apply(), text_};
      edits.replace(offset(i), inside.back().end(), "(" + stored_condition(sole_expression(value), {}) + ")");
    }
    return must(in_sqlite(trimmed(edits.apply(part.begin, std::max(part.begin, part.end)))));
  }

  /// The token behind GENERATED ALWAYS AS (...), unless it is STORED.
  std::optional<size_t> behind_virtual(size_t first, size_t last) const {
    for (size_t i = first; i + 3 < last; i = text_.next_outside(i)) {
      if (!is(i, "generated") || !is(i + 1, "always") || !is(i + 2, "as") || !is(i + 3, "(")) continue;
      if (const size_t behind = text_.next_outside(i + 3); !is(behind, "stored")) return behind;
    }
    return std::nullopt;
  }

  Element element(Part part) {
    const size_t first = text_.token_at(part.begin), last = text_.token_at(part.end);
    std::vector<size_t> ends;
    for (size_t end = text_.next_outside(first); end < last; ends.push_back(end)) end = text_.next_outside(end);
    // SQLite reserves fewer words.
    const std::string head =
        "CREATE TABLE t (" + (begins_constraint(first) ? text_.word(part.begin) : sql::quote_name(text_.name_at(first)));
    // PostgreSQL 18 has virtual columns too. The grammar reads one as STORED, so that its expression is translated.
    const auto cut = behind_virtual(first, last);
    const size_t resume = cut ? *cut + (is(*cut, "virtual") ? 1 : 0) : SIZE_MAX;
    for (auto end = ends.rbegin(); end != ends.rend(); ++end) {
      const bool is_virtual = *end >= resume;
      std::string body = text_.text({offset(first + 1), offset(is_virtual ? *cut : *end)});
      if (is_virtual) body.append(" STORED ").append(text_.text({offset(resume), offset(*end)}));
      const Parsed& parsed = parsed_.emplace_back(fmt::format("{} {})", head, body), text_);
      const Node* const node = parsed ? &parsed.root()["tableElts"].at(0) : nullptr;
      if (node == nullptr) parsed_.pop_back();
      else if (*end < last && node->is("ColumnDef") && !(*node)["constraints"] && !follows_type(*end)) break;
      else return {&parsed.text(), node, passed({offset(*end), part.end}), is_virtual};
    }
    return {.rest = passed(part)};
  }

  std::optional<Command> table(bool temporary) {
    const bool conditional = is(at_, "if") && is(at_ + 1, "not");
    at_ += conditional ? 3 : 0;
    const auto [space, called] = relation();
    const size_t close = text_.next_outside(at_) - 1;
    if (!is(at_, "(") || !is(close, ")") || is(close - 1, ",") || is(close + 1, "as")) return std::nullopt;
    temporary = temporary || space == "pg_temp";
    std::vector<Element> elements;
    for (const Part part : text_.list_at(offset(at_))) elements.push_back(element(part));
    const bool is_strict = is(close + 1, "strict") || is(close + 4, "strict");  // before or after WITHOUT ROWID
    const NewTable made{text_.new_name(space, called, temporary), temporary, conditional,
                        text_.words({offset(close + 1), text_.end()}), is_strict};
    return create_table(text_, made, elements);
  }

  /// A view, or CREATE TABLE ... AS. Their readers take the query from the text, so another stands in for it in the tree.
  std::optional<Command> of_query() const {
    const size_t query = text_.behind(0, "AS");
    if (query >= text_.end()) return std::nullopt;
    const Parsed head{text_.text({0, query}) + " SELECT", text_};
    if (head && head.root().is("ViewStmt")) return create_view(text_, head.root());
    if (head && head.root().is("CreateTableAsStmt")) return create_as(text_, head.root());
    if (!is(at_, "view")) return std::nullopt;
    const std::string words = with_temporary_names(text_.words({0, text_.find(0, "AS")}), text_.reading());  // IF NOT EXISTS
    return CreateCommand{.sql = view_text(text_, words, {query, text_.end()})};
  }

  std::optional<Command> alter() {
    const bool conditional = is(at_, "if") && is(at_ + 1, "exists");
    at_ += conditional ? 2 : 0;
    accept("only");
    const auto [space, called] = relation();
    if (skips_relation(space, called, conditional, text_.reading())) return NoCommand{"ALTER TABLE"};
    TableChanges changes{text_.schema(), text_.existing(space, called), conditional};
    const std::vector<Part> parts = text_.items(offset(at_));
    if (parts.empty() || parts.back().end < text_.end()) return std::nullopt;
    for (const Part part : parts) {
      at_ = text_.token_at(part.begin);
      const Parsed whole{"ALTER TABLE t " + text_.text(part), text_};
      if (whole && whole.root().is("AlterTableStmt")) {
        changes.change(whole.text(), whole.root()["cmds"].at(0), {whole.text().tokens()[3].offset, whole.text().end()});
      } else if (is(at_, "update") && is(at_ + 1, "expressions") && offset(at_ + 2) >= part.end) {
        changes.update_expressions();
      } else if (is(at_, "rename") && is(at_ + 1, "to") && offset(at_ + 3) >= part.end) {
        changes.pass("RENAME TO " + plain_name(beside(text_.schema(), changes.table.name, text_.name_at(at_ + 2))));
      } else if (!accept("add")) {
        changes.pass(text_.words(part));
      } else {
        add(changes, part.end);
      }
    }
    return changes.take();
  }

  void add(TableChanges& changes, size_t end) {
    accept("column");
    const bool if_not_exists = is(at_, "if") && is(at_ + 1, "not");
    at_ += if_not_exists ? 3 : 0;
    const Element added = element({offset(at_), end});
    if (added.node != nullptr) return changes.add(added, if_not_exists);
    const size_t unique = is(at_, "constraint") ? at_ + 2 : at_;
    if (is(unique, "unique") && is(unique + 1, "(")) {  // (a COLLATE nocase)
      Unique key{.name = unique > at_ ? text_.name_at(at_ + 1) : ""};
      for (const Part part : text_.list_at(offset(unique))) {
        key.columns.push_back(text_.name_at(text_.token_at(part.begin)));
        append(key.written, passed(part));
      }
      return changes.add(key);
    }
    if (!if_not_exists || changes.table.find_column(text_.name_at(at_)) == nullptr)
      changes.pass((begins_constraint(at_) ? "ADD " : "ADD COLUMN ") + added.rest).adds_column = !begins_constraint(at_);
  }

  const Text& text_;
  size_t at_ = 0;  // token
  std::list<Parsed> parsed_;
};

}  // namespace

std::optional<Command> in_dialect(const Text& text) { return Dialect{text}.read(); }

}  // namespace ddb::pg::define
