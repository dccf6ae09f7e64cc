#include "pg/query/sources.hpp"

#include "pg/query/comparisons.hpp"
#include "pg/query/marks.hpp"
#include "pg/query/resolutions.hpp"
#include "pg/query/table_functions.hpp"
#include "pg/query/writers.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/system_relations.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::pg::queries {

namespace {

Column column_in(const std::string& alias, const std::string& name, const Kind& kind) {
  return {name, fmt::format("{}{}{}", alias, alias.empty() ? "" : ".", sql_name(name)), kind};
}

/// All that can be named without a table, of one side of a join.
Source visible_columns(std::span<const Source> sources) {
  Source out;
  for (const Source& source : sources) {
    if (source.joined) continue;
    out.columns.insert(out.columns.end(), source.columns.begin(), source.columns.end());
    out.star = source.star;  // a side has one such source
  }
  return out;
}

bool is_locked(const Node& relation, const Scope& scope) {
  const std::string_view label = relation["alias"] ? relation["alias"]["aliasname"].text() : relation["relname"].text();
  const auto is_it = [&](const Node& named) { return named["relname"].text() == label; };
  return scope.locks != nullptr && std::ranges::any_of(*scope.locks, [&](const Node& clause) {
           return !clause["lockedRels"] || std::ranges::any_of(clause["lockedRels"], is_it);
         });
}

/// For a join with a side whose columns are not known yet. Names that may be merged are left for SQLite to resolve. Returns " USING (...)".
std::string leave_merging_to_sqlite(const Node& join, Source& left, Source& right) {
  std::string names;
  for (const Node& name : join["usingClause"]) append(names, sql_name(name.text()));
  const auto may_be_merged = [&](const Column& column) {
    return join["isNatural"] || std::ranges::count(join["usingClause"], column.name, &Node::text) > 0;
  };
  for (Source* const side : {&left, &right}) std::erase_if(side->columns, may_be_merged);
  return names.empty() ? "" : " USING (" + names + ")";
}

/// Gives `source` the columns of a transition table, and returns its query. OFFSET makes SQLite copy the rows, which it can then
/// index for a join.
std::string read_transition_table(const Value& rows, const std::string& alias, Source& source) {
  std::vector<std::string> names;
  for (const auto& [name, kind] : *rows.kind.fields) {
    names.push_back(name);
    source.columns.push_back(column_in(alias, name, kind));
  }
  source.type = rows.kind.type;
  return fmt::format("(SELECT * FROM {}({}) LIMIT -1 OFFSET 0)", lent_function(names), rows.sql);
}

/// Whether `t` or `t.*` is used as one value. Nothing is marked as read.
bool names_whole_row(const Node& node, std::string_view name) {
  return std::ranges::any_of(node, [&](const Node& part) {
    if (!part.is("ColumnRef")) return names_whole_row(part, name);
    const Node& fields = *std::ranges::find(part, "fields", &Node::member);
    if (fields.size() > 1 && (!fields.back().is("A_Star") || part.member() == "val")) return false;
    return sql::same_name(fields.at(std::max<size_t>(fields.size(), 2) - 2).text(), name);
  });
}

bool equates_column_of(const Node& condition, std::string_view name) {
  if (condition["boolop"].text() == "AND_EXPR")
    return std::ranges::any_of(condition["args"], [&](const Node& part) { return equates_column_of(part, name); });
  const auto is_its = [&](const Node& names) {
    return names.size() == 2 && names.at(0).text() == name && !names.back().is("A_Star");
  };
  return condition["kind"].text() == "AEXPR_OP" && condition["name"].back().text() == "=" &&
         (is_its(condition["lexpr"]["fields"]) || is_its(condition["rexpr"]["fields"]));
}

/// Of its right side. Such a join needs no Source::found, whose subquery would keep SQLite from using an index.
bool rejects_row_of_nulls(const Node& join) {
  const Node& side = join["rarg"];
  if (join["jointype"].text() != "JOIN_LEFT" || side.is("JoinExpr")) return false;
  return join["usingClause"] ||
         equates_column_of(join["quals"], side["alias"] ? side["alias"]["aliasname"].text() : side["relname"].text());
}

/// For a source whose columns can all be NULL: whether the query has to tell such a row from none (Source::found).
bool needs_found(const Scope& scope, std::string_view name) {
  return scope.in_optional_side && scope.select != nullptr && names_whole_row(*scope.select, name);
}

void make_optional(std::span<Source> sources) {
  for (Source& source : sources) {
    source.optional = true;
    for (Column& column : source.columns) column.kind.nullable = true;
  }
}

}  // namespace

Source source_of(const sql::Table& table, const std::string& alias) {
  Source out{
      .name = table.name, .columns = {}, .star = alias.empty() ? "*" : alias + ".*", .type = type_of_composite(table.name)};
  out.alias = alias, out.table = table.id;
  out.columns.reserve(table.columns.size());
  for (const sql::Column& column : table.columns) {
    const bool key = std::ranges::count(table.primary_key, column.id, &sql::KeyColumn::column) > 0;
    const bool filled = column.not_null || (key && (table.rowid_alias == column.id || !table.has_rowid()));
    Kind kind = kind_of(declaration_of(table, column), !filled);
    if (kind.type == oid::unknown) kind.type = dynamic;
    kind.table = table.id;
    kind.place = static_cast<int16_t>(out.columns.size() + 1);
    out.columns.push_back(column_in(alias, column.name, kind));
  }
  return out;
}

SourceWriter::SourceWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      limits_{all.limits},
      aliases_{all.aliases},
      queries_{all.queries},
      returning_{all.returning},
      locks_{all.locks},
      expressions_{all.expressions},
      operators_{all.operators},
      row_functions_{all.row_functions},
      variables_{all.variables},
      call_plan_{all.call_plan},
      volatility_{all.volatility},
      dialect_{all.dialect},
      with_{all.with} {}

std::string SourceWriter::from(const Node& list, Scope& scope) {
  std::string out;
  scope.has_join = scope.sources.size() + list.size() > 1 || list.at(0).is("JoinExpr");
  for (const Node& node : list) {
    const From one = source(node, scope);
    // To SQLite a comma is a join like the others.
    append(out, one.keeps_right && !out.empty() ? fmt::format("({})", one.sql) : one.sql);
  }
  return out;
}

From SourceWriter::source(const Node& node, Scope& scope) {
  const Descent descent{limits_};
  if (node.is("RangeVar")) return relation(node, scope);
  if (node.is("RangeSubselect")) return derived(node, scope);
  if (node.is("RangeFunction")) return row_functions_.function_source(node, scope);
  if (node.is("JoinExpr")) return join(node, scope);
  if (node["method"].back().text() == sqlite_mark)
    return node["args"].skip(), From{relation(node["relation"], scope).sql + " NOT INDEXED"};
  unsupported(node.is("RangeTableSample") ? "TABLESAMPLE" : "XMLTABLE", node.offset());
}

void SourceWriter::add_source(Source source, const Node& alias, Scope& scope) {
  if (alias) source.name = alias["aliasname"].text();
  const Node& names = alias["colnames"];
  if (names.size() > source.columns.size())
    stop("42P10", fmt::format("table \"{}\" has {} columns available but {} columns specified", source.name,
                              source.columns.size(), names.size()));
  for (size_t i = 0; i < names.size(); ++i) {
    if (source.type != oid::record) source.fields.push_back(source.columns[i].name);
    source.columns[i].name = names.at(i).text();
  }
  if (names) source.star.clear();
  if (!source.name.empty() && std::ranges::count(scope.sources, source.name, &Source::name) > 0)
    stop("42712", fmt::format("table name \"{}\" specified more than once", source.name));
  if (context_.resolutions != nullptr) ++context_.resolutions->sources;
  scope.sources.push_back(std::move(source));
}

From SourceWriter::relation(const Node& node, Scope& scope) {
  const std::string_view space = node["schemaname"].text();
  const std::string name{node["relname"].text()}, alias = aliases_.add(node["alias"] ? node["alias"]["aliasname"].text() : name);
  const Common* const common = space.empty() ? with_.use_part(name) : nullptr;
  const std::string own = context_.stored_name(space, name);
  const sql::Table* const table = context_.schema.find_table(own);
  const sql::View* const view = context_.columns_of_view ? context_.schema.find_view(own) : nullptr;
  const SystemRelation* const catalog = space.empty() || space == "pg_catalog" ? find_system_relation(name)
                                        : space == "information_schema" ? find_system_relation("information_schema." + name)
                                                                        : nullptr;
  Source source{.name = name, .columns = {}, .star = alias + ".*"};
  std::string stored = sql_name(own);
  const bool is_stored = table != nullptr ? table->id < temporary_ids : view != nullptr;
  if (is_stored && common == nullptr) locks_.note_relation(node, own);
  if (common != nullptr) {
    stored = common->sql_name;
    if (context_.awaits_tables && common->columns.empty()) source.alias = alias;
    for (const Column& column : common->columns)
      source.columns.push_back({column.name, fmt::format("{}.{}", alias, column.sql), column.kind});
    if (std::ranges::any_of(common->columns, [](const Column& column) { return sql_name(column.name) != column.sql; }))
      source.star.clear();
    tables_read_.insert(tables_read_.end(), common->tables.begin(), common->tables.end());
    returning_.note_tables_of_part(common->tables, node.offset());
  } else if (const auto rows = space.empty() ? variables_.transition_table(name) : std::nullopt) {
    stored = read_transition_table(*rows, alias, source);
  } else if (table != nullptr && !table->text && !sql::Sequence::of(*table)) {
    source = source_of(*table, alias);
    if (own != name) source.name = name;
    tables_read_.push_back(table);
    if (is_locked(node, scope) && sql::RowSecurity::of(context_.schema, table->name).enabled) stored += sql::locked_mark;
    stored = returning_.as_before_change(table, nullptr, std::move(stored), node.offset());
    if (!is_locked(node, scope)) stored = call_plan_.unchanging(*table, std::move(stored));
  } else if (view != nullptr) {
    for (const auto& [column, kind] : context_.columns_of_view(*view)) {
      Value value = column_in(alias, column, kind).value();
      if (kind.type == oid::unknown) value.kind.type = dynamic;
      // Releases differ in which of a view's numerics they keep as text.
      if (kind.type == oid::numeric && kind.table == 0) value.kind.exact = false, value = as_exact(std::move(value));
      source.columns.push_back({column, value.sql, value.kind});
    }
    if (std::ranges::any_of(source.columns, [](const Column& column) { return column.sql.ends_with(')'); })) source.star.clear();
    if (source.columns.empty()) source.alias = alias;  // its own tables may not exist yet
    tables_read_.push_back(nullptr);
    stored = volatility_.with_settled_columns(*view, returning_.as_before_change(nullptr, view, std::move(stored), node.offset()),
                                              scope.has_join);
  } else if (catalog != nullptr && table == nullptr) {
    stored = sql_name(catalog->sql_name), source.alias = alias, source.table = system_table;
    for (const auto& [column, type] : catalog->columns)
      source.columns.push_back(column_in(alias, std::string{column}, {.type = type}));
  } else if (sql::find_sequence(context_.schema, sql::quote_name(own))) {
    stored = fmt::format(
        "(SELECT coalesce(sequence_last_value({0}), seqstart) AS last_value, 0 AS log_cnt, sequence_last_value({0}) IS NOT NULL "
        "AS is_called FROM pg_sequence WHERE seqrelid = pg_regclass({0}))",
        sql::quote_text(sql::quote_name(own)));
    for (const auto& [column, type] : {std::pair{"last_value", oid::int8}, {"log_cnt", oid::int8}, {"is_called", oid::boolean}})
      source.columns.push_back(column_in(alias, column, {.type = type}));
  } else {
    if (table == nullptr)
      stored = space.empty() || space == "public" || space == "pg_catalog"
                   ? sql_name(name)
                   : fmt::format("{}.{}", sql_name(space), sql_name(name));
    source = dialect_.sqlite_source(stored, alias), source.name = name;
    tables_read_.push_back(nullptr);
  }
  if (source.columns.empty() && view != nullptr && !context_.awaits_tables)
    stop("42P17", fmt::format("the columns of view \"{}\" cannot be determined", name), node.offset());
  if (source.columns.empty() && !context_.awaits_tables)
    stop("42P01", fmt::format("relation \"{}{}{}\" does not exist", space, space.empty() ? "" : ".", name), node.offset());
  if (has_no_columns(source.columns)) source.columns.clear();
  if (context_.resolutions != nullptr && common == nullptr && (table != nullptr || view != nullptr))
    context_.resolutions->add_relation(&node, table != nullptr ? table->name : view->name, source);
  with_.note_read(common != nullptr ? common->sql_name : sql_name(table != nullptr ? table->name : own));
  if (std::ranges::all_of(source.columns, [](const Column& one) { return one.kind.nullable; }) && !source.columns.empty() &&
      needs_found(scope, node["alias"] ? node["alias"]["aliasname"].text() : name)) {
    stored = fmt::format("(SELECT *, 1 AS pg_found FROM {})", stored);
    source.found = alias + ".pg_found", source.star.clear();
  }
  add_source(std::move(source), node["alias"], scope);
  return {stored == alias ? stored : fmt::format("{} AS {}", stored, alias)};
}

From SourceWriter::derived(const Node& node, Scope& scope) {
  const size_t references = scope.references;
  Select inner = queries_.query(node["subquery"], node["lateral"] ? &scope : scope.outer);
  if (inner.is_open()) {
    if (node["lateral"]) unsupported("LATERAL with * of a table that does not exist", node.offset());
    const std::string alias = aliases_.add(node["alias"]["aliasname"].text());
    Source source{.name = "", .columns = {}, .star = alias + ".*", .alias = alias};
    for (size_t i = 0; const std::string& name : inner.names())
      if (const Target& target = inner.targets[i++]; !target.is_open && name == target.name)
        source.columns.push_back(column_in(alias, name, target.value.kind));
    add_source(std::move(source), node["alias"], scope);
    return {fmt::format("({}) AS {}", inner.text(), alias)};
  }
  inner = volatility_.with_settled_results(std::move(inner), scope.has_join);
  const bool has_found = inner.targets.empty()
                             ? inner.shape == Select::Shape::plain
                             : std::ranges::all_of(inner.targets, [](const Target& one) { return one.value.kind.nullable; }) &&
                                   needs_found(scope, node["alias"]["aliasname"].text());
  const bool has_star =
      std::ranges::equal(inner.names(), inner.targets, {}, {}, &Target::name) && !inner.targets.empty() && !has_found;
  if (has_found && inner.shape != Select::Shape::plain) inner = wrapped(std::move(inner));
  if (has_found) inner.targets.push_back({"pg_found", number_constant("1", oid::int4)});
  const Select rows = wrapped(std::move(inner), node["alias"]["aliasname"].text());
  Source source{.name = "", .columns = {}, .star = has_star ? rows.alias + ".*" : ""};
  for (const Target& target : rows.targets) source.columns.push_back({target.name, target.value.sql, target.value.kind});
  std::string sql = rows.body.substr(std::string_view{" FROM "}.size());
  if (scope.references > references) {
    std::vector<std::string> names;
    std::string list;
    for (const Column& column : source.columns)
      names.push_back(sql::unquote(column.sql.substr(rows.alias.size() + 1))), append(list, column.sql);
    if (names.empty()) names.emplace_back("none"), list = "NULL";
    sql = fmt::format("{}((SELECT pg_rows({}){})) AS {}", lateral_function(names), list, rows.body, rows.alias);
    for (Column& column : source.columns) column.kind.is_copy = true;
  }
  if (has_found) source.found = source.columns.back().sql, source.columns.pop_back();
  add_source(std::move(source), node["alias"], scope);
  return {std::move(sql)};
}

From SourceWriter::join(const Node& node, Scope& scope) {
  const std::string_view type = node["jointype"].text();
  const bool keeps_left = type == "JOIN_LEFT" || type == "JOIN_FULL", keeps_right = type == "JOIN_RIGHT" || type == "JOIN_FULL";
  const size_t begin = scope.sources.size();
  const bool before_right_join = std::exchange(scope.before_right_join, scope.before_right_join || keeps_right);
  const bool in_optional_side = std::exchange(scope.in_optional_side, scope.in_optional_side || keeps_right);
  const From first = source(node["larg"], scope);
  scope.before_right_join = before_right_join;
  const size_t middle = scope.sources.size();
  scope.in_optional_side = !rejects_row_of_nulls(node) && (in_optional_side || keeps_left);
  From second = source(node["rarg"], scope);
  scope.in_optional_side = in_optional_side;
  // SQLite loses the arguments when it looks for the rows that nothing has matched.
  if (keeps_right && node["rarg"].is("RangeFunction"))
    second.sql = fmt::format("(SELECT * FROM {}){}", second.sql, second.sql.substr(second.sql.rfind(" AS ")));
  const std::span<Source> both = std::span{scope.sources}.subspan(begin), left_side = both.first(middle - begin),
                          right_side = both.subspan(middle - begin);
  if (keeps_left) make_optional(right_side);
  if (keeps_right) make_optional(left_side);
  std::string on;
  if (const Node& quals = node["quals"]) {
    const size_t visible = std::exchange(scope.first_visible, begin);
    on = before_right_join && type == "JOIN_INNER" ? condition_of_each_row(quals, scope).sql
                                                   : expressions_.condition(quals, scope).sql;
    scope.first_visible = visible;
  }
  Source left = visible_columns(left_side), right = visible_columns(right_side), joined;
  const bool merges = node["isNatural"] || node["usingClause"];
  const bool by_sqlite = merges && context_.awaits_tables && std::ranges::count(both, 0, &Source::table) > 0;
  const std::string using_clause = by_sqlite ? leave_merging_to_sqlite(node, left, right) : "";
  if (by_sqlite) joined.star = "*";
  else if (merges) on = merge_columns(node, left, right, joined);
  else if (!left.star.empty() && !right.star.empty()) joined.star = fmt::format("{}, {}", left.star, right.star);
  const Source shared{.name = "", .columns = joined.columns, .joined = true};
  for (const Source* const side : {&left, &right})
    joined.columns.insert(joined.columns.end(), side->columns.begin(), side->columns.end());
  for (Source& one : both) one.joined = true;
  if (node["alias"]) scope.sources.resize(begin);
  if (const Node& alias = node["join_using_alias"]) add_source(shared, alias, scope);
  add_source(std::move(joined), node["alias"], scope);
  const std::string_view words = type == "JOIN_INNER" ? (on.empty() && !by_sqlite ? "CROSS " : "")
                                 : !keeps_right       ? "LEFT "
                                 : keeps_left         ? "FULL "
                                                      : "RIGHT ";
  return {.sql = fmt::format("{} {}{}JOIN {}{}{}{}", first.sql, by_sqlite && node["isNatural"] ? "NATURAL " : "", words,
                             second.is_join ? fmt::format("({})", second.sql) : second.sql, on.empty() ? "" : " ON ", on,
                             using_clause),
          .is_join = true,
          .keeps_right = keeps_right || first.keeps_right};
}

/// SQLite 3.40 tests a constant part of an ON before all else, and returns nothing if it is false, even where a RIGHT JOIN follows.
Value SourceWriter::condition_of_each_row(const Node& node, Scope& scope) {
  const Descent descent{limits_};
  if (node["boolop"].text() == "AND_EXPR") {
    std::vector<Value> parts;
    for (const Node& part : node["args"]) parts.push_back(condition_of_each_row(part, scope));
    return connected(parts, Level::ands);
  }
  const size_t references = scope.references;
  const Value value = expressions_.condition(node, scope);
  return scope.references > references ? value : truth(fmt::format("iif(random() IS NULL, NULL, {})", value.sql), Level::atom);
}

/// Moves the columns of USING from both sides to `joined`, and returns the condition.
std::string SourceWriter::merge_columns(const Node& join, Source& left, Source& right, Source& joined) {
  std::vector<std::string> names;
  for (const Node& name : join["usingClause"]) names.emplace_back(name.text());
  for (const Column& column : left.columns)
    if (join["isNatural"] && std::ranges::count(right.columns, column.name, &Column::name) > 0) names.push_back(column.name);
  const auto take = [](Source& side, const std::string& name) {
    const Column* const column = find_column({&side, 1}, name, std::string_view::npos);
    if (column == nullptr)
      stop("42703", fmt::format("column \"{}\" specified in USING clause does not exist in both tables", name));
    const Value value = column->value();
    side.columns.erase(side.columns.begin() + (column - side.columns.data()));
    return value;
  };
  const std::string_view type = join["jointype"].text();
  std::vector<Value> equalities;
  for (const std::string& name : names) {
    std::array both{take(left, name), take(right, name)};
    if (context_.resolutions != nullptr) context_.resolutions->merged.insert({both[0].sql, both[1].sql});
    equalities.push_back(operators_.apply("=", both[0], both[1], std::string_view::npos));
    const Kind common = Comparisons{conversions_}.common(both);
    const auto is_common = [&](const Value& side) { return side.type() == common.type && side.kind.modifier == common.modifier; };
    const Value& kept = both[type == "JOIN_RIGHT" || (type == "JOIN_INNER" && !is_common(both[0]) && is_common(both[1])) ? 1 : 0];
    Value merged = conversions_.convert(kept, common.type);
    if (type == "JOIN_FULL")
      merged.kind = Comparisons{conversions_}.unify(both), merged.sql = fmt::format("coalesce({})", listed(both));
    joined.columns.push_back({name, operand(merged), merged.kind});
  }
  return connected(equalities, Level::ands).sql;
}

Select SourceWriter::wrapped(Select select, std::string_view alias) {
  if (select.shape == Select::Shape::plain) {
    for (Target& target : select.targets) {
      if (target.value.form == Form::parameter && target.value.type() == oid::unknown)
        target.value = conversions_.convert(std::move(target.value), oid::text);
      target.value = conversions_.resolved(std::move(target.value));
      if (order_of(target.value.kind).empty()) target.value = without_collation(std::move(target.value));
    }
  }
  if (select.is_open() && select.targets.size() > 1)
    unsupported("this * in a view of a table that does not exist", std::string_view::npos);
  Select out{.alias = aliases_.add(alias), .single = select.single};
  const std::vector<std::string> names = select.names();
  if (select.is_open()) out.targets.push_back(Target::open(out.alias + ".*"));
  for (size_t i = out.targets.size(); i < names.size(); ++i)
    out.targets.push_back({.name = select.targets[i].name,
                           .value = column_in(out.alias, names[i], select.targets[i].value.kind).value(),
                           .is_own = true});
  out.body = fmt::format(" FROM ({}) AS {}", select.text(), out.alias);
  return out;
}

void SourceWriter::edit(Select& select, const Edit& change) {
  if (select.is_open()) return;
  if (!select.is_editable()) {
    std::vector<Kind> kinds;
    for (size_t i = 0; i < select.targets.size(); ++i) {
      const Value changed = change({.sql = "same", .kind = select.targets[i].value.kind, .form = Form::column}, i);
      if (changed.sql == "same") kinds.push_back(changed.kind);
    }
    if (kinds.size() < select.targets.size()) select = wrapped(std::move(select));
    for (size_t i = 0; !select.is_editable() && i < kinds.size(); ++i) select.targets[i].value.kind = kinds[i];
  }
  for (size_t i = 0; select.is_editable() && i < select.targets.size(); ++i)
    select.targets[i].value = change(std::move(select.targets[i].value), i);
}

}  // namespace ddb::pg::queries
