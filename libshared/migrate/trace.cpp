#include "migrate/trace.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <set>

#include "sql/change/add_primary_key.hpp"
#include "sql/parse/group_request.hpp"
#include "sql/parse/statement.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/rewrite/stage_trigger.hpp"
#include "sql/row/function_library.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/shadow_reader.hpp"
#include "sql/schema_text/definition_text.hpp"
#include "sql/schema_text/identities.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/schema_rows.hpp"

namespace ddb::migrate {

namespace {

using sql::ParsedStatement;
using sql::PrivateDb;
using sql::Query;
using sql::Schema;
using sql::StatementKind;
using sql::Table;
using sql::TokenSpan;

constexpr std::string_view as_script = "run it as a script, before the migration or after it";

/// The place of a statement's text behind what comes before it.
Place ahead(Place place, std::string_view text) {
  const size_t newline = text.rfind('\n');
  place.column = newline == std::string_view::npos ? place.column + text.size() : text.size() - newline;
  place.line += static_cast<size_t>(std::ranges::count(text, '\n'));
  return place;
}

/// Gathers the tables that statements read while they are prepared.
class Readers {
 public:
  explicit Readers(sqlite3* db) : db_{db} {
    sqlite3_set_authorizer(
        db_,
        [](void* self, int action, const char* table, const char*, const char*, const char*) {
          if (action == SQLITE_READ && table != nullptr) static_cast<Readers*>(self)->tables.insert(sql::to_lower(table));
          return SQLITE_OK;
        },
        this);
  }
  ~Readers() { sqlite3_set_authorizer(db_, nullptr, nullptr); }
  Readers(const Readers&) = delete;
  Readers& operator=(const Readers&) = delete;

  std::set<std::string> tables;

 private:
  sqlite3* db_;
};

/// INSERT ... SELECT of all rows of one table, row by row.
struct Copying {
  std::vector<TokenSpan> values;
  std::string table;
  std::string alias;
};

/// Behind a value may stand a name for it.
TokenSpan without_name(const ParsedStatement& s, TokenSpan value) {
  const size_t as = sql::find_word(s, value, "AS");
  if (as != value.last) return {value.first, as};
  if (value.last < value.first + 2 || !s.is_name(value.last - 1)) return value;
  const size_t before = value.last - 2;
  const auto keyword = [&](size_t i) {
    return s.tokens[i].kind == sql::TokenKind::word &&
           sqlite3_keyword_check(s.at(i).data(), static_cast<int>(s.at(i).size())) != 0;
  };
  const bool operand = s.tokens[before].kind != sql::TokenKind::symbol || s.symbol(before, ")");
  const bool open = keyword(before) && !s.is(before, "END") && !s.is(before, "NULL");
  return operand && !open && !keyword(value.last - 1) ? TokenSpan{value.first, value.last - 1} : value;
}

/// nullopt: rows are left out, joined, or made of several.
std::optional<Copying> parse_copying(const ParsedStatement& s, TokenSpan select) {
  if (!s.is(select.first, "SELECT")) return std::nullopt;
  const size_t from = sql::find_word(s, select, "FROM");
  size_t at = from + 1;
  if (s.is(select.first + 1, "DISTINCT") || at >= select.last || !s.is_name(at)) return std::nullopt;
  Copying copying{
      .values = sql::split_row(s, {select.first + (s.is(select.first + 1, "ALL") ? 2 : 1), from}), .table = {}, .alias = {}};
  if (s.symbol(at + 1, ".") && at + 2 < select.last) at += 2;
  copying.table = copying.alias = s.name(at++);
  if (s.is(at, "AS")) ++at;
  if (at < select.last && s.is_name(at) && !s.is(at, "ORDER") && !s.is(at, "WHERE") && !s.is(at, "GROUP") && !s.is(at, "LIMIT") &&
      !s.is(at, "JOIN"))
    copying.alias = s.name(at++);
  const bool ordered = s.is(at, "ORDER") && sql::find_word(s, {at, select.last}, "LIMIT") == select.last;
  if (at < select.last && !ordered) return std::nullopt;
  for (TokenSpan& value : copying.values) value = without_name(s, value);
  return copying;
}

}  // namespace

struct Trace::Impl {
  std::unique_ptr<PrivateDb> db;
  Schema schema;
  std::map<uint64_t, Rows> rows;
  std::map<std::string, Place> touched;  // by name in lower case
  std::vector<std::pair<Place, std::string>> hidden;
  std::string now;
  Place place;  // of the statement in hand
  Takes takes = Takes::everything;

  std::unexpected<Error> refuse(std::string what, std::string hint = {}) const {
    return fail(Code::bad_data, to_string(place) + ": " + std::move(what), std::move(hint));
  }
  std::unexpected<Error> refuse(const Error& error) const {
    return std::unexpected(refuse(error.message, error.hint).error().with(error.cause));
  }
  std::unexpected<Error> refuse_rows(const std::string& table) const {
    return refuse("this changes rows of " + table + ", which is there already", std::string{as_script});
  }

  /// A database with all objects of a schema.
  static Result<std::unique_ptr<PrivateDb>> made(const Schema& schema) {
    auto db = std::make_unique<PrivateDb>();
    sqlite3_limit(db->get(), SQLITE_LIMIT_EXPR_DEPTH, PrivateDb::expression_depth_max - 20);  // as for all that is stored
    if (auto done = db->run("PRAGMA foreign_keys = OFF"); !done) return std::unexpected(done.error());
    for (const auto& row : sql::declarable_rows(schema))
      if (row.sql)
        if (auto done = db->run(*row.sql); !done) return std::unexpected(done.error());
    return db;
  }

  Result<void> run(std::string_view text) {
    const ParsedStatement s = sql::parse_statement(text);
    switch (s.head.kind) {
      case StatementKind::create:
      case StatementKind::drop:
      case StatementKind::alter: return define(s);
      case StatementKind::insert:
      case StatementKind::update:
      case StatementKind::erase: return takes == Takes::everything ? change(s) : Result<void>{};
      case StatementKind::pragma: return takes == Takes::everything ? pragma(s) : Result<void>{};
      case StatementKind::rollback:
      case StatementKind::rollback_to:
        return refuse("a migration is there whole or not at all: " + s.head.tag + " has no place in it");
      case StatementKind::other:
        if (s.is(0, "VACUUM")) return {};
        if (s.is(0, "ATTACH") || s.is(0, "DETACH")) return refuse(s.head.tag + " has no place in a migration");
        if (auto prepared = prepare(s); !prepared) return std::unexpected(prepared.error());
        return {};
      default: return {};
    }
  }

  Result<void> pragma(const ParsedStatement& s) {
    const std::string& name = s.head.pragma.name;
    if (name == "legacy_alter_table") return db->run(s.cut({0, s.tokens.size()}));
    if (s.head.pragma.assigns && (name == "user_version" || name == "application_id" || sql::is_group_request(s.head.pragma)))
      return refuse("PRAGMA " + name + " is no part of the schema", std::string{as_script});
    return {};
  }

  /// What SQLite says against it has its place.
  Result<Query> prepare(const ParsedStatement& s) {
    const size_t begin = s.tokens.front().offset;
    auto query = Query::prepare(db->get(), s.cut({0, s.tokens.size()}));
    if (query) return query;
    if (const int offset = sqlite3_error_offset(db->get()); offset > 0)
      place = ahead(place, s.text.substr(begin, static_cast<size_t>(offset)));
    return refuse(query.error());
  }

  // ---- CREATE, ALTER, DROP

  Result<void> define(const ParsedStatement& s) {
    if (const auto name = sql::internal_name(s, schema))
      return refuse("the name " + std::string{s.text.substr(name->offset, name->size)} + " is reserved");
    const std::string ddl{s.cut({0, s.tokens.size()})};
    if (s.head.temporary) return define_temporary(s);
    if (const auto altered = sql::parse_alter_table(ddl)) {
      const auto table = sql::altered(*altered, schema);
      if (!table) return refuse(table.error());
      return rewrite(table->id, table->sql);
    }
    if (const auto key = sql::parse_add_primary_key(ddl)) {
      uint64_t next_id = schema.next_id;
      const auto table = sql::clustered_by(*key, schema, next_id);
      if (!table) return refuse(table.error());
      return rewrite(table->id, table->sql);
    }
    if (s.head.kind == sql::StatementKind::alter) sql::add_called_functions(db->get(), ddl);
    Readers readers{db->get()};
    {
      auto statement = prepare(s);
      if (!statement) return std::unexpected(statement.error());
      if (const auto done = statement->next(); !done) return refuse(done.error());
    }
    const uint64_t version = schema.version;
    if (auto done = take_over(); !done) return done;
    if (schema.version == version) look_for_hidden(s);
    if (s.head.create_as.select.empty() || schema.version == version) return {};
    const auto old = old_tables(readers.tables);
    if (old.empty()) return {};
    const Table& table = *schema.find_table(s.head.create_as.table);
    return fill(s, table, s.head.create_as.select, plain_columns(table), old.front());
  }

  /// Only for the script's own use: an ordinary table does as well, and goes with it.
  Result<void> define_temporary(const ParsedStatement& s) {
    if (s.head.tag != "CREATE TABLE") return refuse("a temporary object is gone when the migration has ended", "leave TEMP away");
    sql::DefinitionText create{s.text};
    create.make_permanent();
    const std::string text = create.print();
    if (auto done = define(sql::parse_statement(text)); !done) return done;
    temporary.insert(schema.find_table(s.head.object.back())->id);
    return {};
  }
  std::set<uint64_t> temporary;

  Result<void> drop_temporary() {
    for (const uint64_t id : temporary) {
      const auto table = schema.tables.find(id);
      if (table == schema.tables.end()) continue;
      if (auto done = db->run("DROP TABLE main." + sql::quote_name(table->second.name)); !done) return done;
    }
    return std::exchange(temporary, {}).empty() ? Result<void>{} : take_over();
  }

  /// A table's text changes where SQLite has no statement for it. Rows that the scripts have made come along.
  Result<void> rewrite(uint64_t id, const std::string& text) {
    Schema wanted = schema;
    wanted.tables.edit(id).sql = text;
    auto anew = made(wanted);
    if (!anew) return refuse(anew.error());
    for (const auto& [table_id, table] : schema.tables) {
      if (rows.at(table_id).origin != 0) continue;
      const auto all = inserts_of(table);
      if (!all) return refuse(all.error());
      for (const std::string& insert : *all)
        if (auto done = (*anew)->run(insert); !done) return refuse(done.error());
    }
    db = *std::move(anew);
    return take_over();
  }

  void touch(const std::string& name) { touched[sql::to_lower(name)] = place; }

  /// What belongs to a table, too: it is then by itself that the statement touched it.
  void touch_parts(const Table* before, const Table& table) {
    if (before == nullptr || before->sql != table.sql) touch(table.name);
    for (const auto& index : table.indexes)
      if (before == nullptr || before->index(index.id) == nullptr) touch(index.name);
    if (before == nullptr) return;
    for (const auto& index : before->indexes)
      if (table.index(index.id) == nullptr) touch(index.name);
    for (const auto& column : before->columns) {
      const sql::Column* is = table.column(column.id);
      if (is == nullptr || *is != column) touch(table.name + "." + (is == nullptr ? column : *is).name);
    }
  }

  /// What the last statement has made of the schema.
  Result<void> take_over() {
    auto after = sql::read_schema(db->get(), schema);
    if (!after) return refuse(after.error());
    sql::identify_objects(*after, schema.namespaces);
    for (const auto& [id, table] : schema.tables)
      if (!after->tables.contains(id)) rows.erase(id), touch(table.name);
    for (const auto& [id, table] : after->tables) {
      const auto before = schema.tables.find(id);
      if (before != schema.tables.end() && before->second == table) continue;
      const bool is_new = before == schema.tables.end();
      if (is_new) rows[id].place = rows[id].created = place;
      touch_parts(is_new ? nullptr : &before->second, table);
      if (rows[id].origin == 0) continue;
      if (auto kept = keep_cells(rows[id], table); !kept) return kept;
    }
    const auto touch_others = [&](const auto& was, const auto& is) {
      for (const auto& [id, object] : was)
        if (!is.contains(id)) touch(object.name);
      for (const auto& [id, object] : is)
        if (!was.contains(id) || was.at(id) != object) touch(object.name);
    };
    touch_others(schema.objects(), after->objects());
    touch_others(sql::stored_triggers(schema), sql::stored_triggers(*after));
    schema = *std::move(after);
    return {};
  }

  Result<void> keep_cells(Rows& its, const Table& table) {
    std::erase_if(its.cells, [&](const auto& cell) { return table.column(cell.first) == nullptr; });
    for (const auto& column : table.columns) {
      if (column.generated != sql::Generated::no || its.cells.contains(column.id)) continue;
      auto cell = default_of(column);
      if (!cell) return std::unexpected(cell.error());
      its.cells[column.id] = *std::move(cell);
    }
    return {};
  }

  Result<Cell> default_of(const sql::Column& column) {
    std::string text = column.default_sql.empty() ? "NULL" : column.default_sql;
    const sql::ParsedStatement s = sql::parse_statement(text);
    const bool is_name = s.tokens.size() == 1 && s.tokens.front().kind == sql::TokenKind::word &&
                         sqlite3_keyword_check(text.data(), static_cast<int>(text.size())) == 0 &&
                         !sql::equal_nocase(text, "TRUE") && !sql::equal_nocase(text, "FALSE");
    if (is_name) text = sql::quote_text(text);  // DEFAULT word means 'word'
    const ParsedStatement value = sql::parse_statement(text);
    const Table none{.name = {},
                     .sql = {},
                     .columns = {},
                     .primary_key = {},
                     .primary_key_index_name = {},
                     .indexes = {},
                     .stage_sql = {},
                     .second = {}};
    const auto function = changing_function(value, {0, value.tokens.size()});
    if (!function) return refuse(function.error());
    if (!function->empty())
      return refuse("the DEFAULT of " + column.name + " is another for each row, by " + *function + "()",
                    "rows that are there need a value that the same statement says: an UPDATE, or the SELECT of the INSERT");
    auto cell = compose(value, {0, value.tokens.size()}, {&none, [](uint32_t) { return nullptr; }, now});
    Cell made = cell ? *std::move(cell) : Cell{.text = text, .reads = {}, .same = {}, .place = {}};
    made.told = false;
    made.place = place;
    return made;
  }

  /// IF NOT EXISTS, and something does. The same again is no matter.
  void look_for_hidden(const ParsedStatement& s) {
    if (s.head.kind != StatementKind::create || !s.head.is_conditional || s.head.object.empty()) return;
    sql::DefinitionText create{s.cut(s.all())};
    create.make_unconditional();
    const std::string wanted = create.print();
    for (const auto& row : sql::schema_rows(schema)) {
      if (!sql::same_name(row.name, s.head.object.back()) || !row.sql || same_text(*row.sql, wanted)) continue;
      hidden.emplace_back(place, row.type + " " + row.name);
    }
  }

  // ---- INSERT, UPDATE, DELETE

  /// INSERT ... SELECT * FROM one table is copied without a look at its columns.
  static void add_copied(const ParsedStatement& s, std::set<std::string>& names) {
    for (size_t i = s.head.dml.source.first + 1; i < s.head.dml.source.last; ++i)
      if (s.is(i - 1, "FROM") && s.is_name(i)) names.insert(sql::to_lower(s.name(s.symbol(i + 1, ".") ? i + 2 : i)));
  }

  std::vector<const Table*> old_tables(const std::set<std::string>& names) const {
    std::vector<const Table*> old;
    for (const std::string& name : names) {
      const Table* table = schema.find_table(name);
      if (table != nullptr && rows.at(table->id).origin != 0) old.push_back(table);
    }
    return old;
  }

  static std::vector<uint32_t> plain_columns(const Table& table) {
    std::vector<uint32_t> columns;
    for (const auto& column : table.columns)
      if (column.generated == sql::Generated::no) columns.push_back(column.id);
    return columns;
  }

  /// A full-text table has no rows that could be copied or seeded. Triggers do not run for the rows of an UPDATE, which are not here.
  const Table* text_written_by(const Table& table, StatementKind kind) const {
    if (table.text) return &table;
    if (kind == StatementKind::update && rows.at(table.id).origin != 0) return nullptr;
    for (const sql::Trigger* trigger : schema.triggers_and_rules_of(table.name))
      for (const uint64_t id : sql::rewrite_trigger(trigger->sql, schema).writes)
        if (schema.tables.at(id).text) return &schema.tables.at(id);
    return nullptr;
  }

  Result<void> change(const ParsedStatement& s) {
    const sql::DmlHead& dml = s.head.dml;
    if (sql::same_name(dml.table, "sqlite_schema") || sql::same_name(dml.table, "sqlite_master"))
      return refuse("the schema changes by CREATE, ALTER and DROP alone",
                    "write the table anew: CREATE, INSERT ... SELECT, DROP, ALTER TABLE ... RENAME");
    Readers readers{db->get()};
    auto statement = prepare(s);
    if (!statement) return std::unexpected(statement.error());
    add_copied(s, readers.tables);
    const Table* table = schema.find_table(dml.table);
    if (table == nullptr)
      return refuse("this changes rows of " + dml.table + ", which is no table of the application's", std::string{as_script});
    if (const Table* text = text_written_by(*table, s.head.kind))
      return refuse("this changes rows of the full-text table " + text->name, std::string{as_script});
    if (rows.at(table->id).origin != 0)
      return s.head.kind == StatementKind::update ? change_all(s, *table) : refuse_rows(table->name);
    const auto old = old_tables(readers.tables);
    if (old.empty()) return run_here(*statement, *table);
    if (s.head.kind != StatementKind::insert)
      return refuse("this reads " + old.front()->name + ", whose rows are not there yet", std::string{as_script});
    std::vector<uint32_t> columns = dml.has_columns ? std::vector<uint32_t>{} : plain_columns(*table);
    for (const std::string& name : dml.column_names)
      if (const sql::Column* column = table->find_column(name)) columns.push_back(column->id);
    if (!dml.upsert.empty() || !dml.returning.empty() || dml.on_conflict != sql::OnConflict::none)
      return refuse("rows of " + old.front()->name + " might get lost here", "leave ON CONFLICT, OR and RETURNING away");
    return fill(s, *table, dml.source, columns, old.front());
  }

  /// On a table that the scripts have made: SQLite has its rows.
  Result<void> run_here(const Query& statement, const Table& table) {
    for (;;) {
      const auto more = statement.next();
      if (!more) return refuse(more.error());
      if (!*more) break;
    }
    if (schema.triggers_and_rules_of(table.name).empty()) return {};
    for (const auto& [id, other] : schema.tables) {
      if (rows.at(id).origin == 0) continue;
      const auto any = Query::prepare(db->get(), "SELECT 1 FROM main." + sql::quote_name(other.name));
      if (any && any->next().value_or(false))
        return refuse("a trigger of " + table.name + " changes " + other.name + " here, which is there already",
                      std::string{as_script});
    }
    return {};
  }

  Source source_of(const Table& table) const {
    const Rows& its = rows.at(table.id);
    return {&table,
            [&its](uint32_t column) {
              const auto cell = its.cells.find(column);
              return cell == its.cells.end() ? nullptr : &cell->second;
            },
            now};
  }

  /// The first function in `span` that may say another thing the next time; empty: none.
  Result<std::string> changing_function(const ParsedStatement& s, TokenSpan span) {
    const auto known = Query::prepare(
        db->get(),
        "SELECT 1 FROM pragma_function_list WHERE name = ?1 AND type = 's' GROUP BY name HAVING max(flags & 2048) = 0");
    if (!known) return std::unexpected(known.error());
    for (size_t i = span.first; i < span.last; ++i) {
      if (!s.is_identifier(i) || !s.symbol(i + 1, "(")) continue;
      std::string name = sql::to_lower(s.name(i));
      const sql::ResetGuard guard{*known};
      known->bind(1, std::string_view{name});
      if (const auto found = known->next(); found && *found) return name;
    }
    return std::string{};
  }

  Result<Cell> cell_of(const ParsedStatement& s, TokenSpan span, const Source& source) {
    if (const size_t query = find_query(s, span); query != span.last)
      return refuse("this reads other rows, which change meanwhile", std::string{as_script});
    const auto function = changing_function(s, span);
    if (!function) return refuse(function.error());
    if (!function->empty())
      return refuse(*function + "() may say something else the next time",
                    "use functions that give the same for the same row, or 'now', which is when the migration starts");
    auto cell = compose(s, span, source);
    if (!cell) return refuse(cell.error());
    cell->place = place;
    return cell;
  }

  /// UPDATE of a table whose rows are not here.
  Result<void> change_all(const ParsedStatement& s, const Table& table) {
    const sql::DmlHead& dml = s.head.dml;
    const bool simple = dml.with.empty() && dml.from.empty() && dml.order_limit.empty() && dml.returning.empty() &&
                        dml.on_conflict == sql::OnConflict::none;
    if (!simple)
      return refuse("only UPDATE ... SET ... WHERE, over columns of the same row, can be part of a migration",
                    std::string{as_script});
    const Source source = source_of(table);
    std::optional<Cell> condition;
    if (!dml.where.empty()) {
      auto where = cell_of(s, dml.where, source);
      if (!where) return std::unexpected(where.error());
      condition = *std::move(where);
    }
    std::map<uint32_t, Cell> changed;
    for (const auto& [name, value] : assignments(s)) {
      const sql::Column* column = table.find_column(name);
      if (column == nullptr) return refuse("rows of " + table.name + " keep their keys", std::string{as_script});
      auto cell = cell_of(s, value, source);
      if (!cell) return std::unexpected(cell.error());
      changed[column->id] = condition ? chosen(*condition, *cell, *source.cell(column->id)) : *std::move(cell);
    }
    for (auto& [column, cell] : changed) rows.at(table.id).cells[column] = std::move(cell);
    return {};
  }

  /// Also those of (a, b) = (1, 2).
  static std::vector<std::pair<std::string, TokenSpan>> assignments(const ParsedStatement& s) {
    std::vector<std::pair<std::string, TokenSpan>> all;
    for (const TokenSpan part : sql::split_row(s, s.head.dml.set)) {
      if (!s.symbol(part.first, "(")) {
        all.emplace_back(s.name(part.first), TokenSpan{part.first + 2, part.last});
        continue;
      }
      const size_t close = sql::skip_parentheses(s, part.first, part.last);
      const auto names = sql::split_row(s, {part.first + 1, close - 1});
      const auto values = sql::split_row(s, {close + 2, part.last - 1});
      for (size_t i = 0; i < std::min(names.size(), values.size()); ++i) all.emplace_back(s.name(names[i].first), values[i]);
    }
    return all;
  }

  /// A new table takes the rows of an old one.
  Result<void> fill(const ParsedStatement& s, const Table& table, TokenSpan select, const std::vector<uint32_t>& columns,
                    const Table* read) {
    const auto copying = parse_copying(s, select);
    const Table* from = copying ? schema.find_table(copying->table) : nullptr;
    if (from == nullptr || rows.at(from->id).origin == 0)
      return refuse("this makes other rows of those of " + read->name + ", which change meanwhile", std::string{as_script});
    const auto any = Query::prepare(db->get(), "SELECT 1 FROM main." + sql::quote_name(table.name));
    if (any && any->next().value_or(false))
      return refuse("table " + table.name + " has rows of its own already",
                    "INSERT those of " + from->name + " first, and others by a script");
    const Source source = source_of(*from);
    std::vector<Cell> cells;
    for (const TokenSpan value : copying->values) {
      const bool all = value.last > value.first && s.symbol(value.last - 1, "*") &&
                       (value.last == value.first + 1 || s.symbol(value.last - 2, "."));
      if (auto single = all ? Result<void>{} : reads_one_row(s, value, *from, copying->alias); !single) return single;
      for (const auto& column : all ? from->columns : std::vector<sql::Column>{}) {
        const ParsedStatement name = sql::parse_statement(spare_ = sql::quote_name(column.name));
        auto cell = cell_of(name, {0, 1}, source);
        if (!cell) return std::unexpected(cell.error());
        cells.push_back(*std::move(cell));
      }
      if (all) continue;
      auto cell = cell_of(s, value, source);
      if (!cell) return std::unexpected(cell.error());
      cells.push_back(*std::move(cell));
    }
    Rows filled{.origin = rows.at(from->id).origin, .cells = {}, .place = place, .created = rows.at(table.id).created};
    for (size_t i = 0; i < std::min(cells.size(), columns.size()); ++i) filled.cells[columns[i]] = std::move(cells[i]);
    if (auto kept = keep_cells(filled, table); !kept) return kept;
    rows.at(table.id) = std::move(filled);
    return {};
  }
  std::string spare_;

  /// No aggregate, no window: SQLite allows those in no UPDATE.
  Result<void> reads_one_row(const ParsedStatement& s, TokenSpan value, const Table& from, const std::string& alias) {
    const auto plain = plain_columns(from);
    if (plain.empty()) return {};
    const std::string text = fmt::format("UPDATE main.{} AS {} SET {} = ({})", sql::quote_name(from.name), sql::quote_name(alias),
                                         sql::quote_name(from.column(plain.front())->name), s.cut(value));
    const auto fine = Query::prepare(db->get(), text);
    return fine ? Result<void>{} : refuse(fine.error().message, std::string{as_script});
  }

  /// In the order of their rowids, some at a time.
  Result<std::vector<std::string>> inserts_of(const Table& table) {
    constexpr size_t rows_each = 100;
    if (table.text) return {};
    std::string names, values;
    for (const uint32_t id : plain_columns(table)) {
      const std::string name = sql::quote_name(table.column(id)->name);
      names += (names.empty() ? "" : ", ") + name;
      values += (values.empty() ? "" : " || ', ' || ") + ("quote(" + name + ")");
    }
    std::vector<std::string> inserts;
    const auto all = Query::prepare(db->get(), "SELECT " + values + " FROM main." + sql::quote_name(table.name));
    if (!all) return std::unexpected(all.error());
    for (size_t count = 0;; ++count) {
      const auto more = all->next();
      if (!more) return std::unexpected(more.error());
      if (!*more) return inserts;
      if (count % rows_each == 0) inserts.push_back("INSERT INTO " + sql::quote_name(table.name) + " (" + names + ") VALUES ");
      inserts.back() += (count % rows_each == 0 ? "(" : ", (") + all->text(0) + ")";
    }
  }
};

Trace::Trace(std::unique_ptr<Impl> impl) : impl_{std::move(impl)} {}
Trace::~Trace() = default;

Result<std::unique_ptr<Trace>> Trace::open(const Schema& before, std::string_view now) {
  auto impl = std::make_unique<Impl>();
  auto db = Impl::made(before);
  if (!db) return std::unexpected(db.error());
  impl->db = *std::move(db);
  impl->schema = before;
  impl->now = now;
  for (const auto& [id, table] : before.tables) {
    Rows& its = impl->rows[id];
    its = {.origin = id, .cells = {}, .place = {.file = {}, .line = 0}, .created = {}};
    for (const auto& column : table.columns)
      if (column.generated == sql::Generated::no) its.cells[column.id] = unchanged(column);
  }
  return std::unique_ptr<Trace>{new Trace{std::move(impl)}};
}

Result<void> Trace::run(const Script& script, Takes takes) {
  impl_->takes = takes;
  sql::StatementSplitter splitter;
  splitter.feed(script.text);
  Place at{script.file, script.line, 1};
  const auto run_one = [&](std::string_view text) -> Result<void> {
    const size_t first = sql::Lexer{text}.next().offset;
    impl_->place = ahead(at, text.substr(0, first));
    if (auto done = impl_->run(text); !done) return done;
    at = ahead(at, text);
    return {};
  };
  for (std::string_view text; splitter.next(text);)
    if (auto done = run_one(text); !done) return done;
  if (!sql::is_blank(splitter.rest()))
    if (auto done = run_one(std::string{splitter.rest()}); !done) return done;
  return impl_->drop_temporary();
}

const Schema& Trace::schema() const { return impl_->schema; }
const std::map<uint64_t, Rows>& Trace::rows() const { return impl_->rows; }
const std::vector<std::pair<Place, std::string>>& Trace::hidden() const { return impl_->hidden; }
Result<std::vector<std::string>> Trace::inserts(const Table& table) { return impl_->inserts_of(table); }

Place Trace::touched(const std::string& name) const {
  const Table* table = impl_->schema.find_table(name);
  if (table != nullptr && !impl_->rows.at(table->id).created.file.empty()) return impl_->rows.at(table->id).created;
  const auto found = impl_->touched.find(sql::to_lower(name));
  return found == impl_->touched.end() ? Place{} : found->second;
}

}  // namespace ddb::migrate
