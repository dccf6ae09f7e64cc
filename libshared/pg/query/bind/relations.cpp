#include "pg/query/bind/relations.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/partitions.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/type/system_relations.hpp"
#include "sql/numbering/sequence.hpp"

namespace ddb::pg::queries {

namespace {

/// Returns the innermost visible part of WITH that has this name; nullptr: there is none.
const Common* common_named(const std::vector<Common>& commons, std::string_view name) {
  auto found = std::ranges::find(commons.rbegin(), commons.rend(), name, &Common::name);
  if (found == commons.rend())
    found = std::find_if(commons.rbegin(), found, [&](const Common& one) { return sql::same_name(one.name, name); });
  return found == commons.rend() ? nullptr : &*found;
}

const SystemRelation* catalog_named(std::string_view space, const std::string& name) {
  if (space == "information_schema") return find_system_relation("information_schema." + name);
  const bool is_of_extension = space == "public" && name == "pg_stat_statements";  // pg_extension shows it there
  return space.empty() || space == "pg_catalog" || is_of_extension ? find_system_relation(name) : nullptr;
}

Effects effects_through(const sql::View& view, const Context& context) {
  const sql::StatementEffects all = context.effects_of_view(view);
  Effects out{.volatility = all.volatility};
  if (all.calls_volatile_routine) out |= Trait::volatile_call;
  if (all.writes) out |= Trait::write;
  if (all.locks_rows) out |= Trait::view_lock;
  return out;
}

/// Finds what the schema, the catalogs or SQLite have under the source's name. Only a plain table gets its columns at once.
void find_stored(const Context& context, std::string_view space, From& from, Source& source) {
  const std::string name = source.name;
  from.name = context.stored_name(space, name);
  from.table = context.schema.find_table(from.name);
  if (const auto& views = context.schema.temporary_views; from.table != nullptr && views.contains(from.table->id))
    from.view = &views.at(std::exchange(from.table, nullptr)->id);
  if (from.table != nullptr && !from.table->text && !sql::Sequence::of(*from.table)) {
    source = source_of(*from.table, from.id);
    if (from.name != name) source.name = name;
    return;
  }
  if (from.view == nullptr && context.columns_of_view) from.view = context.schema.find_view(from.name);
  if (from.view != nullptr) {
    from.columns = context.columns_of_view(*from.view);
    from.own = effects_through(*from.view, context);
    source.has_hidden = from.columns.empty();  // its own tables may not exist yet
  } else if (const SystemRelation* const catalog = from.table == nullptr ? catalog_named(space, name) : nullptr) {
    from.name = catalog->sql_name;
    if (context.schema.find_table(from.name) != nullptr || context.schema.find_view(from.name) != nullptr)  // SQLite prefers it
      unsupported(fmt::format("reading a catalog beside public.{}", from.name), from.offset,
                  "give that relation another name or schema");
    for (const auto& [column, type] : catalog->columns) from.columns.push_back({std::string{column}, {.type = type}});
    source.has_hidden = true, source.table = system_table;
  } else if (sql::find_sequence(context.schema, sql::quote_name(from.name))) {
    from.shape = From::Shape::sequence;
    from.columns = {{"last_value", {.type = oid::int8}}, {"log_cnt", {.type = oid::int8}}, {"is_called", {.type = oid::boolean}}};
  } else {
    const sql::SchemaObject* const other = context.schema.find_object(from.name);
    // Only SQLite takes it for a view.
    if (other != nullptr && !context.schema.views.contains(other->id) &&
        !context.strictness.allows(sql::Leniency::inexact_name)) {
      if (other->kind() == sql::ObjectKind::composite) stop("42809", "\"" + name + "\" is a composite type", from.offset);
      stop("42P01", "relation \"" + name + "\" does not exist", from.offset);
    }
    if (from.table == nullptr) from.name = name, from.space = space == "public" || space == "pg_catalog" ? "" : space;
    from.columns = context.described(From{.name = from.name, .space = from.space});
    source.has_hidden = true;
  }
}

}  // namespace

From bind_relation(Binder& binder, const Node& node, Source& source) {
  const Context& context = binder.context;
  const std::string_view space = node["schemaname"].text(), name = node["relname"].text();
  From from{.id = binder.aliases.add(node["alias"] ? node["alias"]["aliasname"].text() : name), .offset = node.offset()};
  source = {.name = std::string{name}, .id = from.id};
  if (const Common* const part = space.empty() ? common_named(binder.commons, name) : nullptr) {
    from.shape = From::Shape::common, from.name = part->id, from.columns = part->columns;
    source.has_hidden = context.awaits_tables && part->columns.empty();
  } else if (const auto rows = space.empty() && binder.variables != nullptr ? binder.variables->table(name) : std::nullopt) {
    from.shape = From::Shape::transition, from.arguments = {*rows}, from.columns = *rows->kind.fields;
    source.type = rows->type();
  } else {
    find_stored(context, space, from, source);
  }
  if (source.table == 0 || source.table == system_table) source.stars = {from.id};
  source.columns.reserve(from.columns.size());
  for (auto& [column, kind] : from.columns) {
    if (kind.type == oid::unknown) kind.type = dynamic;
    source.add(column, kind);
    if (from.view != nullptr && node["alias"]["colnames"]) source.fields.push_back(column);  // its rows keep their names
  }
  if (source.columns.empty() && !context.awaits_tables && from.shape != From::Shape::common) {
    if (from.view != nullptr) stop("42P17", fmt::format("the columns of view \"{}\" cannot be determined", name), node.offset());
    stop("42P01", fmt::format("relation \"{}{}{}\" does not exist", space, space.empty() ? "" : ".", name), node.offset());
  }
  if (has_no_columns(source.columns)) source.columns.clear();
  if (context.resolutions != nullptr && (from.table != nullptr || from.view != nullptr))
    context.resolutions->add_relation(&node, from.table != nullptr ? from.table->name : from.view->name, source);
  if (means_no_rows(node, from.table)) return emptied_source(from, source);
  return from;
}

}  // namespace ddb::pg::queries
