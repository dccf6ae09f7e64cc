#include "pg/query/bind/columns.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/partitions.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/query/bind/row_hashes.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/signatures.hpp"

namespace ddb::pg::queries {

namespace {

/// Returns a column that `*` does not show. nullopt: the source has none of this name.
std::optional<Value> hidden_column(const Binder& binder, const Source& source, std::string_view name, Scope& scope) {
  static constexpr std::array<std::string_view, 3> rowids{"rowid", "_rowid_", "oid"};
  const auto stored_as = [&](std::string_view stored, uint32_t type) {
    return column_value(source.id, std::string{stored}, {.type = type, .nullable = source.optional || type == dynamic});
  };
  if (!source.has_hidden) return std::nullopt;
  // A catalog's row always looks as if this transaction had written it, so tools read it again.
  if (source.table == system_table && name == "xmin")
    return infix(call("txid_current", oid::int8), Operator::modulo, int64_t{1} << 31, oid::oid);
  if (source.table == system_table) return name == "tableoid" ? std::optional{stored_as(name, oid::oid)} : std::nullopt;
  if (name == "ctid" && binder.context.schema.views.contains(source.table)) {  // only a change gets to the root
    const Scope* const owner = scope.source(source.name).first;
    if (owner == nullptr || owner->select != nullptr || &owner->sources.front() != &source)
      unsupported("reading ctid of a partition", std::string_view::npos, "read the partitioned table");
  }
  if (name == "ctid") return stored_as("rowid", oid::tid);
  if (std::ranges::count(rowids, name) > 0) return stored_as(name, oid::int8);
  if (source.table != 0 && name == "tableoid") return bind_table_oid(binder, source, scope);
  return source.table == 0 ? std::optional{stored_as(name, dynamic)} : std::nullopt;
}

/// Resolves what only SQLite's dialect has: the name of a result, or a hidden column.
std::optional<Value> dialect_column(Binder& binder, std::string_view table, std::string_view name, Scope& scope) {
  for (size_t i = 0; table.empty() && scope.results != nullptr && i < scope.results->size(); ++i) {
    const Node& result = scope.results->at(i);
    if (result["name"].text() != name) continue;
    const Node* const results = std::exchange(scope.results, nullptr);
    Value value = binder.expression(result["val"], scope);
    scope.results = results;
    return value;
  }
  if (binder.context.awaits_tables && table.empty())  // SQLite will know whose it is
    return column_value("", std::string{name}, {.type = dynamic});
  for (const Scope* level = &scope; level != nullptr; level = level->outer) {
    std::vector<Value> found;
    for (const Source& source : level->sources) {
      const bool meant = table.empty() ? !scope.source(name).second || source.name == name : source.name == table;
      if (auto one =
              meant && (source.table == 0 || source.name != name) ? hidden_column(binder, source, name, scope) : std::nullopt)
        found.push_back(*std::move(one));
    }
    if (found.size() == 1) return std::move(found.front());
    if (!found.empty()) break;
  }
  return std::nullopt;
}

std::optional<Value> named_value(Binder& binder, std::string_view table, std::string_view name, size_t offset, Scope& scope) {
  if (const Column* const column = scope.find(table, name, offset)) {
    if (column->name != name && !binder.context.strictness.allows(sql::Leniency::column_case))
      stop("42703", fmt::format("column \"{}\" does not exist", name), offset);
    return column->value;
  }
  // A table of FTS5 has a hidden column of its own name.
  const Source* const source = table.empty() ? scope.source(name).second : nullptr;
  if (source != nullptr && (!source->has_hidden || source->table != 0 || !binder.context.schema.find_table(name)))
    return scope.row(name);
  std::optional<Value> other = dialect_column(binder, table, name, scope);
  if (other && other->op == Op::column && other->is_hidden()) other->form = Form::computed;
  return other;
}

/// t.f means f(t) if a user's function has that name.
std::optional<Value> bind_call_as_field(Binder& binder, std::string_view table, std::string_view name, Scope& scope) {
  const Context& context = binder.context;
  const auto tree = Tree::of(fmt::format("SELECT {}({}.*)", sql::quote_name(name), sql::quote_name(table)));
  if (!tree || !context.routines) return std::nullopt;
  const Node& function = tree->root()["targetList"].at(0)["val"];
  if (context.routines(function["funcname"]).empty()) return std::nullopt;
  if (context.view || context.resolutions != nullptr)
    unsupported(fmt::format("{}.{} as a call in a definition", table, name), std::string_view::npos,
                "write the call with parentheses");
  try {
    return binder.expression(function, scope);
  } catch (const Refusal& refusal) {
    if (refusal.error.sqlstate != "42883") throw;
    return std::nullopt;
  }
}

}  // namespace

std::optional<Value> bind_field_as_call(Binder& binder, const Node& call, Scope& scope) {
  const Node &names = call["funcname"], &table = call["args"].at(0).peek("fields");
  if (names.size() != 1 || call["args"].size() != 1 || table.size() != 1 || binder.context.resolutions != nullptr)
    return std::nullopt;
  const std::string_view source = table.at(0).text(), name = names.at(0).text();
  if (source.empty() || scope.source(source).second == nullptr || !signatures_of(name).empty()) return std::nullopt;
  std::optional<Value> column = scope.column(source, name, call.offset());
  if (column) call["args"].skip(), (void)call["funcformat"];
  return column;
}

Value bind_column(Binder& binder, const Node& node, Scope& scope) {
  const Node& names = node["fields"];
  const std::string_view name = names.back().text(), table = names.size() > 1 ? names.at(names.size() - 2).text() : "";
  if (auto found = names.back().is("A_Star") ? scope.row(table) : named_value(binder, table, name, node.offset(), scope)) {
    if (binder.context.resolutions != nullptr) binder.context.resolutions->add_column(node, scope);
    return *std::move(found);
  }
  if (!table.empty() && scope.source(table).second == nullptr)
    stop("42P01", fmt::format("missing FROM-clause entry for table \"{}\"", table), node.offset());
  if (auto version = name == "xmin" ? bind_row_version(binder, table, node.offset(), scope) : std::nullopt)
    return *std::move(version);
  if (auto result = table.empty() ? std::nullopt : bind_call_as_field(binder, table, name, scope)) return *std::move(result);
  if (!scope.sources.empty() && (name == "xmin" || name == "xmax" || name == "cmin" || name == "cmax")) {
    if (name == "xmax" && binder.returns_inserted) return queries::node(Op::was_updated, {.type = oid::oid});
    unsupported(fmt::format("the system column {}", name), node.offset(),
                "tables have xmin, and RETURNING of an INSERT has xmax");
  }
  if (table.empty()) stop("42703", fmt::format("column \"{}\" does not exist", name), node.offset());
  stop("42703", fmt::format("column {}.{} does not exist", table, name), node.offset());
}

}  // namespace ddb::pg::queries
