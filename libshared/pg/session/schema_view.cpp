#include "pg/session/schema_view.hpp"

#include <algorithm>

#include "pg/catalog/catalog.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/possible_names.hpp"
#include "sql/parse/schema_memo.hpp"
#include "sql/parse/statement.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/shadow_reader.hpp"
#include "sql/schema_text/identities.hpp"

namespace ddb::pg {

namespace {

struct PartitionsAsTables {
  explicit PartitionsAsTables(const sql::Schema& stored) {
    if (!has_partitioned_tables(stored)) return;
    sql::Schema with = stored;
    add_partition_tables(with);
    schema = sql::sealed(std::move(with));
  }
  std::shared_ptr<const sql::Schema> schema;  // nullptr: there are none
};

/// `script`: as Session::temporary_view_text(). Its rules and SQLite's triggers get ids below `id`.
void add_temporary_view(const sql::Table& stand_in, std::string_view script, uint64_t& id, sql::Schema& schema) {
  sql::StatementSplitter splitter;
  splitter.feed(script);
  for (std::string_view statement; splitter.next(statement);) {
    const sql::ParsedStatement s = sql::parse_statement(statement);
    if (s.head.object.empty()) return;
    const std::string text{s.cut(s.all())};
    if (s.head.tag == "CREATE VIEW")
      schema.temporary_views[stand_in.id] = {
          .id = stand_in.id, .name = stand_in.name, .sql = text, .identity = {sql::ObjectKind::view}};
    else if (const sql::Trigger one{.id = --id, .name = s.head.object.back(), .table = stand_in.name, .sql = text};
             !trigger_command(one))
      schema.triggers.emplace(id, one);
  }
}

/// SE9. What clients see as types, schemas and functions everybody may use.
std::shared_ptr<const sql::Schema> without_hidden(sql::Schema seen, const std::set<std::string>& hidden) {
  const auto hides = [&](const std::string& name) { return hidden.contains(sql::to_lower(name)); };
  seen.tables.erase_if([&](const auto& entry) { return entry.first < temporary_ids && hides(entry.second.name); });
  std::erase_if(seen.views, [&](const auto& entry) { return is_relation(entry.second) && hides(entry.second.name); });
  std::erase_if(seen.triggers, [&](const auto& entry) { return hides(entry.second.table); });
  std::erase_if(seen.policies, [&](const auto& entry) { return !seen.has_relation(entry.second.table); });
  return sql::sealed(std::move(seen));
}

}  // namespace

std::shared_ptr<const sql::Schema> SchemaView::schema() {
  if (!connection_.is_open()) return state_.surroundings.schema();
  if (!connection_->in_transaction()) return connection_->present_schema();  // every statement asks several times
  auto seen = connection_->schema();
  return seen ? shown(*std::move(seen)) : state_.surroundings.schema();  // the statement will fail of the same
}

std::shared_ptr<const sql::Schema> SchemaView::with_temporaries() {
  auto all = schema();
  if (!temporaries_.empty() && !temporaries_sure_ && !frozen_) {
    temporaries_sure_ = true;
    for (const sql::Table& one : std::vector{temporaries_}) note_temporary(one.name);
  }
  return joined(std::move(all));
}

std::shared_ptr<const sql::Schema> SchemaView::past(std::string_view text) {
  auto then = connection_->past_schema(text);
  return then ? joined(shown(std::move(then))) : nullptr;
}

std::shared_ptr<const sql::Schema> SchemaView::present() {
  return connection_.is_open() ? joined(shown(connection_->present_schema())) : state_.surroundings.schema();
}

std::shared_ptr<const sql::Schema> SchemaView::present_and_known() {
  return connection_.is_open() ? known(present()) : present();
}

std::optional<std::vector<std::string>> SchemaView::search_path(const sql::Schema& schema) const {
  const std::string setting = state_.settings.get("search_path").value_or("public");
  const bool is_usual = setting == "\"$user\", public" || setting == "public";
  if (is_usual && temporaries_.empty() && !has_namespaces(schema)) return std::nullopt;
  return usable_part(path_with_temporaries(setting, state_.environment.user, schema), state_.environment, schema);
}

void SchemaView::note_definition(std::string_view sql) {
  doubt_temporaries();
  sql::for_each_name(sql, [this](std::string_view name) {
    if (!name.starts_with(temporary_prefix)) return;
    const std::string key = sql::to_lower(name);
    const bool is_new = !view_texts_.contains(key);
    note_temporary(std::string{name});
    if (is_new && view_texts_.contains(key)) confirm_view(view_texts_.at(key));
  });
}

std::vector<SchemaView::LaggingView> SchemaView::lagging_views() {
  if (!may_have_lagging_views()) return {};
  (void)with_temporaries();
  const auto is_gone = [&](const auto& entry) {
    return std::ranges::none_of(view_texts_, [&](const auto& view) { return view.second == entry.first; });
  };
  if (!connection_->in_transaction()) std::erase_if(view_schemas_, is_gone);
  std::vector<LaggingView> out;
  for (const auto& [name, script] : view_texts_)
    if (const auto then = view_schemas_.at(script); then != connection_->present_schema())
      out.push_back({name, script, joined(then)});
  return out;
}

void SchemaView::note_temporary(const std::string& table) {
  const std::string text = connection_->temporary_text(table), name = sql::to_lower(table);
  if (const auto known = temporary_texts_.find(name); known != temporary_texts_.end() && known->second == text) return;
  temporary_texts_.erase(name);
  view_texts_.erase(name);
  auto found = connection_->describe("SELECT * FROM temp." + sql::quote_name(table));
  // A view that cannot be read, for lack of a right or of its table, is there without columns.
  if (!found && found.error().error.about().name != "temp." + table &&
      !connection_->shadowed_relations("SELECT * FROM " + sql::quote_name(table)).empty())
    found = sql::Session::Description{};
  std::erase_if(temporaries_, [&](const sql::Table& one) { return sql::same_name(one.name, table); });
  with_.reset();
  if (!found) std::erase_if(temporary_triggers_, [&](const sql::Trigger& one) { return sql::same_name(one.table, table); });
  if (!found && !connection_->in_transaction()) return;
  sql::Table made;
  made.name = table;
  made.id = found ? 0 : 1;  // dropped: a rollback may bring it back
  if (!found) return temporaries_.push_back(std::move(made));
  // A view, and a table whose definition takes the session's functions, have only their columns.
  if (text.empty())
    view_schemas_.try_emplace(view_texts_[name] = connection_->temporary_view_text(table), connection_->present_schema());
  sql::PrivateDb copy;
  auto read = !text.empty() && copy.run(text) ? sql::read_schema(copy.get(), {}).value_or(sql::Schema{}) : sql::Schema{};
  if (read.tables.size() == 1) {
    temporary_texts_[name] = text;
    temporaries_.push_back(read.tables.begin()->second);
    return void(temporaries_.back().id = 0);
  }
  for (const auto& column : found->columns) {
    sql::Column& known = made.columns.emplace_back();
    known.id = made.next_column_id++;
    known.name = column.name;
    known.type = column.declared_type;
  }
  temporaries_.push_back(std::move(made));
}

void SchemaView::begin_transaction() {
  routines_at_begin_ = temporary_routines_;
  triggers_at_begin_ = temporary_triggers_;
  view_schemas_at_begin_ = view_schemas_;
}

void SchemaView::roll_back() {
  for (const auto& [script, written_for] : view_schemas_at_begin_) view_schemas_[script] = written_for;
  doubt_temporaries();
  edit_temporary_routines() = routines_at_begin_;
  edit_temporary_triggers() = triggers_at_begin_;
}

/// An index that the open transaction has made is there for it, although nothing is read by it before the commit.
std::shared_ptr<const sql::Schema> SchemaView::shown(std::shared_ptr<const sql::Schema> seen) {
  if (!connection_->in_transaction()) return seen;
  if (seen == seen_) return shown_;
  const auto others = state_.surroundings.schema();
  if (seen == others) return seen_ = shown_ = std::move(seen);
  sql::Schema all = *seen;
  bool own = false;
  for (const auto& [id, table] : seen->tables) {
    const auto known = others->tables.find(id);
    for (size_t i = 0; i < table.indexes.size(); ++i) {
      const sql::Index& index = table.indexes[i];
      if (index.state == sql::IndexState::public_ || (known != others->tables.end() && known->second.index(index.id) != nullptr))
        continue;
      all.tables.edit(id).indexes[i].state = sql::IndexState::public_;
      own = true;
    }
  }
  seen_ = seen;
  shown_ = own ? sql::sealed(std::move(all)) : std::move(seen);
  return shown_;
}

std::shared_ptr<const sql::Schema> SchemaView::joined(std::shared_ptr<const sql::Schema> all) {
  if (searched_ != all) {
    searched_ = all;
    partitioned_ = all->derived<PartitionsAsTables>()->schema;
  }
  if (partitioned_) all = partitioned_;
  if (temporaries_.empty() && temporary_routines_.empty() && temporary_triggers_.empty()) return all;
  if (with_ && without_ == all) return with_;
  has_temporary_partitions_ =
      std::ranges::any_of(temporaries_, [](const sql::Table& one) { return descriptor_of(one).partition_key.has_value(); });
  sql::Schema with = plus_temporaries(has_temporary_partitions_ ? *searched_ : *all);
  if (has_temporary_partitions_) add_partition_tables(with);
  without_ = std::move(all);
  return with_ = sql::sealed(std::move(with));
}

std::shared_ptr<const sql::Schema> SchemaView::without_partition_tables() {
  if (temporaries_.empty()) return schema();
  (void)with_temporaries();
  return sql::sealed(plus_temporaries(*searched_));
}

sql::Schema SchemaView::plus_temporaries(sql::Schema with) const {
  uint64_t id = UINT64_MAX;  // of no table that is stored
  for (sql::Table one : temporaries_) {
    if (one.id > 0) continue;
    with.tables.erase_if([&](const auto& other) { return sql::same_name(other.second.name, one.name); });
    for (sql::Index& index : one.indexes) index.id = --id;
    one.id = --id;
    if (const auto view = view_texts_.find(sql::to_lower(one.name)); view != view_texts_.end() && !view->second.empty())
      add_temporary_view(one, view->second, id, with);
    with.tables.emplace(one.id, one);
  }
  for (sql::SchemaObject one : temporary_routines_) {
    one.id = --id;
    with.put(std::move(one));
  }
  for (sql::Trigger one : temporary_triggers_) {
    one.id = --id;
    with.triggers.emplace(id, std::move(one));
  }
  for (const auto& [number, view] : sql::ObjectMap{with.temporary_views}) {
    const sql::View as_partition{.id = number, .name = view.name, .sql = view.sql, .identity = {sql::ObjectKind::partition}};
    const auto partition = sql::has_partition_condition(view.sql) ? Partition::of(as_partition) : std::nullopt;
    if (!partition || !partition->root.starts_with(temporary_prefix)) continue;
    with.temporary_views.erase(number), with.erase(number);
    with.put(as_partition);
  }
  sql::identify_objects(with);
  return with;
}

std::shared_ptr<const sql::Schema> SchemaView::known(std::shared_ptr<const sql::Schema> all) {
  const auto hidden = connection_->hidden();
  if (!hidden || hidden->empty()) return all;
  if (all == all_ && hidden == hidden_) return known_;
  known_ =
      all->derived<sql::SchemaMemo<decltype(hidden_), sql::Schema>>()->of(hidden, [&] { return without_hidden(*all, *hidden); });
  all_ = std::move(all);
  hidden_ = hidden;
  return known_;
}

}  // namespace ddb::pg
