// Definitions in SQLite's dialect, which PostgreSQL's grammar refuses. Their types, keys and DEFAULTs mean what they do in any other, so of each
// column or constraint the grammar reads as much as it takes, and the rest is passed on: `id integer PRIMARY KEY`, then `AUTOINCREMENT`.
#include "pg/define/dialect.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <list>
#include <ranges>

#include "base/text.hpp"
#include "pg/define/alter_table.hpp"
#include "pg/define/create_table.hpp"
#include "pg/define/create_view.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/define/table_elements.hpp"
#include "pg/define/targets.hpp"
#include "pg/define/trigger.hpp"
#include "pg/parse/layout.hpp"
#include "pg/parse/respelling.hpp"
#include "pg/translate/temporary_names.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/values.hpp"
#include "sql/change/add_primary_key.hpp"
#include "sql/parse/edits.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/policy_names.hpp"

namespace ddb::pg::define {

namespace {

class Dialect {
 public:
  explicit Dialect(const Text& text) : text_{text}, head_{CommandLayout::of(text)} {}

  std::optional<Command> read() {
    if (head_.title == "ALTER TABLE") return alter();
    if (head_.verb != "create") return std::nullopt;
    if (head_.title == "CREATE TABLE" || (head_.is_temporary && head_.kind == "table"))
      if (auto made = table()) return made;
    if (head_.kind != "trigger") return of_query();
    const auto trigger = trigger_text(Parsed{text_.words({0, text_.end()}), text_}.text());
    return trigger ? std::optional<Command>{CreateCommand{.sql = *trigger}} : std::nullopt;
  }

 private:
  /// The schema that the statement gives its relation; empty: none.
  std::string space() const {
    const std::string& said = head_.object.schema;
    return said == "temp" ? "pg_temp" : said == "main" ? "public" : said;
  }

  /// SQLite takes it as it is, but for an expression with a cast.
  std::string passed(Part part) const {
    sql::Edits edits{text_.statement()};
    for (const Part inner : text_.parentheses_in(part)) {
      if (!text_.has_cast(inner)) continue;
      const std::string said = "SELECT " + text_.text(inner);
      const Parsed value{respelled_tokens(said, text_.schema()), text_};
      edits.replace(inner.begin, inner.end, "(" + stored_condition(sole_expression(value), {}) + ")");
    }
    return must(in_sqlite(trimmed(edits.apply(part.begin, std::max(part.begin, part.end)))));
  }

  Element element(Part part) {
    const ElementLayout said = ElementLayout::of(text_, part);
    // SQLite reserves fewer words.
    const std::string head = "CREATE TABLE t (" + (said.is_constraint ? text_.word(part.begin) : sql::quote_name(said.name));
    for (const auto& [end, ends_type] : std::views::reverse(said.cuts)) {
      // PostgreSQL 18 has virtual columns too. The grammar reads one as STORED, so that its expression is translated.
      const bool is_virtual = end >= said.storage.end;
      std::string body = text_.text({said.body, is_virtual ? said.storage.begin : end});
      if (is_virtual) body.append(" STORED ").append(text_.text({said.storage.end, end}));
      const Parsed& parsed = parsed_.emplace_back(fmt::format("{} {})", head, body), text_);
      const Node* const node = parsed ? &parsed.root()["tableElts"].at(0) : nullptr;
      if (node == nullptr) parsed_.pop_back();
      else if (!ends_type && node->is("ColumnDef") && !(*node)["constraints"]) break;
      else return {&parsed.text(), node, passed({end, part.end}), is_virtual};
    }
    return {.rest = passed(part)};
  }

  std::optional<Command> table() {
    const TableLayout said = TableLayout::of(text_, head_);
    if (!said.has_list) return std::nullopt;
    const bool temporary = head_.is_temporary || space() == "pg_temp";
    std::vector<Element> elements;
    for (const Part part : said.elements) elements.push_back(element(part));
    const auto identity = text_.new_identity(sql::ObjectKind::unstated, temporary ? "" : space(), head_.object.name);
    const std::string name = temporary ? temporary_name(identity.name)
                                       : text_.reading().state(sql::stored_name_of(text_.schema(), identity.place()), identity);
    const NewTable made{name, temporary, head_.is_conditional, text_.words(said.options), said.is_strict};
    return create_table(text_, made, elements);
  }

  /// A view, or CREATE TABLE ... AS. Their readers take the query from the text, so another stands in for it in the tree.
  std::optional<Command> of_query() const {
    const Part query = head_.query;
    if (query.empty()) return std::nullopt;
    const Parsed head{text_.text({0, query.begin}) + " SELECT " + text_.text({query.end, text_.end()}), text_};
    if (head && head.root().is("ViewStmt")) return create_view(text_, head.root());
    if (head && head.root().is("CreateTableAsStmt")) return create_as(text_, head.root());
    if (head_.kind != "view") return std::nullopt;
    const std::string words = with_temporary_names(text_.words({0, head_.head_end}), text_.reading());  // IF NOT EXISTS
    return CreateCommand{.sql = view_text(text_, words, {query.begin, text_.end()})};
  }

  std::optional<Command> alter() {
    using Verb = ActionLayout::Verb;
    if (skips_relation(space(), head_.object.name, head_.is_conditional, text_.reading())) return NoCommand{"ALTER TABLE"};
    TableChanges changes{text_.schema(), text_.existing(space(), head_.object.name), head_.is_conditional};
    const std::vector<Part> parts = text_.items(head_.object.end);
    if (parts.empty() || parts.back().end < text_.end()) return std::nullopt;
    bool rebuilds = false;
    for (Part part : parts) {
      // The key of REBUILD ADD PRIMARY KEY is read as any other, so that it gets the order of its types.
      const Part key{token_behind(text_.statement(), part.begin), part.end};
      if (text_.word(part.begin) == "rebuild" && text_.word(part.begin, 1) == "add" &&
          sql::parse_add_primary_key("ALTER TABLE t " + text_.text(key)))
        rebuilds = true, part = key;
      const ActionLayout action = ActionLayout::of(text_, part);
      const Parsed whole{"ALTER TABLE t " + text_.text(part), text_};
      if (whole && whole.root().is("AlterTableStmt")) {
        changes.change(whole.text(), whole.root()["cmds"].at(0), {whole.text().tokens()[3].offset, whole.text().end()});
      } else if (action.verb == Verb::update_expressions) {
        changes.update_expressions();
      } else if (action.verb == Verb::rename_table) {
        const std::string name = beside(text_.schema(), changes.table.name, text_.name_at(text_.token_at(action.operand.begin)));
        changes.pass("RENAME TO " + plain_name(name)).renamed_to = name;
      } else if (action.verb == Verb::other) {
        changes.pass(text_.words(part));
      } else {
        add(changes, action.operand, action.is_conditional);
      }
    }
    const sql::Table* const table = text_.schema().find_table(changes.table.name);
    AlterCommand command = changes.take();
    for (AlterCommand::Action& action : command.actions) {
      if (const auto key = rebuilds ? sql::parse_add_primary_key(action.sql) : std::nullopt)
        action.sql = fmt::format("ALTER TABLE {} REBUILD ADD {}", sql::quote_name(key->table), key->constraint);
      // Policies follow only a rename or a drop that the action states.
      const auto loss = table != nullptr ? sql::ColumnLoss::of(sql::parse_statement(action.sql)) : std::nullopt;
      const sql::Column* const column = loss ? table->find_column(loss->column) : nullptr;
      if (column != nullptr && loss->renamed_to) action.renamed = column->name, action.renamed_to = *loss->renamed_to;
      else if (column != nullptr) action.dropped = column->name;
    }
    return command;
  }

  void add(TableChanges& changes, Part whole, bool if_not_exists) {
    const Element added = element(whole);
    if (added.node != nullptr) return changes.add(added, if_not_exists);
    const ElementLayout said = ElementLayout::of(text_, whole);
    if (!said.unique_keys.empty()) {  // (a COLLATE nocase)
      Unique key{.name = said.name};
      for (const Part part : said.unique_keys) {
        key.columns.push_back(text_.name_at(text_.token_at(part.begin)));
        append(key.written, passed(part));
      }
      return changes.add(key);
    }
    if (!if_not_exists || changes.table.find_column(said.name) == nullptr)
      changes.pass((said.is_constraint ? "ADD " : "ADD COLUMN ") + added.rest).adds_column = !said.is_constraint;
  }

  const Text& text_;
  const CommandLayout head_;
  std::list<Parsed> parsed_;
};

}  // namespace

std::optional<Command> in_dialect(const Text& text) { return Dialect{text}.read(); }

}  // namespace ddb::pg::define
