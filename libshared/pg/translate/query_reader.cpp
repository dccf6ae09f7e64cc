#include "pg/translate/query_reader.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>

#include "base/cause.hpp"
#include "pg/parse/escaped_strings.hpp"
#include "pg/parse/folding.hpp"
#include "pg/parse/layout.hpp"
#include "pg/parse/list_parts.hpp"
#include "pg/parse/respelling.hpp"
#include "pg/parse/scan.hpp"
#include "pg/parse/source_editor.hpp"
#include "pg/query/bind/variables.hpp"
#include "pg/query/tree/complexity.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/translate/binding.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/translate/long_list.hpp"
#include "pg/translate/printing.hpp"
#include "pg/translate/routine.hpp"
#include "pg/translate/temporary_names.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/definitions.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/bind/effects.hpp"
#include "sql/bind/relation_names.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/read/as_of.hpp"
#include "sql/schema_text/flat_comments.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::pg {

namespace {

using queries::Written;

bool is_among(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view one) { return sql::equal_nocase(word, one); });
}

std::string_view verb_of(std::string_view statement) {
  const Token first = first_token(statement);
  return statement.substr(first.offset, first.size);
}

SqlResult<Written> unread(const Reading& reading) {
  auto sql = in_sqlite(with_temporary_names(reading.text, reading));
  if (!sql) return std::unexpected(sql.error());
  *sql = sql::with_plain_comments(*sql);
  const sql::StatementEffects effects = sql::effects_of(sql::parse_statement(*sql), reading.schema);
  return Written{.sql = *std::move(sql), .effects = effects, .by_tree = false};
}

/// For a change that was not translated.
Written with_converted_values(Written written, const sql::Schema& schema) {
  const sql::ParsedStatement s = sql::parse_statement(written.sql);
  const sql::Table* const table = schema.find_table(s.head.dml.table);
  if (const auto typed = table != nullptr ? sql::with_typed_values(s, s.head.dml, *table) : nullptr) written.sql = typed->text;
  return written;
}

/// What PostgreSQL has against a type is no matter where SQLite reads the words otherwise: `id 'alias'` is a column with a name, and
/// CAST(n AS datetime) a number.
bool is_no_type_to_sqlite(const sql::ParsedStatement& s, const SqlError& error) {
  return std::ranges::any_of(s.tree().nodes(), [&](const sql::SyntaxNode& node) {
    if (node.is(sql::NodeKind::cast)) {
      const size_t type = node[0].span.last + 1;
      return error.sqlstate == "42846" ? s.is(type, "datetime")
                                       : error.sqlstate == "42704" && s.is_any(type, {"signed", "unsigned"});
    }
    return node.is(sql::NodeKind::result) && s.is_name(node.token) && !s.is_identifier(node.token) &&
           error.error.cause == Cause::no_such_type && sql::same_name(error.error.about().name, s.name(node.token - 1));
  });
}

/// Of a view's query, which PostgreSQL has to read as SQLite does.
SqlResult<Tree> tree_of(const sql::View& view, const Reading& reading) {
  const sql::ViewText& text = sql::query_of(view);
  if (const auto source = present_source(text, reading.schema, reading.zone)) return Draft{*source}.parsed(reading.schema);
  const sql::ParsedStatement s = sql::parse_statement(text.sql);
  for (const sql::SyntaxNode& node : s.tree().nodes())
    if (s.is(node.token, "LIKE")) return refuse("0A000", "the view has SQLite's LIKE");
  return Draft{sql::with_flat_comments(text.sql)}.parsed(reading.schema);
}

/// Returns an expression of an index in PostgreSQL's dialect, as its author wrote it.
std::string words_of_expression(std::string_view expression, const sql::Table& table) {
  return decoded(fmt::format("{}{}{}", expression, '\0', table.sql), [&] {
    auto kept = kept_words(expression, table);
    return kept ? *std::move(kept) : in_postgres_words(expression);
  });
}

/// Leaves those of `found` that a stored text is bound to. Where it calls none of them, it means PostgreSQL's own function if there is one.
void keep_bound_callees(std::vector<queries::Callee>& found, const Node& names, const std::vector<std::string>& bound) {
  const auto is_other = [&](const queries::Callee& one) { return std::ranges::count(bound, one.stored_name()) == 0; };
  if (!std::ranges::all_of(found, is_other) || (names.size() == 1 && !queries::signatures_of(names.back().text()).empty()))
    std::erase_if(found, is_other);
}

/// `stars`: as Written has them. It also has those in the bodies of functions, which are no nodes of this tree.
std::string with_stars_listed(SourceEditor editor, const Node& root, const std::map<size_t, std::string>& stars) {
  for (const Node* const column : nodes_with(root, "fields"))
    if (const auto listed = stars.find(column->offset()); listed != stars.end()) editor.replace_star(*column, listed->second);
  return editor.text();
}

/// For one statement, and the views that it reads.
class QueryReader {
 public:
  SqlResult<Written> read(const Reading& reading, SqlResult<Tree> tree, bool view) {
    if (sql::equal_nocase(verb_of(reading.text), "EXPLAIN")) return explained(reading);
    if (!tree && tree.error().sqlstate == "54001") return in_parts(reading, tree.error());
    const bool parsed = tree.has_value();
    Draft draft{reading.text};
    auto written = write(reading, draft, std::move(tree), view);
    if (written || !written.error().sqlstate.starts_with("42") || sql::equal_nocase(verb_of(reading.text), "MERGE"))
      return written;
    return in_dialect(reading, view, std::move(written.error()), parsed);
  }

  SqlResult<ViewQuery> read_view(const Reading& reading) {
    auto written = read(reading, true);
    if (!written) return std::unexpected(std::move(written.error()));
    return ViewQuery{*std::move(written), listed_.value_or(std::string{reading.text})};
  }

  queries::Context context(const Reading& reading, bool view, queries::Stored stored = queries::Stored::no) {
    return {.schema = reading.schema,
            .zone = reading.zone,
            .parameters = reading.parameters,
            .view = view,
            .awaits_tables = reading.awaits_tables,
            .strictness = reading.strictness,
            .keeps_tree = keeps_trees_,
            .stored = stored,
            .path = reading.path ? *reading.path : std::span<const std::string>{},
            .alias_prefix = reading.alias_prefix,
            .columns_of_view = [this, &reading](const sql::View& one) { return columns_of(one, reading); },
            .query_of_view = [&reading](const sql::View& one) { return tree_of(one, reading); },
            .effects_of_view = [this, &reading](const sql::View& one) { return effects_of(one, reading.schema); },
            .locks_of_view = [this](const sql::View& one) { return locks_[one.id]; },
            .query_of_expression =
                [&reading](std::string_view expression, const sql::Table& table) {
                  return Draft{"SELECT " + words_of_expression(expression, table)}.parsed(reading.schema);
                },
            .query_of_body = body_reader(reading),
            .describe =
                [&reading](const queries::Select& query) {
                  const std::vector<sql::ColumnInfo> none;
                  return reading.describe ? reading.describe(queries::print(query).sql).value_or(none) : none;
                },
            .routines =
                [&reading](const Node& names) {
                  auto found = routines_named(names, reading.schema, reading.path);
                  if (reading.callees != nullptr) keep_bound_callees(found, names, *reading.callees);
                  for (size_t i = 0; reading.escapes && i < found.size(); ++i) found[i].body = with_escapes(found[i].body);
                  return found;
                },
            .variables = reading.variables};
  }

 private:
  SqlResult<Written> read(const Reading& reading, bool view = false) { return read(reading, Tree::of(reading.text), view); }

  /// For queries::Context::query_of_body.
  std::function<std::shared_ptr<const Tree>(const queries::Callee&)> body_reader(const Reading& caller) {
    struct StatementCount {  // decoded() keeps one cache for each type
      size_t value;
    };
    if (caller.check_body == nullptr) return {};
    return [this, &caller](const queries::Callee& callee) {
      const auto count = decoded(callee.body, [&] { return StatementCount{split(callee.body).size()}; });
      const auto tree = count.value == 1 ? queries::kept_tree(callee.body) : nullptr;
      Reading reading = caller;
      reading.text = callee.body;
      ++bodies_;
      return tree != nullptr && caller.check_body(tree->root(), reading) ? tree : nullptr;
    };
  }

  /// `tree`: of the draft.
  SqlResult<Written> write(const Reading& reading, Draft& draft, SqlResult<Tree> tree, bool view) {
    if (!tree) return draft.placed(tree.error());
    const size_t bodies = bodies_;
    queries::Context given = context(reading, view);
    auto written = queries::write_statement(tree->root(), draft.text().size(), given);
    // A body may make the statement too deep for SQLite, or need a form of LATERAL that the rewrites lack. A call has no such limits.
    constexpr size_t shallow_bytes_max = 250;  // too short to reach any of SQLite's limits
    const auto fits = [&] {
      return written->sql.size() <= shallow_bytes_max || !reading.describe || reading.describe(written->sql);
    };
    if (bodies_ > bodies && (!written || !fits())) {
      given.query_of_body = {};
      written = queries::write_statement(tree->root(), draft.text().size(), given);
    }
    if (!written) return draft.placed(std::move(written.error().error));
    if (view && depth_ == 0) listed_ = with_stars_listed({reading.text, draft}, tree->root(), written->stars);
    return *std::move(written);
  }

  /// `error`: why PostgreSQL refuses it. `parsed`: its grammar does not.
  SqlResult<Written> in_dialect(const Reading& reading, bool view, SqlError error, bool parsed) {
    const sql::ParsedStatement said = sql::parse_statement(reading.text);
    const auto past = sql::find_as_of(said);
    const std::string present = past ? sql::without(said, *past) : std::string{};
    Draft draft{past ? std::string_view{present} : reading.text};
    draft.respell_tokens(reading.schema);  // to the grammar ==, ` and ?1 are operators
    if (past || draft.is_edited() || !parsed) {
      auto tree = draft.parsed(reading.schema);
      parsed = parsed || tree;
      const bool tells_more = tree.has_value() || ((past || draft.is_edited()) && !parsed);
      auto written = write(reading, draft, std::move(tree), view);
      if (written && past) {
        written->as_of = fmt::format(" {}", reading.text.substr(past->offset, past->size));
        written->sql += written->as_of;
        written->locking.clear(), written->calls.reset();
        if (written->locked.empty()) written->lock_mode = env::LockMode::none;  // a view does not lock the past
      }
      if (written) return written;
      if (tells_more) error = std::move(written.error());
    }
    const std::string plain = with_plain_strings(reading.text);
    const sql::ParsedStatement s = sql::parse_statement(plain);
    // To SQLite a part of WITH sees itself and those behind it, so it would find other relations.
    const bool in_order = s.is(0, "WITH") && !s.is(1, "RECURSIVE");
    const bool of_names = is_among(error.sqlstate, {"42701", "42702", "42703", "42712", "42P10", "42P17"}) ||
                          error.error.cause == Cause::subquery_too_wide ||  // (SELECT a, b) = (1, 2)
                          (error.sqlstate == "42P01" && !in_order) || is_no_type_to_sqlite(s, error);
    if ((parsed ? !of_names : error.error.cause != Cause::syntax) || names_other_schema(s, reading) ||
        ((reading.variables != nullptr || s.head.kind == sql::StatementKind::other) && parsed))
      return std::unexpected(std::move(error));
    if (!parsed || past) return as_it_is(reading, std::move(error), parsed, past.has_value());
    if (reading.strictness.forbids(sql::Leniency::sqlite_meaning)) return std::unexpected(std::move(error));
    auto written = as_it_is(reading, error, true, false);
    if (!written) return written;
    reading.strictness.note(sql::Leniency::sqlite_meaning);
    reading.strictness.add_notice("this statement runs as in SQLite, because PostgreSQL refuses it: " + error.error.message);
    return written;
  }

  /// SQLite would take a table of public for it, or one whose name has another case.
  bool names_other_schema(const sql::ParsedStatement& s, const Reading& reading) {
    const queries::Context names = context(reading, false);
    return std::ranges::any_of(sql::relation_names(s), [&](const sql::RelationName& one) {
      if (!one.schema.empty() && find_namespace(reading.schema, one.schema) != nullptr) return true;
      const std::string name = s.name(one.token), stored = names.stored_name("", name);
      return stored != name && !has_temporary(reading.schema, stored);
    });
  }

  /// `of_past`: the schema was another one then.
  static SqlResult<Written> as_it_is(const Reading& reading, SqlError error, bool parsed, bool of_past) {
    auto written = unread(reading);
    if (!written || of_past || (!reading.describe && !parsed)) return written;
    if (!reading.describe) return std::unexpected(std::move(error));
    // The session carries out such a change itself, and cannot describe it.
    if (sql::same_name(sql::parse_statement(written->sql).head.dml.table, "sqlite_sequence")) return written;
    auto columns = reading.describe(written->sql);
    if (columns) return with_converted_values(*std::move(written), reading.schema);
    // The session knows what a role may see, and what is wrong with a view.
    SqlError& other = columns.error();
    // To SQLite, a user's function in FROM is a missing table.
    const sql::ParsedStatement s = sql::parse_statement(written->sql);
    const auto is_called = [&](const sql::RelationName& one) { return s.symbol(one.token + 1, "("); };
    const bool misses_table = other.sqlstate == "42P01" && !(parsed && error.sqlstate.starts_with("427") &&
                                                             std::ranges::any_of(sql::relation_names(s), is_called));
    const bool tells_more =
        other.sqlstate == "42501" || error.sqlstate == "42P17" || (other.sqlstate != error.sqlstate && (!parsed || misses_table));
    if (other.position) other.position->offset = place_in(reading.text, written->sql, other.position->offset);
    return std::unexpected(std::move(tells_more ? other : error));
  }

  /// Its readers want a plan; SQLite's EXPLAIN alone lists the steps of its machine.
  SqlResult<Written> explained(const Reading& reading) {
    using Output = ExplainLayout::Output;
    using queries::PlanFormat;
    const auto [output, runs, statement, as_json] = ExplainLayout::of(SourceText{reading.text});
    Reading inner = reading;
    inner.text.remove_prefix(statement);
    if (const auto tree = is_query(inner.text) ? std::unexpected(SqlError{}) : Tree::of(inner.text);
        tree && (tree->root().is("DeclareCursorStmt") || tree->root().is("RefreshMatViewStmt") ||
                 tree->root()["objtype"].text() == "OBJECT_MATVIEW"))
      return refuse("0A000", "EXPLAIN of this statement is not supported", "explain its query");
    const bool nested = sql::equal_nocase(verb_of(inner.text), "EXPLAIN");
    auto written = is_query(inner.text) && !nested ? read(inner) : unread(inner);
    if (!written && written.error().position) written.error().position->offset += statement;
    if (!written) return written;
    const sql::StatementKind kind = written->head ? written->head->kind : sql::parse_statement(written->sql).head.kind;
    written->effects.writes = runs && (written->effects.writes || kind != sql::StatementKind::select);
    if (as_json) written->plan_format = runs ? PlanFormat::json_of_run : PlanFormat::json;
    else if (!runs && output == Output::postgres) written->plan_format = PlanFormat::lines;
    written->head = {.kind = sql::StatementKind::explain};
    written->sql.insert(0, runs ? "EXPLAIN ROUTE ANALYZE " : output == Output::route ? "EXPLAIN ROUTE " : "EXPLAIN QUERY PLAN ");
    written->columns.clear();
    if (runs && written->merge) return refuse("0A000", "EXPLAIN ANALYZE of MERGE is not supported", "leave ANALYZE out");
    written->modifying_ctes.clear(), written->merge.reset(), written->calls.reset();
    return written;
  }

  /// `error`: for a statement that is too long for another reason.
  SqlResult<Written> with_long_list(const Reading& reading, const SqlError& error) {
    const auto write_part = [&](std::string_view text) -> SqlResult<Written> {
      Reading part = reading;
      part.text = text;
      auto tree = Tree::of(text);
      if (!tree && tree.error().sqlstate == "54001") return std::unexpected(error);
      return read(part, std::move(tree), false);
    };
    keeps_trees_ = true;
    auto written = write_long_list(reading.text, write_part).value_or(std::unexpected(error));
    return written && !written->by_tree ? as_it_is(reading, error, false, false) : written;
  }

  /// An INSERT with more rows than one tree may have. `error`: as above.
  SqlResult<Written> in_parts(const Reading& reading, const SqlError& error) {
    const SourceText source{reading.text};
    const std::vector<Extent> runs = rows_to_cut(source);
    if (runs.size() < 2) return with_long_list(reading, error);
    const std::string_view head = reading.text.substr(0, runs.front().begin), tail = reading.text.substr(runs.back().end);
    Written out;
    std::string before, behind;  // the rows, in SQLite's words
    for (const Extent run : runs) {
      const std::string text = fmt::format("{}{}{}", head, source.text(run), tail);
      Reading part = reading;
      part.text = text;
      auto written = read(part);
      if (!written) return written.error().position.reset(), written;
      const sql::ParsedStatement s = sql::parse_statement(written->sql);
      const auto& rows = s.head.dml.rows;
      if (rows.empty()) return std::unexpected(error);
      const std::string_view own = s.text.substr(0, s.tokens[rows.front().first - 1].offset);
      if (!before.empty() && own != before) return std::unexpected(error);  // other columns have DEFAULT in all its rows
      (out.sql += before.empty() ? own : ", ") += s.cut({rows.front().first - 1, rows.back().last + 1});
      before = own, behind = s.text.substr(s.tokens[rows.back().last].end());
      out.columns = std::move(written->columns), out.head = written->head, out.view_paths = written->view_paths;
      if (out.head) out.head->upserts = !s.head.dml.upsert.empty();  // although this run may have only one row
      out.parameters.merge(written->parameters);
      if (written->lock_mode != env::LockMode::none)
        return refuse("0A000", "FOR UPDATE is not supported in an INSERT with so many rows", "lock the rows first");
    }
    out.sql += behind;
    return out;
  }

  /// By the words of its maker, if they were kept and still fit the schema; else by those that SQLite runs. Empty: they are not known.
  std::vector<NamedKind> columns_of(const sql::View& view, const Reading& reading) {
    constexpr size_t depth_max = 16, stack_bytes_max = 512 << 10;
    if (const auto known = views_.find(view.id); known != views_.end()) return known->second;
    views_[view.id] = {};                      // it may read itself
    const sql::ViewText text = as_view(view);  // the stored view of a type can be read too
    const std::vector<std::string> callees = text.is_bound() ? callees_of(text.query, reading.schema) : callees_in(text.sql);
    const auto typed = [&](std::string_view query) {
      if (query.empty() || depth_ == depth_max || stack_.exceeds(stack_bytes_max)) return std::vector<NamedKind>{};
      ++depth_;
      auto written =
          read({.text = query, .schema = reading.schema, .zone = reading.zone, .describe = reading.describe, .callees = &callees},
               true);
      --depth_;
      if (written) effects_[view.id] = written->effects;
      if (written && written->effects.locks_rows) {
        locks_[view.id] = written->view_locks;
        locks_[view.id][view.id] = {written->lock_mode, written->minds_locks, written->locked};
      }
      return written ? std::move(written->columns) : std::vector<NamedKind>{};
    };
    std::vector<NamedKind> columns = typed(printed_text(text.query, reading.schema));
    if (text.is_bound() && columns.size() != text.results.size()) {  // a client in SQLite's dialect has changed what it reads
      const bool is_readable = !reading.describe || reading.describe("SELECT * FROM " + queries::sql_name(view.name));
      columns.clear();
      for (const auto& [name, type, modifier, exact] : text.results)
        if (is_readable) columns.push_back({name, {.type = type, .modifier = modifier, .exact = exact}});
    }
    bool has_names = !columns.empty();
    if (columns.empty()) columns = typed(sql::with_flat_comments(text.sql));
    if (!text.columns.empty() && text.columns.size() != columns.size()) columns.clear();
    for (size_t i = 0; i < std::min(columns.size(), text.columns.size()); ++i) columns[i].name = text.columns[i];
    for (const NamedKind& column : columns) {
      const auto is_like = [&](const NamedKind& other) { return sql::same_name(other.name, column.name); };
      has_names = has_names && column.name != "?column?" && std::ranges::count_if(columns, is_like) == 1;
    }
    std::vector<NamedKind> named;
    if (!has_names || columns.empty()) named = context(reading, false).described({.name = view.name});
    for (size_t i = 0; named.size() == columns.size() && i < named.size(); ++i) named[i].kind = columns[i].kind;
    return views_[view.id] = std::move(named.empty() ? columns : named);
  }

  /// Call it after columns_of(). Of a view that cannot be bound, SQLite's syntax tree tells them.
  sql::StatementEffects effects_of(const sql::View& view, const sql::Schema& schema) const {
    return effects_.contains(view.id) ? effects_.at(view.id) : sql::effects_of(sql::parse_statement(view.sql), schema);
  }

  std::map<uint64_t, std::vector<NamedKind>> views_;
  std::map<uint64_t, sql::StatementEffects> effects_;
  std::map<uint64_t, queries::ViewLocks> locks_;
  std::optional<std::string> listed_;  // the text of the outermost view without its stars, if that has a tree
  size_t depth_ = 0;                   // of views
  size_t bodies_ = 0;                  // of functions, which the binder has asked for
  bool keeps_trees_ = false;
  queries::StackGauge stack_;
};

}  // namespace

bool is_query(std::string_view statement) {
  return is_among(verb_of(statement), {"SELECT", "UPDATE", "INSERT", "DELETE", "WITH", "VALUES", "TABLE", "(", "REPLACE",
                                       "EXPLAIN", "CALL", "MERGE"});
}

SqlResult<Written> read_query(const Reading& reading, SqlResult<Tree> tree) {
  return QueryReader{}.read(reading, std::move(tree), false);
}

SqlResult<Written> read_query(const Reading& reading) { return read_query(reading, Tree::of(reading.text)); }

SqlResult<ViewQuery> read_view_query(const Reading& reading) { return QueryReader{}.read_view(reading); }

SqlResult<void> Reading::with_context(const std::function<void(const queries::Context&)>& write) const try {
  QueryReader reader;
  write(reader.context(*this, false));
  return {};
} catch (queries::Refusal& refusal) {
  return refusal.error.position.reset(), std::unexpected(std::move(refusal.error));
}

queries::Translation Reading::part(const Node& node, queries::Site site, queries::Stored stored) const {
  return queries::translate_part(node, text.size(), QueryReader{}.context(*this, false, stored), std::move(site));
}

}  // namespace ddb::pg
