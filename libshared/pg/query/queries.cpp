// Whole queries: WITH, VALUES and set operations.
#include "pg/query/writer.hpp"
#include "pg/type/system_relations.hpp"

namespace ddb::pg::queries {

namespace {

bool is_set_operation(const Node& select) { return select["op"].text() != "SETOP_NONE"; }

/// In parentheses it may have them.
bool has_clauses(const Node& select) {
  return select["withClause"] || select["sortClause"] || select["limitCount"] || select["limitOffset"] || select["lockingClause"];
}

/// Without marking anything as read. The parser limits the depth.
bool names_relation(const Node& node, std::string_view name) {
  return std::ranges::any_of(
      node, [&](const Node& part) { return part.member() == "relname" ? part.text() == name : names_relation(part, name); });
}

/// With RECURSIVE a part may read later ones.
std::vector<const Node*> in_order_of_use(const Node& parts, bool recursive) {
  constexpr size_t parts_max = 32;  // each is searched for the name of each
  std::vector<const Node*> waiting, out;
  for (const Node& part : parts) waiting.push_back(&part);
  if (!recursive || waiting.size() > parts_max) return waiting;
  const auto is_ready = [&](const Node* part) {
    return std::ranges::none_of(
        waiting, [&](const Node* other) { return other != part && names_relation(*part, (*other)["ctename"].text()); });
  };
  while (!waiting.empty()) {
    const auto ready = std::ranges::find_if(waiting, is_ready), next = ready == waiting.end() ? waiting.begin() : ready;
    out.push_back(*next), waiting.erase(next);
  }
  return out;
}

}  // namespace

Select Writer::query(const Node& node, Scope* outer) {
  const Descent descent{*this};
  const size_t visible = commons_.size();
  const std::string parts = with(node["withClause"], outer);
  note_locks(node);
  const bool is_one = !is_set_operation(node) && !node["valuesLists"];
  Select select = is_one ? plain(node, outer) : is_set_operation(node) ? set_operation(node, outer) : values(node, outer);
  if (!is_one) sort_results(node, select, outer);
  if (!std::exchange(select.is_cut, false)) limit(node, select, outer);
  select.with = parts;
  commons_.resize(visible);
  return select;
}

/// Its parts stay visible.
std::string Writer::with(const Node& clause, Scope* outer) {
  std::string out;
  const bool recursive = bool{clause["recursive"]};
  const bool changes = std::ranges::any_of(clause["ctes"], [](const Node& part) { return !part["ctequery"].is("SelectStmt"); });
  records_reads_ = records_reads_ || changes;
  for (const Node* const next : in_order_of_use(clause["ctes"], recursive)) {
    const Node& part = *next;
    if (part["search_clause"] || part["cycle_clause"])
      unsupported("SEARCH or CYCLE", part.offset(), "keep the path in an array, and sort by it or look into it");
    Common common{.name = std::string{part["ctename"].text()}, .sql_name = "", .columns = {}};
    // To SQLite every part is recursive, and hides a table of its name even from those before it.
    const bool hides = context_.schema.find_table(common.name) != nullptr || context_.schema.find_view(common.name) != nullptr;
    const bool is_free =
        !hides && find_system_relation(common.name) == nullptr && common_names_.insert(sql::to_lower(common.name)).second;
    common.sql_name = is_free ? sql_name(common.name) : new_alias("pg_with_" + common.name);
    const size_t tables_before = tables_read_.size();
    const Select select = common_query(part, common, outer, recursive);
    // The rows of a part are written out before a later one changes them.
    if (!changes && returning_ == nullptr)
      common.tables.assign(tables_read_.begin() + static_cast<ptrdiff_t>(tables_before), tables_read_.end());
    std::ranges::sort(common.tables);
    common.tables.erase(std::ranges::unique(common.tables).begin(), common.tables.end());
    std::string names;
    for (const Column& column : common.columns) append(names, column.sql);
    const std::string_view kept = part["ctematerialized"].text();
    const std::string text = select.text();
    common.changes = !part["ctequery"].is("SelectStmt");
    const bool is_kept = kept == "CTEMaterializeAlways" || (!common.changes && !recursive && varies(text));
    const char* const how = is_kept ? "MATERIALIZED " : kept == "CTEMaterializeNever" ? "NOT MATERIALIZED " : "";
    common.definition =
        fmt::format("{}{} AS {}({})", common.sql_name, names.empty() ? "" : fmt::format("({})", names), how, text);
    append(out, common.definition);
    if (changes)
      with_parts_.push_back({{common.sql_name, common.changes ? changed_ : "", !names.empty()},
                             draws(common.definition),
                             std::exchange(names_read_, {})});
    // The rows of a part may be written out before another one changes them.
    for (Column& column : common.columns) column.kind.is_copy = column.kind.is_copy || changes;
    commons_.push_back(std::move(common));
  }
  return out.empty() ? out : fmt::format("WITH {}{} ", recursive ? "RECURSIVE " : "", out);
}

/// After the whole statement. A query runs first if its rows may be wanted after a change of what it reads, or if it gives other values each
/// time and several statements may read it.
std::vector<WithPart> Writer::changing_with() const {
  std::vector<WithPart> out;
  for (const auto& [part, draws, names] : with_parts_) {
    WithPart& own = out.emplace_back(part);
    bool is_outdated = false, is_passed_on = false;
    for (const ReadBy& later : std::span{with_parts_}.subspan(out.size())) {
      const bool wants_it = later.names.contains(own.name);
      own.runs_first = own.runs_first || (wants_it && (is_outdated || draws));
      own.is_read_later = own.is_read_later || later.names.contains(own.changed);
      is_passed_on = is_passed_on || (wants_it && later.part.changed.empty());
      is_outdated = is_outdated || names.contains(later.part.changed);
    }
    own.runs_first = own.runs_first || !own.changed.empty() || (is_outdated && (is_passed_on || names_read_.contains(own.name)));
    own.is_read_later = own.is_read_later || names_read_.contains(own.changed);
  }
  return out;
}

Select Writer::common_query(const Node& part, Common& common, Scope* outer, bool recursive) {
  const Node& node = part["ctequery"];
  const auto describe = [&](const Select& select) {
    const Node& given = part["aliascolnames"];
    common.columns.clear();
    if (select.is_open()) {
      for (const Node& name : given)
        common.columns.push_back({std::string{name.text()}, sql_name(name.text()), {.type = dynamic}});
      return;
    }
    if (given.size() > select.targets.size())
      stop("42P10",
           fmt::format("WITH query \"{}\" has {} columns available but {} columns specified", common.name, select.targets.size(),
                       given.size()),
           part.offset());
    Select named{.targets = select.targets};
    for (size_t i = 0; i < given.size(); ++i) named.targets[i].name = given.at(i).text();
    for (const std::string& name : named.names()) {
      const Target& target = named.targets[common.columns.size()];
      common.columns.push_back({target.name, sql_name(name), target.value.kind});
    }
  };
  const auto settle = [&](Value value, size_t) {
    value = conversions_.resolved(
        value.form == Form::parameter && value.type() == oid::unknown ? conversions_.convert(value, oid::text) : value);
    return order_of(value.kind).empty() ? without_collation(std::move(value)) : value;
  };
  if (!node.is("SelectStmt")) {
    if (depth_ > 1) stop("0A000", "WITH clause containing a data-modifying statement must be at the top level", part.offset());
    Select select = change(node, outer);
    return describe(select), select;
  }
  if (recursive && node["op"].text() == "SETOP_UNION" && !node["withClause"] && !node["sortClause"] && !node["lockingClause"]) {
    // The first term tells the types. All rows must have one form, whatever the other term computes.
    Select start = query(node["larg"], outer);
    edit(start, [&](Value value, size_t place) {
      value = settle(std::move(value), place);
      value = value.type() == oid::numeric ? as_exact(std::move(value)) : with_spaces(std::move(value));
      value.kind.nullable = true, value.kind.table = 0, value.kind.modifier = -1;
      return value;
    });
    Select step;
    bool recurs = false;
    // Where PostgreSQL refuses a step of a wider type, SQLite's dialect takes it. Then the step is read again.
    for (bool widens = true; std::exchange(widens, false);) {
      const Descent descent{*this};
      describe(start);
      commons_.push_back(common);
      step = query(node["rarg"], outer);
      recurs = commons_.back().reads > 0 && step.targets.size() == start.targets.size();
      commons_.pop_back();
      if (recurs && (step.shape != Select::Shape::plain || !step.with.empty()))
        unsupported("a recursive term with a WITH or a set operation of its own", part.offset());
      for (size_t i = 0; recurs && i < start.targets.size(); ++i) {
        const uint32_t type = conversions_.common(std::array{start.targets[i].value, step.targets[i].value}).type;
        if (type == start.targets[i].value.type()) continue;
        widens = true;
        edit(start, [&](Value value, size_t place) {
          return place != i ? value : conversions_.conform(std::move(value), {.type = type, .exact = type == oid::numeric});
        });
      }
    }
    if (recurs && step.distinct && node["all"])
      return with_distinct_steps(node, common, std::move(start), std::move(step), outer);
    Select both = combine(node, std::move(start), std::move(step));
    limit(node, both, outer);
    return describe(both), both;
  }
  Select select = query(node, outer);
  edit(select, settle);
  return describe(select), select;
}

/// SQLite runs the recursive term for one row at a time, so its DISTINCT would hold only among the successors of that row. UNION does it for
/// a whole step, if each row has the number of its step. Those of the start are numbered apart, because they keep their duplicates.
Select Writer::with_distinct_steps(const Node& node, const Common& common, Select start, Select step, Scope* outer) {
  Select out = {.shape = Select::Shape::compound, .targets = start.targets};
  start = wrapped(std::move(start));
  std::string names;
  for (size_t i = 0; i < common.columns.size(); ++i) {
    append(names, common.columns[i].sql);
    start.targets[i].value = ordered(std::move(start.targets[i].value));
    step.targets[i].value = conversions_.conform(std::move(step.targets[i].value), out.targets[i].value.kind);
    step.targets[i].star.clear();
  }
  start.targets.insert(start.targets.end(),
                       {{"pg_step", number_constant("0", oid::int8)}, {"pg_copy", formatted(oid::int8, "row_number() OVER ()")}});
  step.targets.insert(step.targets.end(),
                      {{"pg_step", formatted(oid::int8, "pg_step + 1")}, {"pg_copy", number_constant("0", oid::int8)}});
  out.body = fmt::format("WITH RECURSIVE {0}({1}, pg_step, pg_copy) AS (SELECT * FROM ({2}) UNION {3}) SELECT {1} FROM {0}",
                         common.sql_name, names, start.text(), step.text());
  limit(node, out, outer);
  return out;
}

Select Writer::values(const Node& node, Scope* outer) {
  Scope scope{.outer = outer};
  const Node& lists = node["valuesLists"];
  std::vector<std::vector<Value>> columns;
  for (const Node& list : lists) {
    std::vector<Value> items = expanded_items(list, scope);
    if (items.empty()) unsupported("VALUES without columns", list.at(0).offset());
    if (columns.empty()) columns.resize(items.size());
    if (items.size() != columns.size()) stop("42601", "VALUES lists must all be the same length", list.at(0).offset());
    for (size_t i = 0; i < columns.size(); ++i) columns[i].push_back(std::move(items[i]));
  }
  Select out{.shape = Select::Shape::values, .single = lists.size() == 1};
  for (std::vector<Value>& column : columns) {
    out.targets.push_back({fmt::format("column{}", out.targets.size() + 1), {.sql = "", .kind = conversions_.unify(column)}});
    for (Value& value : column) value = without_collation(std::move(value));
    // SQLite would call the column as the first row's.
    Value& first = column.front();
    if (first.type() == oid::boolean || (first.form != Form::constant && first.form != Form::null))
      first.sql = "+" + operand(first);
  }
  for (size_t row = 0; row < lists.size(); ++row) {
    out.body += row == 0 ? "VALUES (" : ", (";
    for (size_t i = 0; i < columns.size(); ++i) (out.body += i == 0 ? "" : ", ") += columns[i][row].sql;
    out.body += ')';
  }
  return out;
}

/// A long chain is as deep on its left as it is long, so that side is followed by a loop.
Select Writer::set_operation(const Node& node, Scope* outer) {
  std::vector<const Node*> chain{&node};
  for (const Node* left = &node["larg"]; is_set_operation(*left) && !has_clauses(*left); left = &(*left)["larg"])
    chain.push_back(left), (void)(*left)["limitOption"];
  Select out = query((*chain.back())["larg"], outer);
  for (size_t i = chain.size(); i-- > 0;) out = combine(*chain[i], std::move(out), query((*chain[i])["rarg"], outer));
  return out;
}

Select Writer::combine(const Node& operation, Select left, Select right) {
  const std::string_view word = operation["op"].text().substr(std::string_view{"SETOP_"}.size());
  const bool all = bool{operation["all"]}, appends = all && word == "UNION";
  const bool open = left.is_open() || right.is_open();
  if (!open && left.targets.size() != right.targets.size())
    stop("42601", fmt::format("each {} query must have the same number of columns", word));
  std::vector<Kind> kinds;
  for (size_t i = 0; !open && i < left.targets.size(); ++i) {
    kinds.push_back(conversions_.common(std::array{left.targets[i].value, right.targets[i].value}));
  }
  // SQLite has no INTERSECT ALL or EXCEPT ALL: rows that are equal get numbers, and differ then.
  const bool numbered = all && !appends;
  if (open && numbered) unsupported(fmt::format("{} ALL with * of a table that does not exist", word), std::string_view::npos);
  for (Select* const side : {&left, &right}) {
    if (!open) edit(*side, [&](Value value, size_t place) { return conversions_.conform(std::move(value), kinds[place]); });
    if (!side->compares) edit(*side, [&](Value value, size_t) { return appends ? std::move(value) : ordered(std::move(value)); });
    const bool is_term = side->shape == Select::Shape::plain || (side == &left && side->shape == Select::Shape::compound);
    if (numbered || !is_term || side->has_own_clauses()) *side = wrapped(std::move(*side));
    if (side->is_editable())
      edit(*side, [&](Value value, size_t) {
        if (!appends) return ordered(std::move(value));
        return order_of(value.kind).empty() ? without_collation(std::move(value)) : std::move(value);
      });
    std::string keys;
    for (const Target& target : side->targets) append(keys, target.value.sql);
    if (numbered)
      side->targets.push_back(
          {"pg_number", formatted(oid::int8, "row_number() OVER (PARTITION BY {})", keys.empty() ? "NULL" : keys)});
  }
  kinds.resize(left.targets.size(), open ? Kind{.type = dynamic} : Kind{});
  Select out{.shape = Select::Shape::compound,
             .body = fmt::format("{} {} {}", left.text(), appends ? "UNION ALL" : word, right.text()),
             .compares = !appends};
  for (size_t i = 0; i < left.targets.size(); ++i)
    out.targets.push_back(
        {.name = left.targets[i].name, .value = {.sql = "", .kind = kinds[i]}, .is_open = left.targets[i].is_open});
  if (numbered) out = wrapped(std::move(out)), out.targets.pop_back();
  return out;
}

/// ORDER BY after VALUES or a set operation.
void Writer::sort_results(const Node& node, Select& select, Scope* outer) {
  const bool with_ties = node["limitOption"].text() == "LIMIT_OPTION_WITH_TIES";
  const bool is_union = select.shape == Select::Shape::compound && select.compares && outer == nullptr && depth_ == 1;
  if (!node["sortClause"] && is_union &&
      std::ranges::any_of(select.targets, [](const Target& target) { return target.value.kind.nullable; })) {
    // SQLite sorts these rows anyway, and people are used to finding NULL at the end.
    for (size_t i = 1; i <= select.targets.size(); ++i)
      select.order += fmt::format("{}{} NULLS LAST", i == 1 ? " ORDER BY " : ", ", i);
    return;
  }
  if (!node["sortClause"] && (select.shape != Select::Shape::values || !has_clauses(node))) return;
  if (select.shape != Select::Shape::plain) select = wrapped(std::move(select));
  Scope scope{.outer = outer, .sources = {Source{}}};
  for (const Target& target : select.targets)
    scope.sources.front().columns.push_back({target.name, target.value.sql, target.value.kind});
  std::vector<SortKey> keys = sort_keys(node["sortClause"], scope, &select.targets);
  if (with_ties) select = with_peers(node, std::move(select), keys, outer);
  sort(select, std::move(keys), outer);
}

}  // namespace ddb::pg::queries
