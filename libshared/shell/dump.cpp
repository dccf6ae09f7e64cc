#include "shell/dump.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "shell/dump_dialect.hpp"
#include "shell/portable_table.hpp"
#include "shell/row_columns.hpp"
#include "shell/same_rows.hpp"
#include "shell/text_dump.hpp"
#include "sql/access/owners.hpp"
#include "sql/parse/group_request.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/read/virtual_table.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/key_order_text.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/sequence_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/write/routines.hpp"

namespace ddb::shell {

namespace {

Error error_of(const sql::SqlError& error) { return error.error; }

class Dump {
 public:
  Dump(sql::Session& session, const DumpOptions& options, DumpSink& sink, std::shared_ptr<const sql::Schema> schema)
      : session_{session}, options_{options}, sink_{sink}, schema_{std::move(schema)} {}

  Result<void> run() {
    if (auto found = find_all(); !found) return found;
    if (options_.unreadable && options_.tables.empty()) find_unreadable();
    if (sink_.keeps_rights() && needs_own_dialect())
      if (auto told = sink_.statement(dump_dialect_pragma); !told) return told;
    if (auto told = schemas_of_named(); !told) return told;
    const std::map<uint64_t, std::string> first = needed_by_rows();
    for (const auto& [id, sql] : first)
      if (auto told = define(sql); !told) return told;
    for (const auto& [id, table] : schema_->tables) {
      if (!wanted(table.name)) continue;
      const sql::Table& dumped = as_dumped(table);
      if (auto told = sink_.is_sqlite_file() && has_stored_columns(dumped) ? as_stored(dumped) : whole(dumped); !told) return told;
    }
    if (auto told = sequences(); !told) return told;
    for (const char* name : {"user_version", "application_id"})
      if (auto told = setting(name); !told) return told;
    for (const auto& [id, sql] : others())
      if (auto told = first.contains(id) ? Result<void>{} : define(sql); !told) return told;
    if (auto told = rights(); !told) return told;
    if (auto told = groups(); !told) return told;
    return module_tables();
  }

 private:
  Result<void> define(std::string_view create) { return sink_.statement(sql::with_seals(create)); }

  /// Other dumps stay as those of sqlite3 are.
  bool needs_own_dialect() const {
    const auto has_marks = [](const std::string& create) { return sql::with_seals(create) != create; };
    for (const auto& [id, table] : schema_->tables)
      if (wanted(table.name) && (sql::Sequence::of(table) || has_marks(sql::with_key_orders_hidden(table.sql)))) return true;
    return std::ranges::any_of(others(), [&](const auto& one) { return schema_->policies.contains(one.first) || has_marks(one.second); });
  }

  /// Where its schema is missing, "shop.item" would be loaded as a table of that name in public.
  Result<void> schemas_of_named() {
    std::set<std::string> told_of;
    for (const std::string& name : options_.tables) {
      const sql::Table* const table = schema_->find_table(name);
      const sql::ObjectIdentity& identity = table != nullptr ? table->identity : schema_->find_object(name)->identity;
      const sql::SchemaObject* const space = schema_->find_namespace(identity.schema);
      if (space == nullptr || wanted(space->name) || !told_of.insert(space->name).second) continue;
      const sql::ParsedStatement s = sql::parse_statement(space->sql);
      const std::string create = "CREATE VIEW IF NOT EXISTS " + space->sql.substr(s.tokens.at(s.head.name.first).offset);
      if (auto told = define(create); !told) return told;
    }
    return {};
  }

  /// SQLite ignores these statements.
  Result<void> groups() {
    std::vector<const sql::Table*> tables;
    for (const auto& [id, table] : schema_->tables)
      if (wanted(table.name)) tables.push_back(&table);
    for (const sql::GroupRequest& request : sql::group_requests(tables))
      if (auto told = sink_.statement(request.text()); !told) return told;
    return {};
  }

  /// SQLite ignores these statements. A file has no place for them, which matters for functions: everybody may call a new one.
  Result<void> rights() {
    struct Listed final : sql::RowSink {
      Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
      Result<void> row(std::span<const sql::ValueView> values) override {
        found.emplace(std::get<std::string_view>(values[0]), std::get<std::string_view>(values[1]));
        return {};
      }
      std::map<std::string, std::string> found;
    } listed;
    if (!sink_.keeps_rights() && !options_.left_out) return {};
    if (auto read = session_.execute("PRAGMA rights", {}, listed); !read) return std::unexpected(error_of(read.error()));
    // A loaded table is closed to other roles, but a function, a schema and the database, whose name is empty, are open to all.
    const auto is_open = [&](const auto& one) {
      const sql::SchemaObject* const object = schema_->find_object(one.first);
      return one.first.empty() || (object != nullptr && (object->kind() == sql::ObjectKind::routine || object->kind() == sql::ObjectKind::schema));
    };
    // SE22: without its owner, a view or a trigger would act with the rights of whoever loads it.
    const auto acts = [&](const auto& one) {
      const sql::Table* const table = schema_->find_table(one.first);
      const sql::SchemaObject* const object = schema_->find_object(one.first);
      const uint64_t id = table != nullptr ? table->id : object != nullptr ? object->id : sql::the_database;
      return (!schema_->access || schema_->access->owner_of(id) != sql::everybody) && sql::acts_as_owner(*schema_, id);
    };
    const bool has_invokers = schema_->access && !schema_->access->invoker_views.empty();
    if (std::ranges::none_of(listed.found, is_open) && std::ranges::none_of(listed.found, acts) && !has_invokers) return {};
    for (const auto& [name, statements] : listed.found) {
      if (!wanted(name) || (!name.empty() && schema_->find_table(name) == nullptr && schema_->find_object(name) == nullptr)) continue;
      if (sink_.keeps_rights()) {
        if (auto told = sink_.statement("PRAGMA rights=" + sql::quote_text(statements)); !told) return told;
      } else if (schema_->find_routine(name) != nullptr) {
        options_.left_out("left out, because SQLite has no roles: the owner and rights of function " + name);
      }
    }
    return {};
  }

  /// Their stand-ins are among the views. CREATE VIRTUAL TABLE would have the module make its tables a second time.
  Result<void> module_tables() {
    for (const auto& [id, view] : schema_->objects()) {
      const auto table = wanted(view.name) ? sql::module_table(view) : std::nullopt;
      if (!table) continue;
      const std::string steps[] = {"PRAGMA writable_schema=ON", sql::from_stand_in(*table), "PRAGMA writable_schema=RESET"};
      for (const std::string& step : steps)
        if (auto told = sink_.statement(step); !told) return told;
    }
    return {};
  }

  /// This program's SQLite may compute other values than the one that wrote them, so the expressions come after the rows.
  Result<void> as_stored(const sql::Table& table) {
    if (auto told = whole(with_stored_values(table)); !told) return told;
    const std::string steps[] = {"PRAGMA writable_schema=ON",
                                 "UPDATE sqlite_schema SET sql=" + sql::quote_text(sql::with_seals(table.sql)) + " WHERE type='table' AND name=" + sql::quote_text(table.name),
                                 "PRAGMA writable_schema=RESET"};
    for (const std::string& step : steps)
      if (auto told = sink_.statement(step); !told) return told;
    return {};
  }

  const sql::Table& as_dumped(const sql::Table& table) {
    if (!options_.left_out) return table;
    PortableTable portable = portable_table(table, Defaults::kept);
    for (const std::string& lost : portable.lost) options_.left_out("left out, because SQLite cannot compute it: " + lost);
    return portable_[table.id] = std::move(portable.table);
  }

  bool wanted(std::string_view name) const {
    if (unreadable_.contains(sql::to_lower(name))) return false;
    return options_.tables.empty() ||
           std::ranges::any_of(options_.tables, [&](const auto& one) { return sql::same_name(one, name); });
  }

  Result<void> find_all() const {
    for (const auto& name : options_.tables) {
      if (schema_->find_table(name) == nullptr && schema_->find_object(name) == nullptr)
        return fail(Code::not_found, "there is no table or view " + name, "SELECT name FROM sqlite_schema lists them");
    }
    return {};
  }

  /// A table with row-level security ends the dump instead, since the role may expect its own rows of it.
  void find_unreadable() {
    for (const auto& [id, table] : schema_->tables) {
      if (sql::Sequence::of(table)) continue;
      const auto planned = session_.describe(row_columns(table).select);
      if (planned || planned.error().sqlstate != SqlState::insufficient_privilege ||
          sql::RowSecurity::of(*schema_, table.name).enabled)
        continue;
      unreadable_.insert(sql::to_lower(table.name));
      options_.unreadable("left out, because this role may not read all its columns: table " + table.name);
    }
  }

  /// A CHECK may call a user's function. That may use types and schemas.
  std::map<uint64_t, std::string> needed_by_rows() const {
    std::map<uint64_t, std::string> found;
    if (std::ranges::none_of(schema_->tables, [](const auto& entry) { return sql::calls_routine(entry.second.sql); })) return found;
    for (const auto& [id, view] : schema_->objects()) {
      if (!schema_->views.contains(id) && wanted(view.name)) found[id] = view.sql;
    }
    return found;
  }

  /// An index that is still being built may turn out not to be possible.
  std::map<uint64_t, std::string> others() const {
    std::map<uint64_t, std::string> found;
    for (const auto& [id, table] : schema_->tables) {
      if (!wanted(table.name)) continue;
      const auto changed = portable_.find(id);
      for (const sql::Index& index : (changed == portable_.end() ? table : changed->second).indexes)
        if (!index.sql.empty() && index.state == sql::IndexState::public_) found[index.id] = sql::with_key_orders_hidden(index.sql);
    }
    for (const auto& [id, view] : schema_->objects())
      if (wanted(view.name)) found[id] = view.sql;
    for (const auto& [id, trigger] : sql::stored_triggers(*schema_))
      if (wanted(trigger.table)) found[id] = trigger.sql;
    return found;
  }

  class Rows final : public sql::RowSink {
   public:
    explicit Rows(Dump& dump) : dump_{dump} {}
    Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
    Result<void> row(std::span<const sql::ValueView> values) override {
      ++dump_.rows_;
      if (dump_.options_.progress) dump_.options_.progress(dump_.rows_);
      return dump_.sink_.row(values);
    }

   private:
    Dump& dump_;
  };

  Result<void> whole(const sql::Table& table) {
    if (table.text && table.text->content != sql::Content::own) return dump_token_index(session_, table, sink_);
    auto told = define(sql::with_key_orders_hidden(table.sql));
    if (told && !sql::Sequence::of(table)) told = rows(table);  // a sequence has none, and most roles may only draw from it
    return told && table.text ? dump_rank(session_, table, sink_) : told;
  }

  /// A table has the same dump in both layouts (sql/schema/rowid_layout.hpp). The rowids in it keep the order of insertion.
  static std::string key_order(const sql::Table& table) {
    std::string clause;
    if (!table.has_key_beside_rowid() || sql::rowid_name(table).empty()) return clause;
    for (const sql::KeyColumn& part : table.primary_key) {
      clause.append(clause.empty() ? " ORDER BY " : ", ").append(sql::quote_name(table.column(part.column)->name));
      clause.append(sql::collate_clause(part)).append(part.descending ? " DESC" : "");
    }
    return clause;
  }

  Result<void> rows(const sql::Table& table) {
    const RowColumns columns = row_columns(table);
    const auto ignore_checks = [&](const std::string& value) {
      return sql::has_check_exceptions(table) ? sink_.statement("PRAGMA ignore_check_constraints=" + value) : Result<void>{};
    };
    if (auto told = ignore_checks("ON"); !told) return told;
    if (auto told = sink_.rows_of(columns.insert, columns.count); !told) return told;
    Rows sink{*this};
    const auto done = session_.execute(columns.select + key_order(table), {}, sink);
    return done ? ignore_checks("OFF") : std::unexpected(error_of(done.error()));
  }

  /// Of the whole database, unless it is zero.
  Result<void> setting(const std::string& name) {
    if (!options_.tables.empty()) return {};
    class Number final : public sql::RowSink {
     public:
      Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
      Result<void> row(std::span<const sql::ValueView> values) override {
        value = std::get<int64_t>(values[0]);
        return {};
      }
      int64_t value = 0;
    } number;
    const std::string pragma = "PRAGMA " + name;
    if (auto read = session_.execute(pragma, {}, number); !read) return std::unexpected(error_of(read.error()));
    return number.value == 0 ? Result<void>{} : sink_.statement(pragma + "=" + std::to_string(number.value));
  }

  using Counters = std::vector<std::pair<std::string, int64_t>>;
  /// Runs a statement whose rows have a table and a number, and returns those of the wanted tables.
  Result<Counters> counters(std::string_view statement) {
    struct Listed final : sql::RowSink {
      Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
      Result<void> row(std::span<const sql::ValueView> values) override {
        found.emplace_back(std::get<std::string_view>(values[0]), std::get<int64_t>(values[1]));
        return {};
      }
      Counters found;
    } listed;
    if (auto read = session_.execute(statement, {}, listed); !read) return std::unexpected(error_of(read.error()));
    std::erase_if(listed.found, [&](const auto& one) { return !wanted(one.first) || schema_->find_table(one.first) == nullptr; });
    return std::move(listed.found);
  }

  /// They are those of today: no id may be given twice. SQLite ignores the PRAGMA.
  Result<void> sequences() {
    // As in SQLite, an ordinary role finds sqlite_sequence only beside such a table.
    const bool has_counters = std::ranges::any_of(schema_->tables, [](const auto& entry) { return entry.second.autoincrement; });
    const auto of_sqlite = has_counters ? counters("SELECT name, seq FROM main.sqlite_sequence") : Counters{};
    if (!of_sqlite) return std::unexpected(of_sqlite.error());
    for (const auto& [name, last] : *of_sqlite) {
      const std::string text = sql::quote_text(name);
      if (auto told = sink_.statement("DELETE FROM sqlite_sequence WHERE name=" + text); !told) return told;
      if (auto told = sink_.statement("INSERT INTO sqlite_sequence VALUES(" + text + "," + std::to_string(last) + ")"); !told) return told;
    }
    const auto of_keys = counters("PRAGMA key_sequences");
    if (!of_keys) return std::unexpected(of_keys.error());
    for (const auto& [name, last] : *of_keys)
      if (auto told = sink_.statement("PRAGMA key_sequences=" + sql::quote_text(name + "=" + std::to_string(last))); !told) return told;
    return {};
  }

  sql::Session& session_;
  const DumpOptions& options_;
  DumpSink& sink_;
  const std::shared_ptr<const sql::Schema> schema_;
  std::map<uint64_t, sql::Table> portable_;  // by id
  std::set<std::string> unreadable_;         // tables, in lower case
  uint64_t rows_ = 0;
};

Result<void> dump_open(sql::Session& session, const DumpOptions& options, DumpSink& sink) {
  auto schema = session.schema();
  if (!schema) return std::unexpected(schema.error());
  return Dump{session, options, sink, *std::move(schema)}.run();
}

}  // namespace

/// AS OF, because that waits for nobody, keeps no list of what was read, and is protected from collection like any reader.
Result<void> dump(sql::Session& session, const DumpOptions& options, DumpSink& sink) {
  if (session.in_transaction()) return dump_open(session, options, sink);
  const std::string when = options.as_of.empty() ? std::to_string(options.now.value) : sql::quote_text(options.as_of);
  if (auto begun = session.execute("BEGIN AS OF SYSTEM TIME " + when); !begun) return std::unexpected(error_of(begun.error()));
  auto done = dump_open(session, options, sink);
  session.rollback();
  return done;
}

}  // namespace ddb::shell
