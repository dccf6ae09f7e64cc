// SQLite's CREATE TRIGGER, as clients write it and as rules become. PostgreSQL's grammar reads its condition and each of its
// statements; what that refuses is SQLite's already.
#include "pg/define/trigger.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/stored_expression.hpp"
#include "pg/parse/folding.hpp"
#include "pg/parse/layout.hpp"
#include "pg/parse/respelling.hpp"
#include "pg/query/tree/declarations.hpp"
#include "pg/query/tree/sqlite_forms.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/translate/temporary_names.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/edits.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/partition_tree.hpp"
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
    const TriggerLayout said = TriggerLayout::of(text_);
    if (said.body.empty()) return std::nullopt;
    const std::string table = text_.existing(said.table.schema, said.table.name);
    if (said.table.schema != "main") edits_.replace(said.table.begin, said.table.end, plain_name(table));
    const sql::Table relation = relation_named(table);
    for (const char* const row : {"NEW", "OLD"}) {
      rows_.push_back(queries::source_of(relation, row));
      rows_.back().name = sql::to_lower(row), rows_.back().joined = true;
    }
    const bool is_temporary = place_of(text_.schema(), table).schema == temporary_schema, has_condition = !said.condition.empty();
    if (!is_temporary && body_.path) std::erase(*body_.path, temporary_schema);
    if (is_temporary && has_condition)
      edits_.insert(text_.tokens()[text_.token_at(said.condition.begin) - 1].end(),
                    fmt::format(" {} AND (", sql::temporary_trigger_guard));
    if (has_condition) rewrite(said.condition, true);
    if (is_temporary)
      edits_.insert(said.body.begin, has_condition ? ") " : fmt::format("WHEN {} ", sql::temporary_trigger_guard));
    for (const Part step : said.steps) rewrite(step, false);
    std::string sql = edits_.apply();
    if (!quote_as_names(sql)) unsupported("a quoted name with both ` and ] in it");
    for (const std::string& changed : relations_changed_by(sql))
      if (sql::Partition::find(text_.schema(), changed))
        unsupported("a change of partition \"" + changed + "\" in a rule or in this trigger",
                    "change the partitioned table, or write a trigger in PL/pgSQL");
    return sql;
  }

 private:
  sql::Table relation_named(const std::string& name) const {
    const sql::Schema& schema = text_.schema();
    const sql::View* const view = schema.find_table(name) == nullptr ? schema.find_view(name) : nullptr;
    if (view == nullptr) return table_named(schema, name);
    sql::Table out;
    must(body_.with_context(
        [&](const queries::Context& context) { out = queries::view_as_table(schema, name, context.columns_of_view(*view)); }));
    return out;
  }

  /// The table may get more columns.
  void refuse_whole_rows(const std::string& statement) const {
    const auto tree = Draft{statement}.parsed(text_.schema());
    if (!tree) return;
    for (const Node* const column : nodes_with(tree->root(), "fields"))
      if (const Node& names = (*column)["fields"];
          names.at(1).is("A_Star") && (names.at(0).text() == "new" || names.at(0).text() == "old"))
        unsupported("NEW.* or OLD.* in this trigger", "name the columns");
  }

  void rewrite(Part part, bool condition) {
    const std::string said = (condition ? "SELECT " : "") + text_.text(part);
    const bool casts = text_.has_cast(part);  // so SQLite cannot take it as it is
    refuse_whole_rows(said);
    try {
      const Parsed parsed{casts ? respelled_tokens(said, text_.schema()) : said, Text{body_}};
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

std::vector<std::string> relations_changed_by(std::string_view trigger) {
  const sql::ParsedStatement s = sql::parse_statement(trigger);
  std::vector<std::string> out;
  for (const sql::SyntaxNode& node : s.tree().nodes())
    if (node.is(sql::NodeKind::target)) out.push_back(s.name(node.token));
  return out;
}

}  // namespace ddb::pg::define
