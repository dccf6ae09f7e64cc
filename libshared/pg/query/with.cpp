#include "pg/query/with.hpp"

#include "pg/query/comparisons.hpp"
#include "pg/query/writers.hpp"
#include "pg/type/system_relations.hpp"

namespace ddb::pg::queries {

namespace {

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

WithWriter::WithWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      limits_{all.limits},
      aliases_{all.aliases},
      queries_{all.queries},
      selects_{all.selects},
      sources_{all.sources},
      changes_{all.changes},
      returning_{all.returning},
      volatility_{all.volatility} {}

std::string WithWriter::with(const Node& clause, Scope* outer) {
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
    common.sql_name = is_free ? sql_name(common.name) : aliases_.add("pg_with_" + common.name);
    const size_t tables_before = sources_.tables_read().size();
    const Select select = common_query(part, common, outer, recursive);
    // The rows of a part are written out before a later one changes them.
    if (const auto read = sources_.tables_read().subspan(tables_before); !changes && !returning_.is_active())
      common.tables.assign(read.begin(), read.end());
    std::ranges::sort(common.tables);
    common.tables.erase(std::ranges::unique(common.tables).begin(), common.tables.end());
    std::string names;
    for (const Column& column : common.columns) append(names, column.sql);
    const std::string_view kept = part["ctematerialized"].text();
    const std::string text = select.text();
    common.changes = !part["ctequery"].is("SelectStmt");
    const bool is_kept = kept == "CTEMaterializeAlways" || (!common.changes && !recursive && volatility_.varies(text));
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
std::vector<WithPart> WithWriter::modifying_ctes() const {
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

Select WithWriter::common_query(const Node& part, Common& common, Scope* outer, bool recursive) {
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
    if (!limits_.is_at_top())
      stop("0A000", "WITH clause containing a data-modifying statement must be at the top level", part.offset());
    Select select = changes_.change(node, outer);
    return describe(select), select;
  }
  if (recursive && node["op"].text() == "SETOP_UNION" && !node["withClause"] && !node["sortClause"] && !node["lockingClause"]) {
    // The first term tells the types. All rows must have one form, whatever the other term computes.
    Select start = queries_.query(node["larg"], outer);
    sources_.edit(start, [&](Value value, size_t place) {
      value = settle(std::move(value), place);
      value = value.type() == oid::numeric ? as_exact(std::move(value)) : with_spaces(std::move(value));
      value.kind.nullable = true, value.kind.table = 0, value.kind.modifier = -1;
      return value;
    });
    Select step;
    bool recurs = false;
    // Where PostgreSQL refuses a step of a wider type, SQLite's dialect takes it. Then the step is read again.
    for (bool widens = true; std::exchange(widens, false);) {
      const Descent descent{limits_};
      describe(start);
      commons_.push_back(common);
      step = queries_.query(node["rarg"], outer);
      recurs = commons_.back().reads > 0 && step.targets.size() == start.targets.size();
      commons_.pop_back();
      if (recurs && (step.shape != Select::Shape::plain || !step.with.empty()))
        unsupported("a recursive term with a WITH or a set operation of its own", part.offset());
      for (size_t i = 0; recurs && i < start.targets.size(); ++i) {
        const uint32_t type = Comparisons{conversions_}.common(std::array{start.targets[i].value, step.targets[i].value}).type;
        if (type == start.targets[i].value.type()) continue;
        widens = true;
        sources_.edit(start, [&](Value value, size_t place) {
          return place != i ? value
                            : Comparisons{conversions_}.conform(std::move(value), {.type = type, .exact = type == oid::numeric});
        });
      }
    }
    if (recurs && step.distinct && node["all"])
      return with_distinct_steps(node, common, std::move(start), std::move(step), outer);
    Select both = queries_.combine(node, std::move(start), std::move(step));
    selects_.limit(node, both, outer);
    return describe(both), both;
  }
  Select select = queries_.query(node, outer);
  sources_.edit(select, settle);
  return describe(select), select;
}

/// SQLite runs the recursive term for one row at a time, so its DISTINCT would hold only among the successors of that row. UNION does it for
/// a whole step, if each row has the number of its step. Those of the start are numbered apart, because they keep their duplicates.
Select WithWriter::with_distinct_steps(const Node& node, const Common& common, Select start, Select step, Scope* outer) {
  Select out = {.shape = Select::Shape::compound, .targets = start.targets};
  start = sources_.wrapped(std::move(start));
  std::string names;
  for (size_t i = 0; i < common.columns.size(); ++i) {
    append(names, common.columns[i].sql);
    start.targets[i].value = ordered(std::move(start.targets[i].value));
    step.targets[i].value = Comparisons{conversions_}.conform(std::move(step.targets[i].value), out.targets[i].value.kind);
    step.targets[i].star.clear();
  }
  start.targets.insert(start.targets.end(),
                       {{"pg_step", number_constant("0", oid::int8)}, {"pg_copy", formatted(oid::int8, "row_number() OVER ()")}});
  step.targets.insert(step.targets.end(),
                      {{"pg_step", formatted(oid::int8, "pg_step + 1")}, {"pg_copy", number_constant("0", oid::int8)}});
  out.body = fmt::format("WITH RECURSIVE {0}({1}, pg_step, pg_copy) AS (SELECT * FROM ({2}) UNION {3}) SELECT {1} FROM {0}",
                         common.sql_name, names, start.text(), step.text());
  selects_.limit(node, out, outer);
  return out;
}

std::string WithWriter::visible_definitions() const {
  std::string parts;
  for (const Common& common : commons_) append(parts, common.definition);
  return parts.empty() ? "" : "WITH RECURSIVE " + parts + " ";
}

const Common* WithWriter::use_part(std::string_view name) {
  auto found = std::ranges::find(commons_.rbegin(), commons_.rend(), name, &Common::name);
  if (found == commons_.rend())
    found = std::find_if(commons_.rbegin(), found, [&](const Common& one) { return sql::same_name(one.name, name); });
  if (found == commons_.rend()) return nullptr;
  ++found->reads;
  return &*found;
}

size_t WithWriter::count_uses() const {
  size_t out = 0;
  for (const Common& common : commons_) out += common.reads;
  return out;
}

void WithWriter::note_read(std::string name) {
  if (records_reads_) names_read_.insert(std::move(name));
}

}  // namespace ddb::pg::queries
