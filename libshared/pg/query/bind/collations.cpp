#include "pg/query/bind/collations.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/conversions.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/lenient_check.hpp"
#include "pg/query/tree/refusal.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg::queries {

namespace {

[[noreturn]] void stop_without_collation(std::string_view name, size_t offset) {
  stop("42704", fmt::format("collation \"{}\" for encoding \"UTF8\" does not exist", name), offset);
}

void check_collatable(const Value& value, size_t offset) {
  if (!is_collatable(value.type()) && value.type() != dynamic)
    stop("42804", "collations are not supported by type " + words_of(value.type()), offset);
}

}  // namespace

std::optional<std::string> find_collation_named(const sql::Schema& schema, const std::optional<std::vector<std::string>>& path,
                                                const Node& names) {
  if (!names) return "";
  return find_collation(schema, path ? *path : std::span<const std::string>{}, names.at(names.size() - 2).text(),
                        names.back().text());
}

std::string collation_named(const sql::Schema& schema, const std::optional<std::vector<std::string>>& path, const Node& names) {
  auto order = find_collation_named(schema, path, names);
  if (!order) stop_without_collation(names.back().text(), std::string_view::npos);
  return *std::move(order);
}

Value bind_collation(Binder& binder, const Node& node, Scope& scope) {
  Value value = binder.expression(node["arg"], scope);
  if (value.type() == oid::unknown) value = convert(binder, std::move(value), oid::text);
  const Node& names = node["collname"];
  const std::string_view name = names.back().text();
  const auto order = find_collation(binder.context.schema, binder.context.path, names.at(names.size() - 2).text(), name);
  if (!order && (name == "nocase" || name == "rtrim" || name == "binary" || name == "decimal"))  // SQLite's
    return collated(convert(binder, std::move(value), dynamic), name);
  if (!order) stop_without_collation(name, node.offset());
  check_unless_lenient(binder.context.strictness, sql::Leniency::misplaced_collation,
                       [&] { check_collatable(value, node.offset()); });
  Kind kind = value.kind;
  kind.explicit_collation = true;
  set_collation(kind, *order);
  const Form form = value.form == Form::column ? Form::column : Form::computed;
  return completed({.op = Op::collation, .form = form, .kind = std::move(kind), .name = *order, .operands = {value}});
}

Value collation_for(const Context& context, const Value& value) {
  if (value.type() == oid::unknown) return with_kind(null_value(), {.type = oid::text});
  check_collatable(value, value.offset);
  Kind derived;
  derive_collation(derived, value.kind);
  std::string order = value.op == Op::collation ? std::string{value.name} : chosen_collation(derived);
  const sql::Column* const column = value.op == Op::column ? stored_column(context.schema, value.kind) : nullptr;
  if (column != nullptr && declared_type(column->type).ascii_collation == "POSIX")
    order = "POSIX";  // a Kind does not tell it from "C"
  const sql::ObjectIdentity found = collation_identity(context.schema, order);
  const bool is_visible =
      found.schema == "pg_catalog" || found.schema == "public" || std::ranges::count(context.path, found.schema) > 0;
  return text_constant(shown_place(found.place(), !is_visible));
}

}  // namespace ddb::pg::queries
