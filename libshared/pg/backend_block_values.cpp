// Variables of PL/pgSQL, and what its expressions say.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "pg/block_run.hpp"
#include "pg/translate/column_names.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

namespace {

/// In words that a cast understands; empty: it is not known.
std::string words_of(DeclaredType type, const sql::Schema& schema) {
  if (type.oid == oid::unknown || type.oid == oid::record) return {};
  const auto made = made_type(schema, type.oid);
  return made ? made->name + (made->array ? "[]" : "") : type_words(type.oid, type.modifier);
}

}  // namespace

uint64_t changes_of(std::string_view tag) {  // UPDATE 5
  const size_t space = tag.rfind(' ');
  uint64_t out = 0;
  for (const char c : space == tag.npos ? std::string_view{} : tag.substr(space + 1)) {
    if (c < '0' || c > '9') return 0;
    out = out * 10 + static_cast<uint64_t>(c - '0');
  }
  return out;
}

Backend::BlockRun::BlockRun(Backend& backend, const Routine* routine) : backend_{backend}, routine_{routine} {
  define({"found", "boolean", {}}, int64_t{0});
}

void Backend::BlockRun::define(const Block::Variable& variable, codec::Value value) {
  variables_.push_back({variable.name, variable.type, std::move(value), {}, {}, {}});
}

void Backend::BlockRun::define_row(const std::string& name, const sql::Table& table, std::vector<codec::Value> values) {
  Variable row{.name = name, .type = {}, .value = {}, .names = {}, .types = {}, .fields = std::move(values)};
  const auto schema = backend_.with_temporaries();
  for (const sql::Column& column : table.columns) {
    row.names.push_back(sql::to_lower(column.name));
    row.types.push_back(words_of(declared_type(declaration_of(table, column)), *schema));
  }
  row.fields.resize(row.names.size());
  variables_.push_back(std::move(row));
}

Backend::BlockRun::Variable* Backend::BlockRun::find(std::string_view name) {
  const auto found = std::find_if(variables_.rbegin(), variables_.rend(), [&](const Variable& one) { return one.name == name; });
  return found == variables_.rend() ? nullptr : &*found;
}

void Backend::BlockRun::take_columns(RoutineRows& to) {
  to.columns.clear(), to.types.clear();
  std::vector<codec::Value> row;
  for (const Routine::Column& column : routine_->columns) {
    const Variable* const variable = find(sql::to_lower(column.name));
    to.columns.push_back(column.name);
    to.types.push_back(column.type);
    if (variable == nullptr) row.emplace_back();
    else row.push_back(variable->type.empty() ? codec::Value{record_of(variable->fields)} : variable->value);
  }
  to.rows.push_back(std::move(row));
}

std::string Backend::BlockRun::declared(const std::string& type) const {
  const size_t end = type.find('%');
  if (end == type.npos) return type;
  const std::string of = type.substr(0, end);
  const size_t point = of.rfind('.');
  const auto variable = std::ranges::find(variables_, sql::to_lower(of), &Variable::name);
  if (point == of.npos) return variable == variables_.end() ? type : variable->type;
  const auto schema = backend_.with_temporaries();
  const sql::Table* const table = schema->find_table(sql::unquote(of.substr(0, point)));
  const sql::Column* const column = table == nullptr ? nullptr : table->find_column(sql::unquote(of.substr(point + 1)));
  return column == nullptr ? type : words_of(declared_type(declaration_of(*table, *column)), *schema);
}

/// Without its schema.
bool Backend::BlockRun::is_routine_name(std::string_view name) const {
  return routine_ != nullptr && sql::same_name(name, routine_->name.substr(routine_->name.find('.') + 1));
}

/// A variable as the statement has it: a parameter of its type. nullopt: it is none.
std::optional<std::string> Backend::BlockRun::written(const std::string& name, const std::string& field,
                                                      std::vector<sql::Parameter>& parameters) {
  const Variable* const variable = find(name);
  const bool qualified = variable == nullptr && !field.empty() && is_routine_name(name);
  if (qualified) return find(field) == nullptr ? std::nullopt : written(field, {}, parameters);
  const auto put = [&](const codec::Value& value, const std::string& type) {
    parameters.push_back({.name = {}, .value = value});
    return "($" + std::to_string(parameters.size()) + (type.empty() ? ")" : "::" + type + ")");
  };
  if (variable == nullptr) return std::nullopt;
  if (!variable->type.empty() && field == "{}") return std::nullopt;
  if (!variable->type.empty()) return field.empty() ? std::optional{put(variable->value, variable->type)} : std::nullopt;
  if (field == "?" || field == "!") {
    const auto fits = [&](const codec::Value& value) { return (value.index() == 0) == (field == "?"); };
    return put(int64_t{std::ranges::all_of(variable->fields, fits) && (field == "?" || !variable->fields.empty())}, "boolean");
  }
  const bool all = field.empty() || field == "*" || field == "{}";
  std::string list;
  for (size_t i = 0; i < variable->names.size(); ++i) {
    if (!all && variable->names[i] != field) continue;
    list += (list.empty() ? "" : ", ") + put(variable->fields[i], variable->types[i]) +
            (field == "{}" ? " AS " + sql::quote_name(variable->names[i]) : "");
    if (!all) return list;
  }
  if (!all || list.empty()) return std::nullopt;
  return field.empty() ? "(" + list + ")" : list;
}

/// 42702: a name is both a variable and a column.
SqlResult<std::string> Backend::BlockRun::with_parameters(const std::string& text, std::vector<sql::Parameter>& parameters) {
  std::optional<std::map<size_t, ColumnUse>> columns;  // found when the first variable is
  std::string ambiguous;
  const auto is_column = [&](const std::string& name, size_t offset) {
    if (!columns) {
      const auto schema = backend_.with_temporaries();
      columns = column_names(text, *schema, backend_.search_path(*schema).value_or(std::vector<std::string>{}));
    }
    const auto found = columns->find(offset);
    if (found == columns->end()) return false;
    if (found->second == ColumnUse::input && conflicts_ == Block::Conflicts::error) ambiguous = name;
    return found->second == ColumnUse::output || conflicts_ != Block::Conflicts::use_variable;
  };
  std::string out = with_variables(text, [&](const std::string& name, const std::string& field, size_t offset) {
    return field.empty() && find(name) != nullptr && is_column(name, offset) ? std::nullopt : written(name, field, parameters);
  });
  if (ambiguous.empty()) return out;
  auto error = refuse("42702", "column reference \"" + ambiguous + "\" is ambiguous");
  error.error().error.detail = "It could refer to either a PL/pgSQL variable or a table column.";
  return error;
}

SqlResult<Backend::BlockRun::Bound> Backend::BlockRun::bind(std::string_view text, const std::vector<codec::Value>* given) {
  Bound out;
  std::string said{text};
  const bool fired = routine_ != nullptr && routine_->returns == "trigger";
  for (size_t at = fired ? sql::to_lower(said).find("tg_argv[") : said.npos; at != said.npos;
       at = sql::to_lower(said).find("tg_argv[", at + 1))
    said.insert(at + 8, "1 + ");  // it counts from 0
  if (given == nullptr) {
    auto numbered = with_parameters(said, out.parameters);
    if (!numbered) return std::unexpected(numbered.error());
    said = *std::move(numbered);
  } else {
    for (const codec::Value& value : *given) out.parameters.push_back({.name = {}, .value = value});
  }
  auto statement = backend_.make_statement(said);
  if (!statement) return statement.error().position.reset(), std::unexpected(statement.error());
  out.statement = *std::move(statement);
  if (std::holds_alternative<CallsCommand>(out.statement->command)) return out;
  out.parameters.resize(std::min(out.parameters.size(), sql::parameter_names(sql::parse_statement(out.statement->sql())).size()));
  return out;
}

SqlResult<RoutineRows> Backend::BlockRun::rows_of(std::string_view text, const std::vector<codec::Value>* given) {
  auto bound = bind(text, given);
  if (!bound) return std::unexpected(bound.error());
  if (auto runs = backend_.ready_to_run(*bound->statement); !runs) return std::unexpected(runs.error());
  if (const auto* const calls = std::get_if<CallsCommand>(&bound->statement->command)) {
    auto called = backend_.call_routines(*calls, bound->parameters);
    if (!called) return std::unexpected(called.error());
    bound->statement = std::move(called->statement);
    bound->parameters = std::move(called->parameters);
  }
  if (!bound->statement->is_sql()) return refuse("42601", "this returns no rows: " + std::string{text});
  ReturnedRows sink;
  auto tag = backend_.perform_sql(*bound->statement, bound->parameters, sink, false);
  if (!tag) return tag.error().position.reset(), std::unexpected(tag.error());
  changes_ = changes_of(*tag);
  RoutineRows out{std::move(sink.kept.columns), {}, std::move(sink.kept.rows)};
  out.types.resize(out.columns.size());
  const auto& known = bound->statement->written.columns;
  for (size_t i = 0; known.size() == out.types.size() && i < known.size(); ++i) {
    const Kind& kind = known[i].kind;
    out.types[i] = words_of({kind.type, kind.modifier}, *backend_.with_temporaries());
    if (kind.type != oid::numeric || kind.modifier < 0) continue;
    for (auto& row : out.rows) {  // a number of SQLite's has lost the zeros at its end
      if (row[i].index() == 0) continue;
      Bytes shown;
      put_field(shown, {.name = {}, .type = kind.type, .modifier = kind.modifier}, codec::to_view(row[i]), backend_.settings_);
      row[i] = std::move(shown);
    }
  }
  return out;
}

/// NULL if there is no row. `type`: to which it is cast; empty: as it is.
SqlResult<codec::Value> Backend::BlockRun::value_of(std::string_view expression, const std::string& type) {
  const std::string text{expression};
  auto rows = rows_of(type.empty() ? "SELECT " + text : "SELECT (" + text + ")::" + type);
  if (!rows) return std::unexpected(rows.error());
  return rows->rows.empty() || rows->rows[0].empty() ? codec::Value{} : std::move(rows->rows[0][0]);
}

/// As it is shown.
SqlResult<std::string> Backend::BlockRun::text_of(std::string_view expression) {
  auto rows =
      rows_of(fmt::format("SELECT pg_value, format('%s', pg_value) FROM (SELECT ({}) AS pg_value) AS pg_one", expression));
  if (!rows) return std::unexpected(rows.error());
  const std::vector<codec::Value>& row = rows->rows.at(0);
  const auto* const text = codec::is_null(codec::to_view(row.at(0))) ? nullptr : std::get_if<std::string>(&row.at(1));
  return text == nullptr ? std::string{"<NULL>"} : *text;
}

SqlResult<bool> Backend::BlockRun::holds(std::string_view condition) {
  if (condition.empty()) return true;
  auto value = value_of(condition, "boolean");
  if (!value) return std::unexpected(value.error());
  const auto* const truth = std::get_if<int64_t>(&*value);
  return truth != nullptr && *truth != 0;
}

SqlResult<std::vector<codec::Value>> Backend::BlockRun::values_of(const std::vector<std::string>& expressions) {
  std::vector<codec::Value> out;
  for (const std::string& one : expressions) {
    auto value = value_of(one);
    if (!value) return std::unexpected(value.error());
    out.push_back(*std::move(value));
  }
  return out;
}

SqlResult<void> Backend::BlockRun::assign(const std::string& name, codec::Value value, bool cast) {
  const size_t dot = name.find('.');
  Variable* variable = find(name.substr(0, dot));
  const bool qualified = variable == nullptr && dot != name.npos && is_routine_name(name.substr(0, dot));
  if (qualified) return assign(name.substr(dot + 1), std::move(value), cast);
  if (variable == nullptr) return refuse("42601", "\"" + name + "\" is not a known variable");
  if (dot != name.npos) {
    const std::string field = name.substr(dot + 1);
    const auto at = std::ranges::find(variable->names, field);
    if (at == variable->names.end()) return refuse("42703", "record \"" + variable->name + "\" has no field \"" + field + "\"");
    variable->fields[static_cast<size_t>(at - variable->names.begin())] = std::move(value);
    return {};
  }
  if (cast && !variable->type.empty() && !codec::is_null(codec::to_view(value))) {
    const std::vector<codec::Value> one{std::move(value)};
    auto fits = rows_of("SELECT $1::" + variable->type, &one);
    if (!fits) return std::unexpected(fits.error());
    value = std::move(fits->rows.at(0).at(0));
  }
  variable->value = std::move(value);
  return {};
}

/// A row, into a record or one variable each; none: they are NULL.
SqlResult<void> Backend::BlockRun::take(const std::vector<std::string>& into, const RoutineRows& rows, size_t row) {
  const bool there = row < rows.rows.size();
  Variable* const first = into.size() == 1 ? find(into.front()) : nullptr;
  if (first != nullptr && first->type.empty()) {
    first->names = rows.columns;
    first->types = rows.types;
    for (std::string& name : first->names) name = sql::to_lower(name);
    first->fields = there ? rows.rows[row] : std::vector<codec::Value>(rows.columns.size());
    return {};
  }
  if (first != nullptr && there && rows.columns.size() > 1 &&
      Composite::find(*backend_.with_temporaries(), sql::unquote(first->type)))
    return assign(into.front(), record_of(rows.rows[row]));
  for (size_t i = 0; i < into.size(); ++i) {
    const bool has = there && i < rows.rows[row].size();
    if (auto done = assign(into[i], has ? rows.rows[row][i] : codec::Value{}); !done) return done;
  }
  return {};
}

}  // namespace ddb::pg
