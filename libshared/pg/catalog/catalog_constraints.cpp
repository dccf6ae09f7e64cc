// Constraints, and the columns that they are about, in pg_constraint and information_schema.
#include <fmt/ranges.h>

#include <algorithm>

#include "pg/catalog/constraints.hpp"
#include "pg/catalog/domain_columns.hpp"
#include "pg/catalog/values.hpp"
#include "pg/define/names.hpp"
#include "pg/translate/qualified_names.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

struct Constraint : ConstraintView {
  char kind;  // pg_constraint.contype
};

/// With keys, UNIQUEs and EXCLUDEs, which are indexes. Their expressions are the column zero.
std::vector<Constraint> all_constraints(const Schema& schema) {
  std::vector<Constraint> out;
  for (const ConstraintView& one : declared_constraints(schema)) out.push_back({one, one.is_check() ? 'c' : 'f'});
  for (const auto& [id, table] : schema.tables) {
    for (const IndexView& index : indexes_of(table)) {
      if (!index.constraint) continue;
      Constraint& key = out.emplace_back(ConstraintView{}, index.primary ? 'p' : index.unique ? 'u' : 'x');
      key.oid = index.oid, key.table = &table, key.name = index.name;
      key.deferrable = index.deferrable, key.deferred = index.deferred;
      for (const auto& part : std::span{index.columns}.first(index.keys))
        key.columns.push_back(part.expression.empty() ? table.position(part.column) + 1 : 0);
    }
  }
  return out;
}

std::string number_array(const std::vector<size_t>& numbers) { return fmt::format("{{{}}}", fmt::join(numbers, ",")); }

void pg_constraint(Rows& out, const Schema& schema) {
  // `of`: the stored name of its table or domain.
  const auto add = [&](int64_t oid, std::string_view name, std::string_view of, char kind) {
    out.add({oid, name, namespace_oid(schema, of), kind});
    out.set("convalidated, conislocal, confupdtype, confdeltype, confmatchtype", {true, true, " ", " ", " "});
  };
  for (const Constraint& one : all_constraints(schema)) {
    add(one.oid, sql::name_within(*one.table, one.name), one.table->name, one.kind);
    out.set("condeferrable, condeferred, convalidated", {one.deferrable || one.deferred, one.deferred, one.valid});
    out.set("conrelid, conkey", {oid_of(one.table->id), number_array(one.columns)});
    if (one.kind == 'c') out.set("conbin", {one.expression});
    else if (one.kind != 'f') out.set("conindid, connoinherit", {one.oid, true});
    else
      out.set("conindid, confrelid, confkey, confupdtype, confdeltype, confmatchtype",
              {referenced_index(one), one.parent == nullptr ? 0 : oid_of(one.parent->id), number_array(one.parent_columns),
               one.on_update, one.on_delete, one.full ? "f" : "s"});
  }
  for (const DomainView& domain : domains_in(schema)) {
    for (const DomainView::Check& check : domain.checks) {
      add(check.oid, check.name, domain.name, 'c');
      out.set("contypid, conbin", {domain.oid, check.expression});
    }
  }
}

/// Those that information_schema has: no EXCLUDE, but each NOT NULL as a CHECK that is named by numbers.
std::vector<Constraint> standard_constraints(const Schema& schema) {
  std::vector<Constraint> out = all_constraints(schema);
  std::erase_if(out, [](const Constraint& one) { return one.kind == 'x'; });
  for (const auto& [id, table] : schema.tables) {
    for (size_t i = 0; i < table.columns.size(); ++i) {
      if (!is_not_null(table, table.columns[i]) || sql::Sequence::of(table)) continue;
      if (has_not_null_of_domain(schema, table, table.columns[i])) continue;
      Constraint& check = out.emplace_back(ConstraintView{}, 'c');
      check.table = &table, check.expression = table.columns[i].name + " IS NOT NULL";
      check.name = fmt::format("{}_{}_{}_not_null", namespace_oid(schema, table.name), oid_of(id), i + 1);
    }
  }
  return out;
}

/// Of a constraint, in the schema of this table.
Place place_beside(const sql::Table& table, std::string_view constraint) {
  return {table.identity.schema, sql::name_within(table, constraint)};
}

/// `position`: from 1. Empty: there is none.
std::string_view column_name(const sql::Table& table, size_t position) {
  return position > 0 && position <= table.columns.size() ? std::string_view{table.columns[position - 1].name} : "";
}

void table_constraints(Rows& out, const Schema& schema) {
  static const std::map<char, std::string> types{{'c', "CHECK"}, {'f', "FOREIGN KEY"}, {'p', "PRIMARY KEY"}, {'u', "UNIQUE"}};
  for (const Constraint& one : standard_constraints(schema))
    out.add({place_beside(*one.table, one.name), one.table->identity.place(), types.at(one.kind), one.deferred || one.deferrable,
             one.deferred, true, only_if(one.kind == 'u', true)});
}

/// The CHECK of a domain is listed for each column that has it.
void check_constraints(Rows& out, const Schema& schema) {
  const auto add = [&](const ConstraintView& one, const std::string& clause) {
    out.add({place_beside(*one.table, one.name), shown_definition(clause, schema)});
  };
  for (const ConstraintView& one : constraints_of(schema))
    if (one.is_check()) add(one, "(" + one.expression + (one.valid ? ")" : ") NOT VALID"));
  for (const Constraint& one : standard_constraints(schema))
    if (one.kind == 'c' && one.oid == 0) add(one, one.expression);  // it stands for a NOT NULL
}

void domain_constraints(Rows& out, const Schema& schema) {
  for (const DomainView& domain : domains_in(schema))
    for (const Place place = place_of(schema, domain.name); const DomainView::Check& check : domain.checks)
      out.add({Place{place.schema, check.name}, place, false, false});
}

/// The columns that a constraint needs: of a foreign key those that it refers to.
void constraint_column_usage(Rows& out, const Schema& schema) {
  for (const Constraint& one : standard_constraints(schema)) {
    const sql::Table& of = one.parent == nullptr ? *one.table : *one.parent;
    for (const size_t position : one.parent == nullptr ? one.columns : one.parent_columns)
      if (const std::string_view column = column_name(of, position); !column.empty())
        out.add({place_of(schema, of.name), column, place_beside(of, one.name)});
  }
}

/// The tables of keys, and those that foreign keys refer to.
void constraint_table_usage(Rows& out, const Schema& schema) {
  for (const Constraint& one : standard_constraints(schema))
    if (const sql::Table* const used = one.kind == 'p' || one.kind == 'u' ? one.table : one.parent)
      out.add({place_of(schema, used->name), place_beside(*one.table, one.name)});
}

/// The key that a foreign key refers to, and where in it each of its columns is, from 1.
struct ReferredKey {
  std::string name;  // empty: there is none
  std::vector<size_t> positions;
};
ReferredKey key_referred_to(const ConstraintView& one) {
  for (const IndexView& index : one.parent == nullptr ? std::vector<IndexView>{} : indexes_of(*one.parent)) {
    if (!index.constraint || index.keys != one.parent_columns.size()) continue;
    ReferredKey out{.name = index.name, .positions = {}};
    for (const size_t column : one.parent_columns) {
      const auto part = std::ranges::find_if(
          index.columns, [&](const sql::KeyColumn& key) { return one.parent->position(key.column) + 1 == column; });
      if (part != index.columns.end()) out.positions.push_back(static_cast<size_t>(part - index.columns.begin()) + 1);
    }
    if (out.positions.size() == one.parent_columns.size()) return out;
  }
  return {};
}

void referential_constraints(Rows& out, const Schema& schema) {
  for (const ConstraintView& one : declared_constraints(schema)) {
    if (one.parent == nullptr) continue;
    const std::string key = key_referred_to(one).name;
    out.add({place_beside(*one.table, one.name), place_beside(*one.parent, key), one.full ? "FULL" : "NONE",
             action_words(one.on_update), action_words(one.on_delete)});
    if (key.empty()) out.set("unique_constraint_name", {null});
  }
}

void key_column_usage(Rows& out, const Schema& schema) {
  for (const Constraint& one : standard_constraints(schema)) {
    const std::vector<size_t> positions = key_referred_to(one).positions;
    for (size_t i = 0; one.kind != 'c' && i < one.columns.size(); ++i)
      out.add({place_beside(*one.table, one.name), one.table->identity.place(), column_name(*one.table, one.columns[i]), i + 1,
               i < positions.size() ? positions[i] : null});
  }
}

}  // namespace

int64_t referenced_index(const ConstraintView& key) {
  for (const IndexView& index : key.parent == nullptr ? std::vector<IndexView>{} : indexes_of(*key.parent)) {
    std::vector<size_t> columns;
    for (size_t i = 0; i < index.keys; ++i) columns.push_back(key.parent->position(index.columns[i].column) + 1);
    if (index.unique && index.where.empty() && std::ranges::is_permutation(columns, key.parent_columns)) return index.oid;
  }
  return 0;
}

const Catalogs constraint_catalogs{
    {"pg_constraint", pg_constraint},
    {"table_constraints", table_constraints},
    {"check_constraints", check_constraints},
    {"domain_constraints", domain_constraints},
    {"constraint_column_usage", constraint_column_usage},
    {"constraint_table_usage", constraint_table_usage},
    {"referential_constraints", referential_constraints},
    {"key_column_usage", key_column_usage},
};

}  // namespace ddb::pg
