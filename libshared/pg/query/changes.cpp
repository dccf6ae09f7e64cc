#include "pg/query/changes.hpp"

#include "pg/query/marks.hpp"
#include "pg/query/null_keys.hpp"
#include "pg/query/writers.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::pg::queries {

namespace {

[[noreturn]] void no_column(const Node& target, const std::string& relation) {
  stop("42703", fmt::format("column \"{}\" of relation \"{}\" does not exist", target["name"].text(), relation), target.offset());
}

const sql::Column& named_column(const sql::Table& table, const Node& target) {
  static const sql::Column rowid{.name = "rowid", .type = "bigint", .default_sql = {}, .missing = {}};
  const sql::Column* const column = table.find_column(target["name"].text());
  if (column == nullptr && target["name"].text() == rowid.name) return rowid;
  if (column == nullptr) no_column(target, table.name);
  return *column;
}

/// The same of a statement that may change a view of the table.
const sql::Column& named_column(const sql::Table& table, const Node& target, const Scope& scope) {
  const Source& rows = scope.sources.front();
  if (!rows.is_view) return named_column(table, target);
  const Column* const column = find_column({&rows, 1}, target["name"].text(), target.offset());
  if (column == nullptr) no_column(target, rows.name);
  return column_behind(*column, table);
}

/// " OR IGNORE" and its like; empty: it says none.
std::string conflict_policy(const Node& relation) {
  const std::string_view first = (relation["catalogname"] ? relation["catalogname"] : relation["schemaname"]).text();
  return std::ranges::count(conflict_marks, first) > 0 ? fmt::format(" {}", first) : "";
}

Kind stored_kind(const sql::Table& table, const sql::Column& column) { return kind_of(declaration_of(table, column), true); }

/// Converts a value for its column. What SQLite computes, and an array in a parameter, are checked when the statement runs.
Value assigned_value(Conversions& conversions, const Context& context, Value value, const sql::Table& table,
                     const sql::Column& column) {
  const Kind kind = stored_kind(table, column);
  const bool is_unchecked = value.type() == dynamic || (value.form == Form::parameter && is_array(kind.type));
  value = conversions.stored(std::move(value), kind, column);
  if (is_unchecked && !context.is_stored()) value.sql = sql::typed_value(table, column, value.sql);
  return value;
}

/// What DEFAULT stands for where the column cannot be left out.
std::string default_of(const sql::Table& table, const sql::Column& column, const Node& word, bool inserts) {
  if (column.id == table.rowid_alias && !inserts && table.id < temporary_ids)
    return nextval_text(sequence_name(table.name, column.name));
  if (column.generated != sql::Generated::no || (column.id == table.rowid_alias && !inserts))
    stop("0A000", fmt::format("DEFAULT is not supported here for column \"{}\"", column.name), word.offset());
  if (const std::string sequence = sql::drawn_by(column); !sequence.empty())
    return fmt::format("nextval({})", sql::quote_text(sequence));
  if (std::string moment = own_moment(column); !moment.empty()) return moment;
  const std::string_view text = column.default_sql;
  const bool is_literal = text.starts_with('\'') && sql::quote_text(sql::unquote(text)) == text;
  if (const auto typed = is_literal ? typed_default(column.type, sql::unquote(text)) : std::nullopt) return *typed;
  return text.empty() ? "NULL" : sql::runnable_default(table, column);
}

/// Of a value that an INSERT gives: whether OVERRIDING USER VALUE has the DEFAULT take its place. 428C9: the column takes none.
bool is_overridden(const Node& insert, const sql::Column& column) {
  const sql::Identity identity = sql::identity_of(column);
  const std::string_view overriding = insert["override"].text();
  if (identity == sql::Identity::always && overriding == "OVERRIDING_NOT_SET")
    stop(refuse("428C9", fmt::format("cannot insert a non-DEFAULT value into column \"{}\"", column.name),
                "Use OVERRIDING SYSTEM VALUE to override.")
             .error());
  return identity != sql::Identity::none && overriding == "OVERRIDING_USER_VALUE";
}

std::string key_columns(const sql::Table& table, const std::vector<sql::KeyColumn>& key, std::string_view alias = {}) {
  std::string out;
  for (const sql::KeyColumn& part : key) {
    const sql::Column* const column = table.column(part.column);
    append(out, column != nullptr         ? fmt::format("{}{}", alias, sql_name(column->name))
                : part.expression.empty() ? fmt::format("{}_rowid_", alias)
                                          : part.expression);
  }
  return out;
}

bool has_single_key(const sql::Table& table) {
  const auto& key = table.declared_key();
  return key.size() == 1 &&
         (table.clustering != sql::Clustering::primary_key || table.primary_key.empty() || table.column(key[0].column)->not_null);
}

/// The key that a row has once these assignments are made.
std::string key_after(const sql::Table& table, const auto& assignments) {
  std::string out;
  for (const sql::KeyColumn& part : table.declared_key()) {
    const std::string name = key_columns(table, {part});
    const auto given = std::ranges::find_if(assignments, [&](const auto& one) { return one.first == name; });
    append(out, given != assignments.end() ? given->second : fmt::format("{}.{}", sql_name(table.name), name));
  }
  return out;
}

bool names_xmax(const Node& node) { return node.text() == "xmax" || std::ranges::any_of(node, names_xmax); }

std::string set_list(const auto& assignments) {
  std::string out;
  for (const auto& [columns, value] : assignments) append(out, fmt::format("{} = {}", columns, value));
  return out;
}

/// "(a, b) WHERE c", as SQLite knows the index that ON CONFLICT means.
std::string conflict_target(const Node& target, const sql::Table& table) {
  const auto of_index = [&](const sql::Index& index) {
    return fmt::format("({}){}{}", key_columns(table, index.columns), index.where.empty() ? "" : " WHERE ", index.where);
  };
  if (const Node& constraint = target["conname"]) {
    const std::string name = table.name.substr(0, table.name.rfind('.') + 1) + std::string{constraint.text()};
    const auto index = std::ranges::find_if(table.indexes, [&](const sql::Index& one) { return sql::same_name(one.name, name); });
    if (index != table.indexes.end()) return of_index(*index);
    const auto is_key = [&](std::string_view called) { return sql::same_name(descriptor_of(table).primary_key().name, called); };
    if (sql::same_name(table.name + "_pkey", name) || sql::same_name(table.primary_key_index_name, name) || is_key(name) ||
        is_key(constraint.text()))
      return fmt::format("({})", key_columns(table, table.declared_key()));
    stop("42704", fmt::format("constraint \"{}\" for table \"{}\" does not exist", constraint.text(), table.name),
         target.offset());
  }
  const Node& parts = target["indexElems"];
  const auto is_named = [](const Node& part) { return bool{part["name"]}; };
  std::string names;
  for (const Node& part : parts) append(names, is_named(part) ? sql_name(named_column(table, part).name) : "");
  const bool by_names = std::ranges::all_of(parts, is_named), partial = bool{target["whereClause"]};
  // Stored expressions are in SQLite's words and cannot be compared, so only one index may come into question.
  const auto could_be = [&](const sql::Index& index) {
    const auto is_like = [&](const sql::KeyColumn& stored, const Node& part) {
      return is_named(part) ? stored.column == named_column(table, part).id : stored.column == sql::expression_column;
    };
    return index.unique && index.where.empty() != partial && std::ranges::equal(declared_keys(table, index), parts, is_like);
  };
  const auto count = std::ranges::count_if(table.indexes, could_be);
  for (const sql::Index& index : table.indexes) {
    if (!by_names || !has_equal_nulls(index) || (!partial && !index.where.empty())) continue;
    const auto is_named_key = [&](const sql::KeyColumn& key) {
      return std::ranges::any_of(parts, [&](const Node& part) { return named_column(table, part).id == key.column; });
    };
    if (index.columns.size() == parts.size() && std::ranges::all_of(declared_keys(table, index), is_named_key))
      return target.skip(), of_index(index);
  }
  if (!by_names || (partial && count > 0)) {
    if (count != 1) stop("42P10", "there is no single unique index that matches the ON CONFLICT specification", target.offset());
    return target.skip(), of_index(*std::ranges::find_if(table.indexes, could_be));
  }
  return target.skip(), fmt::format("({})", names);
}

}  // namespace

std::string key_of_row(const sql::Table& table, const std::string& alias) {
  return key_columns(table, table.declared_key(), alias + ".");
}

ChangeWriter::ChangeWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      limits_{all.limits},
      aliases_{all.aliases},
      queries_{all.queries},
      sources_{all.sources},
      returning_{all.returning},
      expressions_{all.expressions},
      row_functions_{all.row_functions},
      variables_{all.variables},
      dialect_{all.dialect},
      with_{all.with} {}

Select ChangeWriter::change(const Node& node, Scope* outer) {
  const Descent descent{limits_};
  const bool inserts = node.is("InsertStmt"), updates = node.is("UpdateStmt");
  if (!inserts && !updates && !node.is("DeleteStmt"))
    stop("0A000", "this statement is neither a query nor INSERT, UPDATE or DELETE");
  const size_t visible = with_.visible();
  Scope scope{.outer = outer};
  std::vector<Value> conditions;
  const sql::Table& table = changed_table(node, scope, conditions);
  const std::string name = sql_name(table.name), key = key_of_row(table, name);
  const std::string parts = with_.with(node["withClause"], outer);
  with_.note_change(name);
  if (!inserts) with_.note_read(name);
  std::string others = inserts ? "" : sources_.from(node[updates ? "fromClause" : "usingClause"], scope);
  if (node["whereClause"]) conditions.push_back(expressions_.condition(node["whereClause"], scope));
  const std::string where = conditions.empty() ? "" : " WHERE " + connected(conditions, Level::ands).sql;
  const std::string extent = dialect_.sqlite_limit(node, scope);
  const size_t tables_before = sources_.tables_read().size(), commons_read = with_.count_uses();
  Assignments changes = updates ? assignments(node["targetList"], table, scope) : Assignments{};
  // Only with FROM does SQLite compute all new values before it changes a row.
  const auto is_changed = [&](const sql::Table* one) { return one == nullptr || one == &table; };
  const bool rereads =
      std::ranges::any_of(sources_.tables_read().subspan(tables_before), is_changed) || with_.count_uses() > commons_read;
  if (rereads && others.empty()) others = "(SELECT 1)";
  Select out{.shape = Select::Shape::compound, .with = parts, .body = inserts ? insert(node, table, scope) : ""};
  if (scope.aggregates > 0 || scope.window_calls > 0) stop("42803", "aggregate and window functions are not allowed here");
  const std::string kept = returning_.returning(node, table, changes, scope, out);
  if (!kept.empty() && others.empty()) others = "(SELECT 1)";
  const auto keeping = [&](const std::string& value) {
    return kept.empty() ? value : fmt::format("pg_keep({}, pg_record({}), {})", value, key_after(table, changes), kept);
  };
  if (updates) {
    if (!kept.empty() && std::ranges::any_of(changes, [](const auto& one) { return one.first.starts_with('('); }))
      unsupported("RETURNING of another table's column or of changed rows, where a subquery sets several columns,",
                  node["returningList"].at(0).offset());
    changes.front().second = keeping(changes.front().second);
    out.body = fmt::format("UPDATE{} {} SET {}{}{}{}", conflict_policy(node["relation"]), name, set_list(changes),
                           others.empty() ? "" : " FROM ", others, where);
  } else if (!inserts && others.empty()) {
    out.body = fmt::format("DELETE FROM {}{}", name, where);
  } else if (!inserts && has_single_key(table)) {
    out.body = fmt::format("DELETE FROM {0} WHERE {1} IN (SELECT {2} FROM {0}, {3}{4})", name, key, keeping(key), others, where);
  } else if (!inserts) {
    out.body = fmt::format("DELETE FROM {} WHERE (SELECT {} FROM {}{})", name, keeping("1"), others, where);
  }
  std::vector<std::string> names;
  for (const Target& target : out.targets) names.push_back(target.name);
  if (!names.empty()) out.body += " RETURNING " + target_list(out.targets, names);
  out.body += extent;
  with_.hide_from(visible);
  return out;
}

/// RETURNING knows it only by its own name, so that is its alias. `conditions`: of the views through which it is changed.
const sql::Table& ChangeWriter::changed_table(const Node& change, Scope& scope, std::vector<Value>& conditions) {
  const Node& relation = change["relation"];
  const bool has_space = conflict_policy(relation).empty() || relation["catalogname"];
  const std::string_view name = relation["relname"].text();
  if (!relation["schemaname"] && variables_.transition_table(name))
    stop("0A000", fmt::format("relation \"{}\" cannot be the target of a modifying statement", name), relation.offset());
  const std::string own = context_.stored_name(has_space ? relation["schemaname"].text() : "", name);
  const sql::View* const view = context_.columns_of_view ? context_.schema.find_view(own) : nullptr;
  const sql::Table* table = context_.schema.find_table(own);
  std::optional<UpdatableView> through;
  if (table == nullptr && view != nullptr) {
    // In a trigger's body SQLite decides each time.
    if (!context_.is_stored()) through = updatable_view(*view, change, context_);
    table = through ? through->table : &dialect_.changed_view(*view);
  }
  if (table == nullptr) stop("42P01", fmt::format("relation \"{}\" does not exist", own), relation.offset());
  (void)aliases_.add(table->name), (void)aliases_.add("excluded");
  Source source = through ? std::move(through->rows) : source_of(*table, sql_name(table->name));
  if (through) conditions = std::move(through->conditions);
  if (own != name) source.name = name;
  if (table->text) source.table = 0;
  sources_.add_source(std::move(source), relation["alias"], scope);
  return *table;
}

std::string ChangeWriter::insert(const Node& node, const sql::Table& table, Scope& scope) {
  (void)node["override"];
  const Node& given = node["selectStmt"];
  std::vector<const sql::Column*> columns;
  for (const Node& target : node["cols"]) columns.push_back(&named_column(table, target, scope));
  if (std::set(columns.begin(), columns.end()).size() < columns.size()) {
    if (std::ranges::any_of(node["cols"], [](const Node& one) { return bool{one["indirection"]}; }))
      unsupported("INSERT into several parts of a column", node["cols"].at(0).offset(), "give the whole value");
    stop("42701", "a column is specified more than once", node["cols"].at(0).offset());
  }
  const bool is_list =
      given["valuesLists"] && !given["withClause"] && !given["sortClause"] && !given["limitCount"] && !given["limitOffset"];
  Select select = given && !is_list ? queries_.query(given, scope.outer) : Select{};
  const size_t count = is_list ? given["valuesLists"].at(0).size() : select.targets.size();
  // Without names, the values of SQLite's own dumps leave generated columns out.
  const bool has_default =
      std::ranges::any_of(given["valuesLists"].at(0), [](const Node& one) { return one.is("SetToDefault"); });
  for (const Column& shown : scope.sources.front().columns) {
    if (node["cols"] || columns.size() == count) break;
    const sql::Column& column = column_behind(shown, table);
    if (column.generated == sql::Generated::no || has_default) columns.push_back(&column);
  }
  if (count > columns.size()) stop("42601", "INSERT has more expressions than target columns", node["relation"].offset());
  if (count < columns.size()) stop("42601", "INSERT has more target columns than expressions", node["relation"].offset());
  std::string rows;
  if (is_list) {
    (void)given["op"], (void)given["limitOption"];
    rows = inserted_values(node, table, columns, scope.outer);
  } else if (given) {
    if (count == 0) unsupported("INSERT of a query without columns", node["relation"].offset());
    sources_.edit(select, [&](Value value, size_t place) {
      if (is_overridden(node, *columns[place])) return Value{.sql = default_of(table, *columns[place], node, true)};
      return assigned_value(conversions_, context_, std::move(value), table, *columns[place]);
    });
    // SQLite would take ON CONFLICT for the ON of a join.
    if (node["onConflictClause"] && select.limit.empty() && select.shape != Select::Shape::values) select.limit = " LIMIT -1";
    rows = select.text(false);
  }
  std::string names;
  for (const sql::Column* const column : columns) append(names, sql_name(column->name));
  // In a trigger both tables may get more columns.
  const bool grows = context_.is_stored() && !node["cols"] && count == table.columns.size() && rows.contains(".*");
  if (!grows) rows = fmt::format("({}) {}", names, rows);
  return fmt::format("INSERT{} INTO {} {}{}", conflict_policy(node["relation"]), sql_name(table.name),
                     names.empty() ? "DEFAULT VALUES" : rows, on_conflict(node, table, scope));
}

/// Columns that get their DEFAULT in every row are taken out.
std::string ChangeWriter::inserted_values(const Node& insert, const sql::Table& table, std::vector<const sql::Column*>& columns,
                                          Scope* outer) {
  const Node &lists = insert["selectStmt"]["valuesLists"], &targets = insert["cols"];
  std::vector<std::pair<size_t, Kind>> kept;
  for (const Node& list : lists)
    if (list.size() != columns.size()) stop("42601", "VALUES lists must all be the same length", list.at(0).offset());
  for (size_t i = 0; i < columns.size(); ++i) {
    const bool needs_one = kept.empty() && i + 1 == columns.size() && lists.size() > 1;
    if (needs_one || !std::ranges::all_of(lists, [&](const Node& list) { return list.at(i).is("SetToDefault"); }))
      kept.emplace_back(i, stored_kind(table, *columns[i]));
  }
  Scope scope{.outer = outer, .takes_rows = lists.size() == 1};
  std::string out;
  for (const Node& list : lists) {
    out += out.empty() ? "VALUES (" : ", (";
    for (const auto& [place, kind] : kept) {
      const Node& value = list.at(place);
      if (place != kept.front().first) out += ", ";
      if (value.is("SetToDefault")) {
        out += default_of(table, *columns[place], value, true);
        continue;
      }
      Value given = expressions_.expression(value, scope);
      if (const Node& subscripts = targets.at(place)["indirection"])
        given = with_element(subscripts, {.sql = "NULL", .kind = kind}, std::move(given), scope);
      const std::string stored = assigned_value(conversions_, context_, std::move(given), table, *columns[place]).sql;
      out += is_overridden(insert, *columns[place]) ? default_of(table, *columns[place], value, true) : stored;
    }
    out += ')';
  }
  for (size_t i = 0; i < kept.size(); ++i) columns[i] = columns[kept[i].first];
  columns.resize(kept.size());
  if (scope.row_calls == 0) return out;
  const std::string_view row = std::string_view{out}.substr(std::string_view{"VALUES ("}.size());
  return fmt::format("SELECT {}{} LIMIT -1", row.substr(0, row.size() - 1), row_functions_.join_row_functions(scope, false));
}

std::string ChangeWriter::on_conflict(const Node& insert, const sql::Table& table, Scope& scope) {
  const Node& clause = insert["onConflictClause"];
  if (!clause) return {};
  if (scope.sources.front().is_view && (clause["infer"] || clause["targetList"]))
    unsupported("this ON CONFLICT of a view", clause.offset(), "insert into its table");
  const std::string head = fmt::format(" ON CONFLICT {} DO ", clause["infer"] ? conflict_target(clause["infer"], table) : "");
  if (clause["action"].text() == "ONCONFLICT_NOTHING") return head + "NOTHING";
  scope.sources.push_back(source_of(table, "excluded"));
  // PostgreSQL finds a name without a table ambiguous; to SQLite it is the stored row's.
  scope.sources.back().name = "excluded", scope.sources.back().joined = true;
  for (Column& column : scope.sources.back().columns) column.kind.is_copy = true;
  const Assignments changes = assignments(clause["targetList"], table, scope);
  std::string where = clause["whereClause"] ? expressions_.condition(clause["whereClause"], scope).sql : "";
  if (names_xmax(insert["returningList"]))  // see Returning::was_updated()
    where = fmt::format("iif({}, pg_keep(1, pg_record({}), -1, 1), 0)", where.empty() ? "1" : where, key_after(table, changes));
  scope.sources.pop_back();
  return fmt::format("{}UPDATE SET {}{}{}", head, set_list(changes), where.empty() ? "" : " WHERE ", where);
}

Assignments ChangeWriter::assignments(const Node& list, const sql::Table& table, Scope& scope) {
  Assignments out;
  for (size_t i = 0; i < list.size(); ++i) {
    const sql::Column& column = named_column(table, list.at(i), scope);
    const Node &given = list.at(i)["val"], &source = given["source"];  // (a, b) = source
    const auto count = static_cast<size_t>(given["ncolumns"].number()), place = static_cast<size_t>(given["colno"].number()) - 1;
    if (sql::identity_of(column) == sql::Identity::always && !(source ? source["args"].at(place) : given).is("SetToDefault"))
      stop("428C9", fmt::format("column \"{}\" can only be updated to DEFAULT", column.name));
    if (source.is("SubLink")) {
      if (place == 0) {
        Select select = sources_.wrapped(queries_.query(source["subselect"], &scope));
        if (select.targets.size() != count) stop("42601", "number of columns does not match number of values", source.offset());
        std::string names;
        sources_.edit(select, [&](Value value, size_t at) {
          const sql::Column& one = named_column(table, list.at(i + at), scope);
          append(names, sql_name(one.name));
          return called("pg_sole", assigned_value(conversions_, context_, std::move(value), table, one), oid::unknown);
        });
        out.emplace_back(fmt::format("({})", names), fmt::format("({})", select.text()));
      }
      source.skip();
      continue;
    }
    const bool is_row = source && (count > 1 || source.is("RowExpr"));  // SQLite takes (a) = (1)
    const bool has_star = is_row && source["args"].size() != count;
    std::vector<Value> row = has_star ? expressions_.expression(source, scope).parts : std::vector<Value>{};
    if (has_star && row.size() != count) stop("42601", "number of columns does not match number of values", source.offset());
    const Node& node = is_row ? source["args"].at(place) : source ? source : given;
    const std::string name = sql_name(column.name);
    const auto earlier = std::ranges::find(out, name, &Assignments::value_type::first);
    const Node& subscripts = list.at(i)["indirection"];
    if (node.is("SetToDefault") && !has_star) {
      if (earlier != out.end()) out.erase(earlier);  // the last one counts, as in SQLite
      // A view has no DEFAULT, and only an INSERT falls back on its table's.
      out.emplace_back(name, scope.sources.front().is_view ? "NULL" : default_of(table, column, node, false));
    } else {
      const Kind kind = stored_kind(table, column);
      Value value = has_star ? std::move(row[place]) : expressions_.expression(node, scope);
      const auto before = [&] {
        return earlier != out.end() ? earlier->second : fmt::format("{}.{}", sql_name(table.name), name);
      };
      if (subscripts) value = with_element(subscripts, {.sql = before(), .kind = kind}, std::move(value), scope);
      if (earlier != out.end()) out.erase(earlier);
      out.emplace_back(name, assigned_value(conversions_, context_, std::move(value), table, column).sql);
    }
    source.skip();  // each column has a copy of the whole row
  }
  return out;
}

Value ChangeWriter::with_element(const Node& subscripts, Value whole, Value element, Scope& scope) {
  const Node& subscript = subscripts.at(0);
  if (whole.type() == oid::jsonb &&
      std::ranges::all_of(subscripts, [](const Node& one) { return one["uidx"] && !one["is_slice"]; })) {
    std::vector<Value> keys;
    for (const Node& one : subscripts) keys.push_back(conversions_.resolved(expressions_.expression(one["uidx"], scope)));
    return {.sql = fmt::format("pg_json_assign(coalesce({}, '{}'), pg_array({}), coalesce({}, 'null'))", whole.sql,
                               is_integer(keys.front().type()) ? "[]" : "{}", listed(keys),
                               conversions_.convert(std::move(element), oid::jsonb).sql),
            .kind = whole.kind};
  }
  if (whole.type() == oid::hstore && subscripts.size() == 1 && !subscript["is_slice"])
    return {.sql = fmt::format("pg_hstore_set({}, {}, {})", whole.sql,
                               expressions_.expression_as(oid::text, subscript["uidx"], scope).sql,
                               conversions_.convert(std::move(element), oid::text).sql),
            .kind = whole.kind};
  if (subscripts.size() != 1 || !subscript["uidx"] || !is_array(whole.type()))
    unsupported("assignment to this part of a value", element.offset, "assign the whole value");
  const std::string last = expressions_.bound(subscript["uidx"], scope, "1"),
                    first = subscript["is_slice"] ? expressions_.bound(subscript["lidx"], scope, "1") : last;
  const std::string elements =
      subscript["is_slice"]
          ? conversions_.convert(std::move(element), whole.type()).sql
          : fmt::format("pg_array({})", as_element(conversions_.convert(std::move(element), element_kind(whole.kind).type)).sql);
  return called("pg_array_set", whole, whole.type(), fmt::format(", {}, {}, {}", first, last, elements));
}

}  // namespace ddb::pg::queries
