#include "pg/routine/scope.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "pg/define/shown_routine.hpp"
#include "pg/parse/layout.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/routine/array_uses.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/type/list_text.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/edits.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::pg::routines {

namespace {

/// Makes parameters of the variables that a statement names.
class Binder final : public queries::Variables {
 public:
  Binder(const Scope& scope, Compiled& compiled) : arrays{compiled}, scope_{scope}, compiled_{compiled} {}

  std::optional<queries::Value> find(std::span<const std::string> names, size_t offset) override {
    const auto slot = scope_.find(names);
    if (!slot) return std::nullopt;
    const Variable& variable = scope_[slot->variable];
    const bool is_whole = !slot->field && variable.datum.is_row();
    compiled_.guards.push_back(
        {slot->variable, variable.datum.kind, is_whole ? std::optional{variable.datum.is_null()} : std::nullopt});
    std::vector<queries::Value> fields;
    for (size_t i = 0; is_whole && i < variable.datum.fields.size(); ++i) fields.push_back(parameter({slot->variable, i}));
    queries::Value out = !is_whole        ? parameter(*slot)
                         : fields.empty() ? queries::null_value(variable.datum.kind)
                                          : node(queries::Op::row, variable.datum.kind, fields);
    if (!is_whole) arrays.note_name(out);
    if (!fields.empty()) out.form = queries::Form::whole, out.kind.nullable = variable.datum.is_null();
    std::string said = is_whole ? "" : fmt::format("${}", out.number);
    for (const queries::Value& field : fields) append(said, fmt::format("${}", field.number));
    uses_[offset] = {names.size(), is_whole ? fmt::format("ROW({})", said) : said};
    return out;
  }

  std::optional<queries::Value> table(std::string_view name) override {
    const auto found = std::ranges::find(scope_.tables(), name, &NamedKind::name);
    if (found == scope_.tables().end()) return std::nullopt;
    reads_table_ = true;
    return with_kind(parameter(scope_.rows_of(*found)), found->kind);
  }

  queries::Value simplified(queries::Value value) override {
    return finds_array_parts ? arrays.simplified(std::move(value)) : std::move(value);
  }

  /// The text with parameters in place of the variables, for what is read again while it runs.
  std::string with_parameters(std::string_view text) const {
    if (reads_table_) stop("0A000", "a transition table is not supported in CREATE TABLE AS or beside FOR UPDATE");
    sql::Edits edits{text};
    for (const auto& [offset, use] : uses_)
      edits.replace(offset, token_behind(text, offset, 2 * use.first - 1), use.second + " ");
    return edits.apply();
  }

  ArrayUseFinder arrays;
  bool finds_array_parts = true;  // they add parameters, which a text that is read again lacks

 private:
  queries::Value parameter(Slot slot) {
    const auto is_same = [&](const Slot& other) { return other.variable == slot.variable && other.field == slot.field; };
    const auto place = static_cast<size_t>(std::ranges::find_if(compiled_.slots, is_same) - compiled_.slots.begin());
    if (place == compiled_.slots.size()) compiled_.slots.push_back(slot);
    return queries::parameter_value(place + 1, scope_.kind_at(slot));
  }

  const Scope& scope_;
  Compiled& compiled_;
  bool reads_table_ = false;
  std::map<size_t, std::pair<size_t, std::string>> uses_;  // by offset: the number of names, and what stands for them
};

/// True for SELECT and one expression, without any other clause.
bool is_sole_expression(std::string_view query) {
  const auto tree = Tree::of(query);
  const auto is_result = [](const Node& one) {
    return one.member() == "targetList" || one.member() == "limitOption" || one.member() == "op";
  };
  return tree && tree->root()["targetList"].size() == 1 && std::ranges::all_of(tree->root(), is_result);
}

}  // namespace

Variable& Scope::operator[](size_t slot) {
  Variable& variable = all_[slot];
  variable.elements.print_into(variable.datum.value);
  variable.elements = {};
  return variable;
}

const Variable& Scope::operator[](size_t slot) const {
  all_[slot].elements.print_into(all_[slot].datum.value);
  return all_[slot];
}

/// No name of a client's has a zero byte.
void Scope::add_table(const NamedKind& table, Value rows) {
  tables_.push_back(table);
  add({.name = '\0' + table.name, .datum = {{.type = oid::int8}, std::move(rows)}});
}

void Scope::add_tables(const Scope& other) {
  for (const NamedKind& table : other.tables_) add_table(table, other.value_at(other.rows_of(table)));
}

Slot Scope::rows_of(const NamedKind& table) const {
  return {static_cast<size_t>(std::ranges::find(all_, '\0' + table.name, &Variable::name) - all_.begin())};
}

std::optional<size_t> Scope::last(std::string_view label, std::string_view name) const {
  for (size_t slot = all_.size(); slot-- > 0;)
    if (sql::same_name(all_[slot].name, name) && (label.empty() || sql::same_name(all_[slot].label, label)))
      return all_[slot].alias.value_or(slot);
  return std::nullopt;
}

std::optional<Slot> Scope::find(std::span<const std::string> names) const {
  if (names.empty() || names.size() > 3) return std::nullopt;
  auto variable = names.size() < 3 ? last("", names[0]) : last(names[0], names[1]);
  if (names.size() == 2 && (!variable || !all_[*variable].datum.is_row()))
    return variable = last(names[0], names[1]), variable ? std::optional{Slot{*variable}} : std::nullopt;
  if (!variable || names.size() == 1) return variable ? std::optional{Slot{*variable}} : std::nullopt;
  const Variable& row = all_[*variable];
  if (!row.datum.is_row()) return std::nullopt;
  if (!row.datum.kind.fields) stop("55000", fmt::format("record \"{}\" is not assigned yet", row.name));
  const std::vector<NamedKind>& fields = *row.datum.kind.fields;
  auto field = std::ranges::find(fields, names.back(), &NamedKind::name);
  if (field == fields.end())
    field = std::ranges::find_if(fields, [&](const NamedKind& one) { return sql::same_name(one.name, names.back()); });
  if (field == fields.end()) stop("42703", fmt::format("record \"{}\" has no field \"{}\"", row.name, names.back()));
  return Slot{*variable, static_cast<size_t>(field - fields.begin())};
}

Slot Scope::named(std::string_view dotted) const {
  std::vector<std::string> names{1};
  for (const char c : dotted) c == '.' ? (void)names.emplace_back() : names.back().push_back(c);
  const auto slot = find(names);
  if (!slot) stop("42601", fmt::format("\"{}\" is not a known variable", dotted));
  return *slot;
}

const Kind& Scope::kind_at(Slot slot) const {
  const Kind& kind = all_[slot.variable].datum.kind;
  return slot.field ? (*kind.fields)[*slot.field].kind : kind;
}

const Value& Scope::value_at(Slot slot) const {
  const Datum& datum = (*this)[slot.variable].datum;
  return slot.field ? datum.fields[*slot.field] : datum.value;
}

/// Where the query begins in CREATE TABLE ... AS or DECLARE; zero: it is another statement.
static size_t query_within(std::string_view text) {
  const CommandLayout head = is_query(text) ? CommandLayout{} : CommandLayout::of(SourceText{text});
  const bool has_one = (head.kind == "table" || head.verb == "declare") && !head.query.empty();
  return has_one && is_query(text.substr(head.query.begin)) ? head.query.begin : 0;
}

std::shared_ptr<const Compiled> Compiled::of(std::string_view text, const Scope& scope, const Options& options, Values& values,
                                             Host& host) {
  auto out = std::make_shared<Compiled>();
  out->tables = scope.tables();
  if (out->sole = options.is_expression ? scope.find(dotted_names(text)) : std::nullopt; out->sole) {
    if (out->sole->field) out->guards.push_back({out->sole->variable, scope[out->sole->variable].datum.kind, std::nullopt});
    return out;
  }
  Binder binder{scope, *out};
  binder.conflicts = options.conflicts, binder.rows_max = options.rows_max;
  const size_t query = options.is_expression ? 0 : query_within(text);
  binder.finds_array_parts = query == 0;
  std::string said = (options.is_expression ? "SELECT " : "") + std::string{text.substr(query)};
  // The names in a trigger's WHEN, in RETURN and in BEGIN ATOMIC were resolved when they were stored.
  // So neither the caller's search path nor its rights on schemas count.
  const bool is_bound = options.routine == nullptr || has_bound_body(*options.routine);
  binder.is_bound = is_bound;
  if (is_bound) said = shown_to(said, values.reading({}).schema, {});
  const bool is_definer = options.routine != nullptr && options.routine->definer;
  const auto is_path = [](const auto& setting) { return setting.first == "search_path"; };
  const bool keeps_to_path = values.reading({}).strictness.forbids(sql::Leniency::function_schema) ||
                             (is_definer && std::ranges::any_of(options.routine->settings, is_path));
  Reading reading = values.reading(keeps_to_path ? "" : options.space);
  reading.exact_names = is_definer;
  if (is_bound) reading.rights = {};
  reading.text = said, reading.variables = &binder;
  auto statement = host.read(reading);
  if (query > 0 || (statement && (*statement)->locks())) {
    const std::string plain = std::string{text.substr(0, query)} + binder.with_parameters(said);
    std::vector<uint32_t> types;
    for (const Slot slot : out->slots) types.push_back(scope.kind_at(slot).type);
    reading.text = plain, reading.variables = nullptr, reading.parameters = types;
    statement = host.read(reading);
    out->array_uses.clear();
  } else {
    const bool sets_array = options.target && queries::is_array(scope.type_at(*options.target).type) &&
                            scope.type_at(*options.target).domain.empty() && is_sole_expression(said);
    binder.arrays.finish(sets_array ? options.target : std::nullopt);
  }
  out->statement = must(std::move(statement));
  if (auto path = values.reading({}).path; path != reading.path) {
    Compiled unused;
    Binder variables{scope, unused};
    variables.conflicts = options.conflicts, variables.is_bound = is_bound;
    reading.text = said, reading.variables = &variables, reading.parameters = {}, reading.path = std::move(path);
    if (!host.read(reading)) out->statement->leniencies.add(sql::Leniency::function_schema);
  }
  if (options.is_expression && !out->statement->written.effects.calls_routine)
    out->may_use_rows = !sql::sources_of(sql::parse_statement(out->statement->sql())).empty();
  out->outputs = std::move(binder.outputs);
  const size_t used = out->statement->written.parameter_count;
  if (query == 0) out->slots.resize(std::min(used, out->slots.size()));
  std::vector<NamedKind> columns = out->statement->written.columns;
  for (NamedKind& column : columns) column.kind = queries::variable_kind(std::move(column.kind));
  out->columns = std::make_shared<const std::vector<NamedKind>>(std::move(columns));
  return out;
}

bool Compiled::fits(const Scope& scope) const {
  const auto is_same = [](const NamedKind& a, const NamedKind& b) { return a.name == b.name && a.kind.fields == b.kind.fields; };
  if (!std::ranges::equal(tables, scope.tables(), is_same)) return false;
  return std::ranges::all_of(guards, [&](const Guard& guard) {
    return is_same_kind(scope.kind_at({guard.variable}), guard.kind) &&
           (!guard.is_null || *guard.is_null == scope[guard.variable].datum.is_null());
  });
}

std::vector<sql::Parameter> Compiled::parameters(const Scope& scope, std::optional<size_t>* changed) const {
  std::vector<sql::Parameter> out;
  out.reserve(slots.size());
  for (const Slot slot : slots) {
    const auto use = array_uses.find(out.size());
    out.push_back({{}, use == array_uses.end() ? scope.value_at(slot) : value_for_use(use->second, scope, slot.variable, out)});
  }
  for (const auto& [place, use] : array_uses) {  // its subscript may be a later parameter
    if (use.part != ArrayUse::Part::changed) continue;
    if (changed != nullptr) *changed = changed_place(use, scope.elements(slots[place].variable), out);
    out[place].value = changed != nullptr && *changed ? Value{std::string{"{}"}} : scope.value_at(slots[place]);
  }
  return out;
}

}  // namespace ddb::pg::routines
