#include "pg/execute/missing_types.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "pg/depend/mentions.hpp"
#include "pg/parse/tree.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/types.hpp"
#include "sql/bind/sources.hpp"
#include "sql/read/as_of.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::pg {

namespace {

/// Returns the type of an attribute at any depth that does not exist; empty: all do.
std::string missing_attribute_type(const sql::Schema& schema, uint32_t type, std::set<uint32_t>& seen) {
  const auto made = seen.insert(type).second ? made_type(schema, type) : std::nullopt;
  const auto record = made ? Composite::find(schema, made->name) : std::nullopt;
  if (!record) return {};
  for (const Composite::Attribute& attribute : record->attributes) {
    const uint32_t inner = type_written(schema, attribute.type).oid;
    if (inner == oid::unknown) return sql::unquote(attribute.type);
    if (std::string found = missing_attribute_type(schema, inner, seen); !found.empty()) return found;
  }
  return {};
}

/// Returns the column's type, or one within that, if it does not exist.
std::string missing_column_type(const sql::Schema& schema, const sql::Column& column) {
  if (!column.type.contains('_')) return {};  // most types, which need not be lexed
  std::string name = made_name(column.type);
  if (name.empty()) return name;
  const uint32_t type = declared_type(column.type).oid;
  std::set<uint32_t> seen;
  return made_type(schema, type) ? missing_attribute_type(schema, type, seen) : name;
}

bool is_plain_table(const sql::Schema& schema, std::string_view relation) {
  return schema.find_table(relation) != nullptr && !sql::RowSecurity::of(schema, relation).enabled;
}

class MissingTypes {
 public:
  struct Loss {
    std::string type;
    std::string user;            // "column m of table t"
    bool can_be_listed = false;  // to read its rows evaluates nothing
  };

  explicit MissingTypes(const sql::Schema& schema) {
    for (const auto& [id, table] : schema.tables)
      for (const sql::Column& column : table.columns)
        if (std::string type = id < sql::temporary_ids ? missing_column_type(schema, column) : ""; !type.empty())
          add(table.name, {std::move(type), fmt::format("column {} of table {}", column.name, table.name),
                           is_plain_table(schema, table.name)});
    for (const auto& [id, view] : schema.views)
      if (view.kind() == sql::ObjectKind::view || view.kind() == sql::ObjectKind::materialized_query)
        for (const sql::Reference& use : sql::query_of(view).query.references)
          if (use.kind == sql::Reference::Kind::label && schema.find_type(use.object) == nullptr)
            add(view.name, {use.object, "view " + view.name});
    for (size_t known = 0; std::exchange(known, by_relation_.size()) < by_relation_.size();) add_readers(schema);
  }

  const Loss* of(std::string_view relation) const {
    const auto found = by_relation_.find(sql::to_lower(relation));
    return found == by_relation_.end() ? nullptr : &found->second;
  }

  const Loss* used_by(std::string_view sql, const IsDroppedTable& is_dropped = {}) const {
    if (by_relation_.empty()) return nullptr;
    const sql::ParsedStatement s = sql::parse_statement(sql);
    if (const auto past = sql::find_as_of(s)) return used_by(sql::without(s, *past), is_dropped);  // the tree lacks that clause
    const Loss* out = &by_relation_.begin()->second;  // a statement without a tree may use any
    const auto is_lost = [&](const std::string& name) {
      return (out = of(name)) != nullptr && !(is_dropped && is_dropped(name));
    };
    return sql::may_use_relation(s, is_lost) ? out : nullptr;
  }

 private:
  void add(std::string_view relation, Loss loss) { by_relation_.try_emplace(sql::to_lower(relation), std::move(loss)); }

  void add_readers(const sql::Schema& schema) {
    for (const auto& [id, view] : schema.views)
      if (const Loss* const loss = used_by(view.sql)) add(view.name, {loss->type, loss->user});
    for (const auto& [id, trigger] : schema.triggers)
      if (const Loss* const loss = used_by(trigger.sql))
        add(trigger.table, {loss->type, loss->user, is_plain_table(schema, trigger.table)});
    for (const auto& [id, policy] : schema.policies) {
      const std::string_view table = schema.relation_name(policy.table);
      if (by_relation_.empty() || !sql::RowSecurity::of(schema, table).enabled) continue;
      for (const auto& [relation, loss] : by_relation_)
        if (depend::Candidates{schema, sql::stored_spelling(schema, relation)}.include(policy, ""))
          add(table, {loss.type, loss.user});
    }
  }

  std::map<std::string, Loss> by_relation_;  // in lower case
};

/// Returns true for SELECT a, b FROM t, which compares no values.
bool only_lists_columns(std::string_view statement) {
  const auto tree = Tree::of(statement);
  if (!tree || !tree->root().is("SelectStmt")) return false;
  const Node& query = tree->root();
  constexpr std::array<std::string_view, 4> plain{"targetList", "fromClause", "limitOption", "op"};
  return std::ranges::all_of(query, [&](const Node& part) { return std::ranges::contains(plain, part.member()); }) &&
         std::ranges::all_of(query["targetList"], [](const Node& result) { return result["val"].is("ColumnRef"); }) &&
         query["fromClause"].size() == 1 && query["fromClause"].at(0).is("RangeVar");
}

SqlResult<void> refusal_for_loss(const MissingTypes::Loss* loss) {
  if (loss == nullptr) return {};
  return refuse("42704", fmt::format("type \"{}\" does not exist, and {} needs it", loss->type, loss->user),
                "DROP VIEW in SQLite's dialect has dropped the type: create it again, or drop what needs it");
}

}  // namespace

SqlResult<void> check_types_used_by(std::string_view statement, const queries::Written& written, const sql::Schema& schema,
                                    const IsDroppedTable& is_dropped) {
  const auto missing = schema.derived<MissingTypes>();
  // SQLite's grammar reads a WITH that changes rows only in parts.
  const MissingTypes::Loss* loss = missing->used_by(written.parts.empty() ? written.sql : written.rest.text(), is_dropped);
  for (const queries::PrintedPart& part : written.parts)
    if (loss == nullptr) loss = missing->used_by(part.body.text(), is_dropped);
  return loss != nullptr && loss->can_be_listed && only_lists_columns(statement) ? SqlResult<void>{} : refusal_for_loss(loss);
}

SqlResult<void> check_types_of(std::string_view relation, const sql::Schema& schema) {
  const auto missing = schema.derived<MissingTypes>();
  return refusal_for_loss(missing->of(relation));
}

}  // namespace ddb::pg
