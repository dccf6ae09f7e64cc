#include "pg/define/partition_parts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "pg/define/names.hpp"
#include "pg/define/text.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/definition_text.hpp"
#include "sql/schema_text/index_descriptor.hpp"

namespace ddb::pg {

namespace {

using DeclaredKey = sql::TableDescriptor::ForeignKey;

bool is_shared_key(const DeclaredKey& key) { return key.name.ends_with(sql::shared_key_suffix); }
bool serves_partitions(const DeclaredKey& key) { return !key.condition.empty() || is_shared_key(key); }

/// Returns what follows FOREIGN KEY, also for the REFERENCES of a column.
std::string foreign_key_text(const DeclaredKey& key) {
  const sql::ParsedStatement s = sql::parse_statement(key.sql);
  return s.is(0, "FOREIGN") ? std::string{s.cut({2, s.tokens.size()})} : "(" + define::name_list(key.columns) + ") " + key.sql;
}

/// The condition of a default partition changes with its siblings. So an index of it that enforces nothing has all rows of the parent,
/// and need not be built again.
std::string loose_condition(const Partition& partition) {
  if (!partition.is_default()) return partition.condition;
  const std::vector<std::string> bounds = sql::bounds_in(partition.condition);
  std::string outer;
  for (size_t i = 0; i + 1 < bounds.size(); ++i) outer = sql::partition_condition(bounds[i], outer);
  return sql::partition_condition("1", outer);
}

/// Returns what follows CHECK, with its marks.
std::string check_text(const sql::TableDescriptor::Check& check) {
  if (check.valid) return check.expression;
  const std::string text = sql::with_validity(check.expression, false);
  return check.has_exceptions ? sql::with_exceptions(text) : text;
}

}  // namespace

OwnConstraint OwnConstraint::not_null(const std::string& rows, const std::string& filled) {
  return {rows, std::string{sql::own_not_null}, fmt::format("({} IS NOT NULL)", sql::quote_name(filled)), false, {}, filled};
}

std::string OwnConstraint::element() const {
  return fmt::format("CONSTRAINT {} {} {}", sql::quote_name(name), is_foreign_key ? "FOREIGN KEY" : "CHECK", text);
}

std::vector<std::string> OwnConstraint::root_elements() const {
  if (condition.empty()) return {element()};
  const sql::PartitionCheck check{condition, is_foreign_key ? "" : text};
  std::vector out{fmt::format("CONSTRAINT {} {}", sql::quote_name(stored), check.encode())};
  if (!is_foreign_key) return out;
  if (sql::decode_foreign_key(text).full)
    define::unsupported("MATCH FULL on a partition", "add the key to the partitioned table");
  out.push_back(OwnConstraint{"", stored + std::string{sql::partial_key_suffix}, text, true}.element());
  return out;
}

std::vector<OwnConstraint> plain_constraints(const sql::Schema& schema, const sql::Table& table) {
  const sql::TableDescriptor& declared = descriptor_of(table);
  const auto named = sql::named_constraints(table, sql::foreign_keys(schema, table));
  std::vector<OwnConstraint> out;
  for (size_t i = 0; i < declared.checks.size(); ++i)
    if (const auto& check = declared.checks[i]; !check.serves_partitions) out.push_back({"", named[i].name, check_text(check)});
  for (size_t i = 0; i < declared.foreign_keys.size(); ++i)
    if (const DeclaredKey& key = declared.foreign_keys[i]; !serves_partitions(key))
      out.push_back({"", named[declared.checks.size() + i].name, foreign_key_text(key), true});
  return out;
}

OwnConstraints::OwnConstraints(const sql::Schema& schema, const sql::Table& root) {
  for (Partition& child : children_of(schema, root.name)) children.push_back(std::move(child.condition));
  const sql::TableDescriptor& declared = descriptor_of(root);
  for (const auto& check : declared.checks) {
    const std::string name{sql::own_constraint_name(check.name)};
    if (check.serves_partitions && !check.partition) all.push_back({"", name, check.expression});
    if (!check.partition || check.partition->expression.empty()) continue;
    const std::string& text = check.partition->expression;
    all.push_back({check.partition->condition, name, text, false, check.name});
    if (name == sql::own_not_null) all.back().column = sql::parse_statement(text).name(1);
  }
  for (const DeclaredKey& key : declared.foreign_keys) {
    const std::string name{sql::own_constraint_name(key.name)}, text = foreign_key_text(key);
    if (!key.condition.empty())
      all.push_back({key.condition, name, text, true, key.name.substr(0, key.name.size() - sql::partial_key_suffix.size())});
    for (size_t i = 0; is_shared_key(key) && i < children.size(); ++i) all.push_back({children[i], name, text, true});
  }
}

std::string OwnConstraints::stored_name(const std::string& name) const {
  int64_t highest = 0;
  for (const OwnConstraint& one : all)
    if (sql::same_name(one.name, name)) highest = std::max<int64_t>(highest, std::strtoll(one.stored.c_str(), nullptr, 10));
  return fmt::format("{}${}", highest + 1, name);
}

void OwnConstraints::set_key(const std::string& condition, const sql::PartitionColumns& key, const std::string& check) {
  std::erase_if(all, [&](const OwnConstraint& one) { return one.condition == condition && one.is_partition_key(); });
  all.push_back({condition, key.constraint(), check});
}

void OwnConstraints::rebase(const std::string& from, const std::string& to) {
  std::ranges::replace(children, from, to);
  for (OwnConstraint& one : all)
    if (sql::is_within(one.condition, from)) one.condition = sql::rebased_condition(one.condition, from, to);
}

void OwnConstraints::remove(const std::string& condition) {
  std::erase(children, condition);
  std::erase_if(all, [&](const OwnConstraint& one) { return sql::is_within(one.condition, condition); });
}

std::string OwnConstraints::create_text(const sql::Table& root) && {
  sql::TableText text{root};
  for (const auto& check : descriptor_of(root).checks)
    if (check.serves_partitions) text.omit_constraint(check);
  for (const DeclaredKey& key : descriptor_of(root).foreign_keys)
    if (serves_partitions(key)) text.omit_constraint(key);

  const auto may_share = [&](const OwnConstraint& one) {
    return one.is_foreign_key && one.stored.empty() && std::ranges::count(children, one.condition) > 0;
  };
  std::map<std::string, size_t> sharers;
  for (const OwnConstraint& one : all)
    if (may_share(one)) ++sharers[one.element()];
  std::ranges::stable_partition(all, &OwnConstraint::is_partition_key);  // a row without a partition fails there
  for (OwnConstraint& one : all) {
    if (may_share(one) && sharers.at(one.element()) == children.size()) {
      if (one.condition != children.front()) continue;
      one.condition.clear(), one.name += sql::shared_key_suffix;
    }
    if (one.stored.empty()) one.stored = stored_name(one.name);
    for (const std::string& element : one.root_elements()) text.add_constraint(element);
  }
  return text.print();
}

std::vector<sql::Index> own_indexes(const sql::Table& root, const Partition& partition) {
  const std::string loose = loose_condition(partition);
  std::vector<sql::Index> out;
  for (const sql::Index& index : root.indexes) {
    auto where = sql::own_condition(index.where, partition.condition);
    if (!where) where = sql::own_condition(index.where, loose);
    if (!where) continue;
    sql::Index& own = out.emplace_back(index);
    own.where = *std::move(where);
    own.sql = moved_index(index.sql, index.name, partition.name, own.where);
  }
  return out;
}

std::string moved_index(std::string_view create, const std::string& name, const std::string& table, const std::string& where) {
  const sql::ParsedStatement s = sql::parse_statement(create);
  const sql::TokenSpan keys = sql::element_list(s);
  return fmt::format("{} {} ON {} {}{}", s.cut({0, s.head.name.first}), sql::quote_name(name), sql::quote_name(table),
                     s.cut({keys.first - 1, keys.last + 1}), where.empty() ? "" : " WHERE " + where);
}

std::string index_on_root(std::string_view create, const Partition& partition) {
  const sql::ParsedStatement s = sql::parse_statement(create);
  const auto index = sql::IndexDescriptor::decode(create);
  const bool enforces = s.is(1, "UNIQUE") || index.is_deferrable() || index.exclusion;
  const std::string own = index.where.empty() ? "" : fmt::format(" AND ({})", index.where);
  return moved_index(create, s.own_name(s.head.name), partition.root,
                     (enforces ? partition.condition : loose_condition(partition)) + own);
}

std::string key_as_index(const std::string& name, const std::string& table, const std::vector<std::string>& terms,
                         const sql::IndexWords& words, bool primary) {
  return fmt::format("CREATE UNIQUE INDEX {} ON {} ({}{}{})", sql::quote_name(name), sql::quote_name(table),
                     fmt::join(terms, ", "), sql::Uniqueness{sql::Uniqueness::Role::constraint, false, primary}.encode(),
                     words.encode());
}

std::string without_unvalidated(const sql::Table& table) {
  sql::TableText text{table};
  for (const auto& check : descriptor_of(table).checks)
    if (check.has_exceptions) text.omit_constraint(check);  // only these let a change find a row that violates them
  for (const DeclaredKey& key : descriptor_of(table).foreign_keys)
    if (!key.valid) text.omit_constraint(key);
  return text.print();
}

void check_default_actions(const Partition& partition, const std::vector<OwnConstraint>& constraints) {
  for (const OwnConstraint& one : constraints) {
    if (!one.is_foreign_key || one.condition != partition.condition) continue;
    const DeclaredKey key = sql::decode_foreign_key(one.text);
    if (key.on_delete != sql::KeyAction::set_default && key.on_update != sql::KeyAction::set_default) continue;
    for (const auto& [column, value] : partition.defaults)
      if (is_named(key.columns, column))
        define::unsupported(
            fmt::format(R"(SET DEFAULT in a foreign key of partition "{}", whose column "{}" has its own DEFAULT,)",
                        partition.name, column),
            "give the column the same DEFAULT in the partitioned table");
  }
}

std::vector<std::string> partition_sequences(const sql::Schema& schema, const std::string& relation, std::string_view column) {
  std::vector<Partition> all = partitions_of(schema, relation);
  if (auto named = Partition::find(schema, relation)) all.push_back(*std::move(named));
  std::vector<std::string> out;
  for (const Partition& partition : all) {
    for (const auto& [name, value] : partition.defaults) {
      const auto found = sql::find_sequence(schema, sql::drawn_by({.name = {}, .type = {}, .default_sql = value, .missing = {}}));
      const bool is_owned = found && !found->of_key() && found->sequence.owned;
      if (is_owned && (column.empty() || sql::same_name(name, column)) && !is_named(out, found->table->name))
        out.push_back(found->table->name);
    }
  }
  return out;
}

}  // namespace ddb::pg
