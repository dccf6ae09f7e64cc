#include "pg/query/queries.hpp"

#include "pg/query/comparisons.hpp"
#include "pg/query/writers.hpp"

namespace ddb::pg::queries {

namespace {

bool is_set_operation(const Node& select) { return select["op"].text() != "SETOP_NONE"; }

/// In parentheses it may have them.
bool has_clauses(const Node& select) {
  return select["withClause"] || select["sortClause"] || select["limitCount"] || select["limitOffset"] || select["lockingClause"];
}

}  // namespace

QueryWriter::QueryWriter(Writers& all)
    : conversions_{all.conversions},
      limits_{all.limits},
      selects_{all.selects},
      sources_{all.sources},
      locks_{all.locks},
      expressions_{all.expressions},
      with_{all.with} {}

Select QueryWriter::query(const Node& node, Scope* outer) {
  const Descent descent{limits_};
  const size_t visible = with_.visible(), unenclosed = locks_.unenclosed();
  const std::string parts = with_.with(node["withClause"], outer);
  locks_.note_locks(node);
  const bool is_one = !is_set_operation(node) && !node["valuesLists"];
  Select select = is_one                   ? selects_.plain(node, outer)
                  : is_set_operation(node) ? set_operation(node, outer)
                                           : values(node, outer);
  if (!is_one) sort_results(node, select, outer);
  if (!std::exchange(select.is_cut, false)) selects_.limit(node, select, outer);
  locks_.enclose(unenclosed, select, outer);
  select.with = parts;
  with_.hide_from(visible);
  return select;
}

Select QueryWriter::values(const Node& node, Scope* outer) {
  Scope scope{.outer = outer};
  const Node& lists = node["valuesLists"];
  std::vector<std::vector<Value>> columns;
  for (const Node& list : lists) {
    std::vector<Value> items = expressions_.expanded_items(list, scope);
    if (items.empty()) unsupported("VALUES without columns", list.at(0).offset());
    if (columns.empty()) columns.resize(items.size());
    if (items.size() != columns.size()) stop("42601", "VALUES lists must all be the same length", list.at(0).offset());
    for (size_t i = 0; i < columns.size(); ++i) columns[i].push_back(std::move(items[i]));
  }
  Select out{.shape = Select::Shape::values, .single = lists.size() == 1};
  for (std::vector<Value>& column : columns) {
    out.targets.push_back(
        {fmt::format("column{}", out.targets.size() + 1), {.sql = "", .kind = Comparisons{conversions_}.unify(column)}});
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
Select QueryWriter::set_operation(const Node& node, Scope* outer) {
  std::vector<const Node*> chain{&node};
  for (const Node* left = &node["larg"]; is_set_operation(*left) && !has_clauses(*left); left = &(*left)["larg"])
    chain.push_back(left), (void)(*left)["limitOption"];
  Select out = query((*chain.back())["larg"], outer);
  for (size_t i = chain.size(); i-- > 0;) out = combine(*chain[i], std::move(out), query((*chain[i])["rarg"], outer));
  return out;
}

Select QueryWriter::combine(const Node& operation, Select left, Select right) {
  const std::string_view word = operation["op"].text().substr(std::string_view{"SETOP_"}.size());
  const bool all = bool{operation["all"]}, appends = all && word == "UNION";
  const bool open = left.is_open() || right.is_open();
  if (!open && left.targets.size() != right.targets.size())
    stop("42601", fmt::format("each {} query must have the same number of columns", word));
  std::vector<Kind> kinds;
  for (size_t i = 0; !open && i < left.targets.size(); ++i) {
    kinds.push_back(Comparisons{conversions_}.common(std::array{left.targets[i].value, right.targets[i].value}));
  }
  // SQLite has no INTERSECT ALL or EXCEPT ALL: rows that are equal get numbers, and differ then.
  const bool numbered = all && !appends;
  if (open && numbered) unsupported(fmt::format("{} ALL with * of a table that does not exist", word), std::string_view::npos);
  for (Select* const side : {&left, &right}) {
    if (!open)
      sources_.edit(*side,
                    [&](Value value, size_t place) { return Comparisons{conversions_}.conform(std::move(value), kinds[place]); });
    if (!side->compares)
      sources_.edit(*side, [&](Value value, size_t) { return appends ? std::move(value) : ordered(std::move(value)); });
    const bool is_term = side->shape == Select::Shape::plain || (side == &left && side->shape == Select::Shape::compound);
    if (numbered || !is_term || side->has_own_clauses()) *side = sources_.wrapped(std::move(*side));
    if (side->is_editable())
      sources_.edit(*side, [&](Value value, size_t) {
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
  if (numbered) out = sources_.wrapped(std::move(out)), out.targets.pop_back();
  return out;
}

/// ORDER BY after VALUES or a set operation.
void QueryWriter::sort_results(const Node& node, Select& select, Scope* outer) {
  const bool with_ties = node["limitOption"].text() == "LIMIT_OPTION_WITH_TIES";
  const bool is_union = select.shape == Select::Shape::compound && select.compares && outer == nullptr && limits_.is_at_top();
  if (!node["sortClause"] && is_union &&
      std::ranges::any_of(select.targets, [](const Target& target) { return target.value.kind.nullable; })) {
    // SQLite sorts these rows anyway, and people are used to finding NULL at the end.
    for (size_t i = 1; i <= select.targets.size(); ++i)
      select.order += fmt::format("{}{} NULLS LAST", i == 1 ? " ORDER BY " : ", ", i);
    return;
  }
  if (!node["sortClause"] && (select.shape != Select::Shape::values || !has_clauses(node))) return;
  if (select.shape != Select::Shape::plain) select = sources_.wrapped(std::move(select));
  Scope scope{.outer = outer, .sources = {Source{}}};
  for (const Target& target : select.targets)
    scope.sources.front().columns.push_back({target.name, target.value.sql, target.value.kind});
  std::vector<SortKey> keys = selects_.sort_keys(node["sortClause"], scope, &select.targets);
  if (with_ties) select = selects_.with_peers(node, std::move(select), keys, outer);
  selects_.sort(select, std::move(keys), outer);
}

}  // namespace ddb::pg::queries
