#include "pg/query/updatable_view.hpp"

#include "pg/query/writers.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/head.hpp"
#include "sql/row/sqlite_versions.hpp"

namespace ddb::pg::queries {

namespace {

bool has_trigger_for(const sql::View& view, std::string_view verb, const sql::Schema& schema) {
  return std::ranges::any_of(schema.triggers_of(view.name), [&](const sql::Trigger* trigger) {
    const sql::ParsedStatement s = sql::parse_statement(trigger->sql);
    size_t at = 0;
    while (at < s.tokens.size() && !(s.is(at, "INSTEAD") && s.is(at + 1, "OF"))) ++at;
    return s.is(at + 2, verb);
  });
}

/// Each of its rows is one row of one relation, unless it has an aggregate.
bool shows_one_relation(const Node& query) {
  return has_only(query, {"targetList", "fromClause", "whereClause", "sortClause", "op", "limitOption"}) &&
         query["fromClause"].size() == 1 && query["fromClause"].at(0).is("RangeVar");
}

/// nullopt: it cannot be changed. Throws a Refusal for an aggregate.
std::optional<UpdatableView> table_behind(const sql::View& view, std::string_view verb, const Context& context, size_t depth) {
  constexpr size_t depth_max = 16;
  if (const auto can = sql::can_evaluate(view); !can) stop("0A000", can.error().message);  // SV2
  const auto tree = context.query_of_view(view);
  if (!tree || depth == depth_max || !shows_one_relation(tree->root())) return std::nullopt;
  const Node &query = tree->root(), &relation = query["fromClause"].at(0);
  const std::string name = context.stored_name(relation["schemaname"].text(), relation["relname"].text());
  const sql::Table* const table = context.schema.find_table(name);
  const sql::View* const inner = context.schema.find_view(name);
  std::optional<UpdatableView> out;
  if (table != nullptr && !table->text && !sql::Sequence::of(*table) && context.schema.find_view(name + "$query") == nullptr)
    out = UpdatableView{.table = table, .rows = source_of(*table, sql_name(table->name))};
  else if (inner != nullptr && !has_trigger_for(*inner, verb, context.schema))
    out = table_behind(*inner, verb, context, depth + 1);
  if (!out || relation["alias"]["colnames"]) return std::nullopt;

  Source below = std::exchange(out->rows, {.name = view.name, .columns = {}, .is_view = true});
  below.name = (relation["alias"] ? relation["alias"]["aliasname"] : relation["relname"]).text();
  const auto read = [&](const Node& node) { return write_part(node, view.sql.size(), context, {below}); };
  if (const Node& where = query["whereClause"]) out->conditions.push_back(Conversions{context}.condition(read(where)));
  std::vector<Column>& columns = out->rows.columns;
  for (const Node& target : query["targetList"]) {
    if (target["val"]["fields"].back().is("A_Star")) {
      columns.insert(columns.end(), below.columns.begin(), below.columns.end());
      continue;
    }
    Value value = Conversions{context}.resolved(read(target["val"]));
    if (!target["val"].is("ColumnRef") || value.form != Form::column)
      value.sql = fmt::format("({})", value.sql), value.kind.table = 0, value.kind.place = 0;
    columns.push_back({"", value.sql, value.kind});
  }
  const std::vector<NamedKind> names = context.columns_of_view(view);
  if (names.size() != columns.size()) return std::nullopt;
  for (size_t i = 0; i < names.size(); ++i) columns[i].name = names[i].name;
  return out;
}

}  // namespace

std::optional<UpdatableView> updatable_view(const sql::View& view, const Node& change, const Context& context) {
  const std::string_view verb = change.is("InsertStmt") ? "INSERT" : change.is("UpdateStmt") ? "UPDATE" : "DELETE";
  if (has_trigger_for(view, verb, context.schema)) return std::nullopt;
  Context own = context;  // the view's names do not depend on the session
  own.path = {}, own.parameters = {}, own.alias_prefix = "pg_view_";
  try {
    if (auto found = table_behind(view, verb, own, 0)) return found;
  } catch (const Refusal& refusal) {
    if (!refusal.error.sqlstate.starts_with("42")) throw;
  }
  const char* const words = verb == "INSERT" ? "insert into" : verb == "UPDATE" ? "update" : "delete from";
  stop(refuse("55000", fmt::format("cannot {} view \"{}\"", words, view.name),
              fmt::format("change its table, or give it an INSTEAD OF {} trigger", verb))
           .error());
}

const sql::Column& column_behind(const Column& column, const sql::Table& table) {
  if (column.kind.place == 0) stop("0A000", fmt::format("cannot change column \"{}\", which the view computes", column.name));
  return table.columns.at(static_cast<size_t>(column.kind.place) - 1);
}

}  // namespace ddb::pg::queries
