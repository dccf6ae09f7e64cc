#include "pg/query/plain_select.hpp"

#include "pg/query/comparisons.hpp"
#include "pg/query/marks.hpp"
#include "pg/query/records.hpp"
#include "pg/query/writers.hpp"
#include "pg/type/identifier.hpp"

namespace ddb::pg::queries {

namespace {

constexpr size_t no_target = SIZE_MAX;

/// The result that ORDER BY 2 or ORDER BY name means.
size_t named_target(const Node& key, const std::vector<Target>& targets) {
  if (const Node& number = key["ival"]) {
    if (number.number() < 1 || std::cmp_greater(number.number(), targets.size()))
      stop("42P10", fmt::format("ORDER BY position {} is not in select list", number.text()), key.offset());
    return static_cast<size_t>(number.number()) - 1;
  }
  size_t found = no_target;
  for (size_t i = 0; key["fields"].size() == 1 && i < targets.size(); ++i) {
    if (targets[i].name != key["fields"].at(0).text()) continue;
    if (found != no_target && targets[found].value.sql != targets[i].value.sql)
      stop("42702", fmt::format("ORDER BY \"{}\" is ambiguous", targets[i].name), key.offset());
    if (found == no_target) found = i;
  }
  return found;
}

/// t.a, in PostgreSQL's words; empty: no name means this column alone.
std::string reference_to(const Column& column, const Scope& scope) {
  const auto is_it = [&](const Column& other) { return other.sql == column.sql && other.name == column.name; };
  const auto namesakes = [&](const Source& source) { return std::ranges::count(source.columns, column.name, &Column::name); };
  ptrdiff_t visible = 0;
  for (const Source& source : scope.sources) {
    if (!source.name.empty() && namesakes(source) == 1 && std::ranges::any_of(source.columns, is_it))
      return shown_identifier(source.name) + "." + shown_identifier(column.name);
    visible += source.joined ? 0 : namesakes(source);
  }
  return visible == 1 ? shown_identifier(column.name) : "";
}

auto is_like(const Value& value) {
  return [sql = checked(value).sql](const auto& other) { return checked(other.value).sql == sql; };
}

}  // namespace

SelectWriter::SelectWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      sources_{all.sources},
      groups_{all.groups},
      returning_{all.returning},
      locks_{all.locks},
      expressions_{all.expressions},
      row_functions_{all.row_functions},
      variables_{all.variables},
      volatility_{all.volatility} {}

Select SelectWriter::plain(const Node& node, Scope* outer) {
  Scope scope{.outer = outer, .select = &node, .windows = &node["windowClause"], .locks = &node["lockingClause"]};
  if (context_.strict) scope.grouping.emplace();
  const std::string sources = sources_.from(node["fromClause"], scope);
  scope.results = &node["targetList"];
  std::string where, volatile_mark;
  const bool marks =
      node["lockingClause"] && node["lockingClause"].at(0)["waitPolicy"].text() != "LockWaitBlock" && !scope.has_join;
  if (const Node& filter = node["whereClause"])
    where =
        " WHERE " + operand(marks ? locks_.marked_condition(filter, scope, volatile_mark) : expressions_.condition(filter, scope),
                            node["lockingClause"] ? Level::ands : Level::ors);
  auto locking = locks_.begin_locking(node, scope);
  if (locking) where += " " + locking->mark, locking->volatile_mark = volatile_mark;
  if (scope.aggregates > 0) stop("42803", "aggregate functions are not allowed in WHERE or FROM", node["whereClause"].offset());
  const std::string rows = sources.empty() ? "" : " FROM " + sources;
  scope.needs_groups = std::ranges::any_of(node["groupClause"], [](const Node& item) { return item.is("GroupingSet"); });
  std::vector<SortKey> keys;
  Select select = scope.needs_groups ? Select{} : clauses(node, scope, rows, where, keys);
  const auto read_again = [&] {
    scope.row_functions.clear(), scope.row_calls = 0, scope.once.clear(), scope.groups.reset();
    select = clauses(node, scope, rows, where, keys);
  };
  if (scope.needs_groups) read_again();
  if (scope.grouping && select.aggregates)
    scope.grouping->check(node, scope.sources, context_.schema,
                          [&](const Node& a, const Node& b) { return groups_.is_same(a, b, scope); });
  scope.windows->skip();  // those that nothing uses
  const auto is_varying_result = [&](const SortKey& key) {
    return volatility_.varies(key.value.sql) &&
           (node["distinctClause"] || std::ranges::any_of(select.targets, is_like(key.value)));
  };
  const bool has_ties = node["limitOption"].text() == "LIMIT_OPTION_WITH_TIES";
  const bool is_simple = !node["distinctClause"] && !has_ties && !select.windows && scope.row_calls == 0 && !select.is_open();
  if (!locking && std::ranges::any_of(keys, is_varying_result)) {
    select = with_keys_below(std::move(select), keys);
  } else if (!locking && is_simple && !keys.empty() && (outer == nullptr || node["limitCount"]) &&
             std::ranges::any_of(select.targets,
                                 [&](const Target& one) { return volatility_.has_effects(checked(one.value).sql); })) {
    scope.needs_groups = true, scope.keeps_rows = !select.aggregates;
    read_again();
    return volatility_.sort_before_results(node, select, std::move(keys), scope), select;
  }
  if (const size_t partitions = node["distinctClause"].at(0) ? scope.distinct_keys : 0; partitions > 0)
    select = ranked(std::move(select), keys, partitions, "row_number", "= 1");
  if (has_ties) select = with_peers(node, std::move(select), keys, outer);
  sort(select, std::move(keys), outer);
  if (locking) locks_.finish_locking(*std::move(locking), node, select, rows + where, outer);
  return select;
}

void SelectWriter::sort(Select& select, std::vector<SortKey> keys, const Scope* outer) {
  const auto reads_outer = [&](const SortKey& key) { return outer->is_read_by(checked(key.value).sql); };
  if (outer != nullptr && std::ranges::any_of(keys, reads_outer)) select = with_keys_below(std::move(select), keys);
  select.order = sorting(keys, &select);
}

/// A query of all that this one returns. The keys become columns of its source.
Select SelectWriter::with_keys_below(Select select, std::vector<SortKey>& keys) {
  const size_t shown = select.targets.size();
  for (SortKey& key : keys) {
    const Value value = select.distinct ? ordered(conversions_.resolved(key.value)) : key.value;
    const auto same = volatility_.varies(value.sql) ? std::ranges::find_if(select.targets, is_like(value)) : select.targets.end();
    key.target = static_cast<size_t>(same - select.targets.begin());
    if (same == select.targets.end()) select.targets.push_back({"pg_key", value});
  }
  select = sources_.wrapped(volatility_.with_settled_results(std::move(select), true));
  for (SortKey& key : keys) key.value = select.targets[std::exchange(key.target, no_target)].value;
  select.targets.resize(shown);
  return select;
}

/// All but FROM and WHERE. `keys`: of ORDER BY, beginning with those of DISTINCT ON.
Select SelectWriter::clauses(const Node& node, Scope& scope, const std::string& from, const std::string& where,
                             std::vector<SortKey>& keys) {
  const bool in_subquery = scope.needs_groups;
  const Node& distinct = node["distinctClause"];
  scope.takes_rows = true;
  const std::string group = in_subquery ? (groups_.begin_groups(node, scope), "") : groups_.group_by(node, scope);
  const auto arrays = [&] {
    return scope.row_functions.empty() ? 0 : scope.row_functions.size() + scope.row_functions.front().arrays.size();
  };
  const size_t grouped_arrays = arrays();
  const std::string grouped_functions = in_subquery ? row_functions_.join_row_functions(scope, !from.empty()) : "";
  const size_t calls_before = scope.row_calls;
  Select out{.distinct = distinct && !distinct.at(0), .targets = targets(node["targetList"], scope)};
  const bool shows_aggregate = scope.aggregates > 0;
  keys = sort_keys(node["sortClause"], scope, &out.targets);
  if (distinct.at(0)) distinct_on(distinct, scope, out.targets, keys);
  scope.takes_rows = false;
  const std::string having = node["havingClause"] ? expressions_.condition(node["havingClause"], scope).sql : "";
  out.aggregates = node["groupClause"] || node["havingClause"] || scope.aggregates > 0;
  out.windows = scope.window_calls > 0;
  if (out.windows && scope.row_calls > calls_before)
    unsupported("a window function beside a function that returns rows", node["targetList"].at(0).offset(),
                "call that function in FROM");
  // SQLite aggregates only if GROUP BY or a result says so, and would join the rows of a function before it does.
  if (scope.outer != nullptr && scope.outer->is_read_by(group)) scope.needs_groups = true;
  if (out.aggregates && ((group.empty() && !shows_aggregate) || arrays() > grouped_arrays)) scope.needs_groups = true;
  out.single = scope.row_calls == 0 && (out.aggregates ? !node["groupClause"] : from.empty());
  const std::string sources = (from.empty() && !scope.once.empty() ? " FROM (SELECT 1)" : from) + scope.once;
  if (in_subquery) {
    const std::string expanded = row_functions_.join_row_functions(scope, true);
    out.body = fmt::format(" FROM {}{}{}{}", groups_.groups_source(scope, sources + grouped_functions + where), expanded,
                           having.empty() ? "" : " WHERE ", having);
  } else {
    out.body = fmt::format("{}{}{}{}{}{}", sources, row_functions_.join_row_functions(scope, !sources.empty()), where, group,
                           having.empty() ? "" : " HAVING ", having);
  }
  for (size_t i = 0; out.distinct && i < out.targets.size(); ++i) {
    Value& value = out.targets[i].value;
    value = Comparisons{conversions_}.in_one_form(std::move(value));
    value = ordered(conversions_.resolved(
        value.form == Form::parameter && value.type() == oid::unknown ? conversions_.convert(value, oid::text) : value));
  }
  return out;
}

std::vector<Target> SelectWriter::targets(const Node& list, Scope& scope) {
  std::vector<Target> out;
  out.reserve(list.size());
  const Node* const results = std::exchange(scope.results, nullptr);
  for (const Node& item : list) {
    const Node& node = item["val"];
    if (returning_.is_active() && item["name"].text() == sqlite_mark) continue;  // sqlite_limit() has read it
    const bool has_star = node["fields"].back().is("A_Star");
    if (has_star && (variables_.current() == nullptr || !variables_.variable(node, scope))) {
      star(node, scope, out);
      continue;
    }
    const size_t references = scope.references;
    Value value = expressions_.expression(node, scope);
    const bool is_own = scope.references > references, expands = has_star || node["indirection"].back().is("A_Star");
    const auto fields = expands && is_record(value.type()) ? record_fields(context_.schema, value.kind) : nullptr;
    if (expands && !fields) stop("42809", fmt::format("type {} is not composite", words_of(value.type())), value.offset);
    for (size_t i = 0; expands && i < fields->size(); ++i)
      out.push_back({(*fields)[i].name, record_field(context_.schema, value, i)});
    if (!expands)
      out.push_back({.name = item["name"] ? std::string{item["name"].text()} : result_name(node),
                     .value = std::move(value),
                     .keeps_name = context_.view,
                     .is_own = is_own});
  }
  scope.results = results;
  return out;
}

/// The columns of a view are fixed when it is created, so its SQL has no *.
void SelectWriter::star(const Node& reference, Scope& scope, std::vector<Target>& out) {
  std::optional<std::string> listed = context_.view ? std::optional{std::string{}} : std::nullopt;
  const auto add = [&](Scope& owner, const Source& source) {
    const size_t first = out.size();
    if (context_.awaits_tables && source.table == 0) {  // its columns may not be known yet
      if (source.star.empty()) unsupported("this * in a view of a table that does not exist", reference.offset());
      return out.push_back(Target::open(source.star));
    }
    for (const Column& column : source.columns) {
      if (owner.grouping) owner.grouping->note_column(reference, column.sql);
      out.push_back({.name = column.name,
                     .value = owner.seen(column.value()),
                     .column = column.sql,
                     .keeps_name = context_.view,
                     .is_own = &owner == &scope});
      out.back().value.kind.fields = record_fields(context_.schema, column.kind);
      const std::string words = listed ? reference_to(column, owner) : "";
      words.empty() ? listed.reset() : append(*listed, words);
    }
    listed && !listed->empty() ? void(stars_[reference.offset()] = *listed) : void(stars_.erase(reference.offset()));
    if (first < out.size() && &owner == &scope && !context_.view)
      out[first].star = source.star, out[first].star_size = source.columns.size();
  };
  const Node& names = reference["fields"];
  if (names.size() == 1) {
    if (scope.sources.empty()) stop("42601", "SELECT * with no tables specified is not valid", reference.offset());
    if (context_.awaits_tables && std::ranges::count(scope.sources, "*", &Source::star) > 0)  // USING has merged unknown columns
      return out.push_back(Target::open("*"));
    for (const Source& source : scope.sources)
      if (!source.joined) add(scope, source);
    return;
  }
  const std::string_view table = names.at(names.size() - 2).text();
  const auto [owner, source] = scope.source(table);
  if (source == nullptr) stop("42P01", fmt::format("missing FROM-clause entry for table \"{}\"", table), reference.offset());
  add(*owner, *source);
}

/// Of an expression, in ascending order. `targets`: that it may name.
SortKey SelectWriter::sort_key(const Node& node, Scope& scope, const std::vector<Target>* targets) {
  if (node["ival"] && targets != nullptr && std::ranges::any_of(*targets, &Target::is_open))
    return {.value = {.sql = std::string{node["ival"].text()}, .kind = {.type = dynamic}}, .target = no_target};
  const size_t target = targets == nullptr ? no_target : named_target(node, *targets);
  SortKey key{.value = target == no_target ? expressions_.expression(node, scope) : (*targets)[target].value, .target = target};
  key.value = Comparisons{conversions_}.in_one_form(std::move(key.value));
  const uint32_t type = key.value.type();
  if (type == oid::tsvector || type == oid::tsquery)
    unsupported("sorting by a tsvector or a tsquery", node.offset(), "cast it to text");
  return key;
}

std::vector<SortKey> SelectWriter::sort_keys(const Node& list, Scope& scope, const std::vector<Target>* targets) {
  std::vector<SortKey> out;
  const std::function<void(const SortKey&)> add = [&](const SortKey& key) {
    const auto fields = is_record(key.value.type()) ? record_fields(context_.schema, key.value.kind) : nullptr;
    if (!fields) return out.push_back(key);
    const Value whole = checked(key.value);
    if (whole.kind.nullable)
      out.push_back({truth(fmt::format("iif({} IS NULL, NULL, 1)", whole.sql), Level::atom), key.descending, key.nulls_first});
    for (size_t i = 0; i < fields->size(); ++i)
      add({record_field(context_.schema, key.value, i), key.descending, key.descending});
  };
  for (const Node& item : list) {
    SortKey key = sort_key(item["node"], scope, targets);
    const std::string_view direction = item["sortby_dir"].text(), nulls = item["sortby_nulls"].text(),
                           symbol = item["useOp"].back().text();
    if (item["useOp"] && symbol != "<" && symbol != ">")
      stop("42809", fmt::format("operator {} is not a valid ordering operator", symbol), item.offset());
    key.descending = direction == "SORTBY_DESC" || symbol == ">";
    key.nulls_first = nulls == "SORTBY_NULLS_DEFAULT" ? key.descending : nulls == "SORTBY_NULLS_FIRST";
    add(key);
  }
  return out;
}

std::string SelectWriter::sorting(const std::vector<SortKey>& keys, Select* select) {
  std::string out;
  for (const SortKey& key : keys) {
    const Form form = key.value.form;
    if (select != nullptr && (form == Form::constant || form == Form::untyped || form == Form::null))
      continue;  // SQLite would take a number for a place
    Value value = ordered(conversions_.resolved(key.value));
    if (select != nullptr && key.target != no_target && value.sql.contains("SELECT ") && value.type() != oid::jsonb) {
      for (Target& target : select->targets) target.value = conversions_.resolved(std::move(target.value));
      select->by_position = true;
      std::string order = order_of(value.kind);
      if (order.empty() && value.level == Level::collation) order = "BINARY";  // or it inherits that of a comparison within it
      value.sql = fmt::format("{}{}{}", key.target + 1, order.empty() ? "" : " COLLATE ", order);
    }
    const bool as_sqlite = !key.value.kind.nullable || key.nulls_first != key.descending;
    const char* const nulls = key.nulls_first ? " NULLS FIRST" : " NULLS LAST";
    append(out, fmt::format("{}{}{}", value.sql, key.descending ? " DESC" : "", as_sqlite ? "" : nulls));
  }
  return out.empty() ? out : " ORDER BY " + out;
}

/// Puts the keys of DISTINCT ON first, where ORDER BY does not have them already.
void SelectWriter::distinct_on(const Node& list, Scope& scope, const std::vector<Target>& targets, std::vector<SortKey>& keys) {
  std::vector<SortKey> first;
  for (const Node& node : list) first.push_back(sort_key(node, scope, &targets));
  size_t count = 0;
  while (count < keys.size() && std::ranges::any_of(first, is_like(keys[count].value))) ++count;
  for (const SortKey& key : first)
    if (std::none_of(keys.begin(), keys.begin() + static_cast<ptrdiff_t>(count), is_like(key.value)))
      keys.insert(keys.begin() + static_cast<ptrdiff_t>(count++), key);
  scope.distinct_keys = count;
}

/// The rows whose rank by this function is as wanted, among those that share the first keys. The keys become columns of the result's source.
Select SelectWriter::ranked(Select select, std::vector<SortKey>& keys, size_t partitions, std::string_view function,
                            std::string_view wanted) {
  const size_t shown = select.targets.size();
  if (select.windows || select.distinct) select = with_keys_below(std::move(select), keys);
  std::string shared;
  for (size_t i = 0; i < partitions; ++i) append(shared, ordered(conversions_.resolved(keys[i].value)).sql);
  const std::string order = sorting({keys.begin() + static_cast<ptrdiff_t>(partitions), keys.end()});
  select.targets.push_back(
      {"pg_rank", formatted(oid::int8, "{}() OVER ({}{}{})", function, shared.empty() ? "" : "PARTITION BY ", shared, order)});
  select = with_keys_below(std::move(select), keys);
  select.body += fmt::format(" WHERE {} {}", select.targets[shown].value.sql, wanted);
  select.targets.resize(shown);
  return select;
}

Select SelectWriter::with_peers(const Node& node, Select select, std::vector<SortKey>& keys, Scope* outer) {
  const std::string skipped = node["limitOffset"] ? operand(amount(node["limitOffset"], outer, "OFFSET")) : "0";
  const std::string count = operand(amount(node["limitCount"], outer, "LIMIT"));
  return ranked(std::move(select), keys, 0, "rank", fmt::format("<= {0} + {1} AND {0} > 0", count, skipped));
}

void SelectWriter::limit(const Node& node, Select& select, Scope* outer) {
  const bool counts = node["limitOption"].text() == "LIMIT_OPTION_COUNT" && node["limitCount"];
  if (!counts && !node["limitOffset"]) return;
  const Value count = counts ? amount(node["limitCount"], outer, "LIMIT") : number_constant("-1", oid::int8);
  select.single = select.single || (count.form == Form::constant && (count.said == "0" || count.said == "1"));
  const std::string skipped = node["limitOffset"] ? amount(node["limitOffset"], outer, "OFFSET").sql : "";
  select.limit = fmt::format(" LIMIT {}{}{}", count.sql, skipped.empty() ? "" : " OFFSET ", skipped);
  if (outer == nullptr || !outer->is_read_by(select.limit)) return;
  select.limit = " LIMIT -1";  // without which SQLite may leave the ORDER BY out
  std::vector<SortKey> none;
  const std::string first = fmt::format("max({}, 0)", skipped.empty() ? "0" : skipped);
  select = ranked(sources_.wrapped(std::move(select)), none, 0, "row_number",
                  fmt::format("- {0} BETWEEN 1 AND iif({1} < 0, 9e18, {1})", first, count.sql));
}

Value SelectWriter::amount(const Node& node, Scope* outer, const char* clause) {
  Scope scope{.outer = outer};
  Value value = checked(expressions_.expression_as(oid::int8, node, scope));
  if (value.form == Form::null) return number_constant("-1", oid::int8);
  // The ranges can only sort and cut by these two forms.
  if (value.form == Form::constant) return value;
  if (value.form == Form::parameter) return called("ifnull", value, oid::int8, ", -1");
  return called("pg_amount", value, oid::int8, fmt::format(", '{}'", clause));
}

}  // namespace ddb::pg::queries
