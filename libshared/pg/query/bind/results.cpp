#include "pg/query/bind/results.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "pg/parse/dialect_marks.hpp"
#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/relation_columns.hpp"
#include "pg/query/bind/result_name.hpp"
#include "pg/query/bind/variables.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/identifier.hpp"

namespace ddb::pg::queries {

namespace {

/// Returns t.a, in PostgreSQL's words; empty: no name means this column alone.
std::string reference_to(const Target& column, const Scope& scope) {
  const auto is_it = [&](const Column& other) { return other.name == column.name && same(other.value, column.value); };
  const auto namesakes = [&](const Source& source) { return std::ranges::count(source.columns, column.name, &Column::name); };
  ptrdiff_t visible = 0;
  for (const Source& source : scope.sources) {
    if (!source.name.empty() && namesakes(source) == 1 && std::ranges::any_of(source.columns, is_it))
      return shown_identifier(source.name) + "." + shown_identifier(column.name);
    visible += source.joined ? 0 : namesakes(source);
  }
  return visible == 1 ? shown_identifier(column.name) : "";
}

Target open_target(const SourceId& id) {
  Target out{.name = "*", .value = star_value(id)};
  out.value.kind.type = dynamic;
  return out;
}

void add_all_columns(const Context& context, const Source& source, const Scope& scope, size_t offset, std::vector<Target>& out) {
  if (context.awaits_tables && source.table == 0) {  // its columns may not be known yet
    if (source.stars.empty()) unsupported("this * in a view of a table that does not exist", offset);
    for (const SourceId& id : source.stars) out.push_back(open_target(id));
    return;
  }
  out.reserve(out.size() + source.columns.size());
  for (const auto& [name, value] : source.columns) {
    Target& target = out.emplace_back(Target{.name = name, .value = value, .keeps_name = context.view});
    target.value.offset = offset;
    target.value.kind.fields = record_fields(context.schema, value.kind);
    if (context.view || source.stars.empty() || value.op != Op::column || value.place() != 0) continue;
    if (const Source* const own = scope.source_with(value.source)) target.star_size = own->columns.size();
  }
}

/// Appends the columns that `*` or `t.*` stands for. Those of a view are fixed when it is created.
void expand_star(Binder& binder, const Node& reference, Scope& scope, std::vector<Target>& out) {
  const Node& names = reference["fields"];
  const size_t first = out.size();
  const Scope* owner = &scope;
  if (names.size() == 1) {
    if (scope.sources.empty()) stop("42601", "SELECT * with no tables specified is not valid", reference.offset());
    const auto merges_unknown = [](const Source& source) { return std::ranges::count(source.stars, "") > 0; };
    if (binder.context.awaits_tables && std::ranges::any_of(scope.sources, merges_unknown)) return out.push_back(open_target(""));
    for (const Source& source : scope.sources)
      if (!source.joined) add_all_columns(binder.context, source, scope, reference.offset(), out);
  } else {
    const std::string_view table = names.at(names.size() - 2).text();
    const auto [level, source] = scope.source(table);
    if (source == nullptr) stop("42P01", fmt::format("missing FROM-clause entry for table \"{}\"", table), reference.offset());
    add_all_columns(binder.context, *source, scope, reference.offset(), out);
    owner = level;
  }
  std::vector<std::string> listed;
  for (size_t i = first; binder.context.view && i < out.size(); ++i) listed.push_back(reference_to(out[i], *owner));
  if (!listed.empty() && std::ranges::count(listed, "") == 0)
    binder.stars[reference.offset()] = fmt::to_string(fmt::join(listed, ", "));
}

/// True if the query uses a result for more than returning it, or computes it for rows that it then discards.
bool depends_on_results(const Select& select) {
  const auto is_key = [&](const Target& target) {
    const auto is_it = [&](const SortKey& key) { return same(key.value, target.value); };
    const bool runs_once = target.value.varies() || target.value.has(Trait::subquery);
    return target.key != SIZE_MAX || (runs_once && std::ranges::any_of(select.order, is_it));
  };
  return select.shape != Select::Shape::plain || select.distinct || select.distinct_keys > 0 || select.with_ties ||
         std::ranges::any_of(select.targets, is_key);
}

/// Returns the results of a query as columns of the source that it becomes.
std::vector<Target> result_columns(const Select& select, const SourceId& id) {
  Source source{.id = id};
  for (const Target& target : select.targets) source.add(target.name, target.value.kind);
  std::vector<Target> out;
  for (Column& column : source.columns) out.push_back({std::move(column.name), std::move(column.value)});
  return out;
}

/// A regclass column stores a name, and a query returns the relation. A star would return the name.
void return_relations(const Binder& binder, std::vector<Target>& targets) {
  const auto is_relation = [&](const Target& target) { return is_relation_column(binder, target.value); };
  if (!follows_path(binder.context) || std::ranges::none_of(targets, is_relation)) return;
  for (Target& target : targets) {
    target.star_size = 0;
    if (is_relation(target)) target.value = as_relation(target.value);
  }
}

}  // namespace

std::vector<Target> bind_targets(Binder& binder, const Node& list, Scope& scope) {
  const sql::Schema& schema = binder.context.schema;
  std::vector<Target> out;
  out.reserve(list.size());
  const Node* const results = std::exchange(scope.results, nullptr);
  for (const Node& item : list) {
    const Node& given = item["val"];
    if (scope.select == nullptr && item["name"].text() == sqlite_mark) continue;  // the LIMIT of a change
    const bool has_star = given["fields"].back().is("A_Star");
    if (has_star && (binder.variables == nullptr || !bind_variable(binder, given, scope))) {
      expand_star(binder, given, scope, out);
    } else if (has_star || given["indirection"].back().is("A_Star")) {
      const Value record = binder.expression(given, scope);
      const auto fields = is_record(record.type()) ? record_fields(schema, record.kind) : nullptr;
      if (!fields) stop("42809", fmt::format("type {} is not composite", words_of(record.type())), record.offset);
      for (size_t i = 0; i < fields->size(); ++i) out.push_back({(*fields)[i].name, record_field(schema, record, i)});
    } else {
      out.push_back({.name = item["name"] ? std::string{item["name"].text()} : result_name(given, &schema),
                     .value = binder.expression(given, scope),
                     .keeps_name = binder.context.view});
    }
  }
  scope.results = results;
  return_relations(binder, out);
  return out;
}

void resolve_results(Binder& binder, Select& select) {
  for (Target& target : select.targets)
    if (target.value.type() == oid::unknown) target.value = convert(binder, std::move(target.value), oid::text);
}

Select wrapped(Binder& binder, Select select, std::string_view alias) {
  if (select.is_open() && !std::ranges::all_of(select.targets, &Target::is_open))
    unsupported("this * in a view of a table that does not exist", std::string_view::npos);
  resolve_results(binder, select);
  const SourceId id = binder.aliases.add(alias);
  Select out{.targets = select.is_open() ? std::vector{open_target(id)} : result_columns(select, id), .single = select.single};
  out.from.push_back(subquery_source(std::move(select), id));
  return out;
}

void edit(Binder& binder, Select& select, const std::function<Value(Value, size_t)>& change) {
  if (select.is_open()) return;
  std::vector<Target>& results = select.targets;
  if (!depends_on_results(select)) {
    for (size_t i = 0; i < results.size(); ++i) results[i].value = change(std::move(results[i].value), i);
    return;
  }
  const SourceId id = binder.aliases.add("pg_results");
  Select out{.targets = result_columns(select, id), .is_projection = true, .single = select.single};
  for (size_t i = 0; i < results.size(); ++i) {
    Value &inner = results[i].value, &outer = out.targets[i].value;
    if (inner.type() != oid::unknown) outer = change(std::move(outer), i);
    else inner = change(std::move(inner), i), outer.kind = inner.kind;  // a literal or a parameter, on which nothing depends
  }
  if (std::ranges::all_of(out.targets, [](const Target& target) { return target.value.op == Op::column; })) return;
  out.with = std::exchange(select.with, {});
  out.recursive = std::exchange(select.recursive, false);
  out.from.push_back(subquery_source(std::move(select), id));
  select = std::move(out);
}

}  // namespace ddb::pg::queries
