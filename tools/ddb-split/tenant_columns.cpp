#include "tenant_columns.hpp"

#include <algorithm>
#include <cctype>

#include "sql/schema/foreign_key.hpp"

namespace ddb::split {

namespace {

/// Gives shopId and shop_id the same spelling.
std::string folded_name(std::string_view name) {
  std::string folded;
  for (const char c : name) {
    if (c != '_') folded += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  }
  return folded;
}

/// The folded names that other tables would give to a column that refers to this one.
std::vector<std::string> referring_names(const TenantColumn& key) {
  const std::string column = folded_name(key.column->name), table = folded_name(key.table->name);
  std::vector<std::string> names{table + column};
  if (table.ends_with('s')) names.push_back(table.substr(0, table.size() - 1) + column);
  if (table.ends_with("ies")) names.push_back(table.substr(0, table.size() - 3) + "y" + column);
  const bool is_generic = column == "id" || column == "uuid" || column == "guid";
  if (!is_generic && (column.ends_with("id") || key.table->key_columns().size() > 1)) names.push_back(column);
  return names;
}

bool can_join(const sql::Table& table) { return !table.text && !table.group; }

class ColumnGraph {
 public:
  explicit ColumnGraph(const sql::Schema& schema) {
    for (const auto& [id, table] : schema.tables) {
      for (const sql::Column& column : table.columns) {
        const std::string_view name = column.name;
        for (size_t at = 0; at < name.size(); ++at) {
          if (at == 0 || name[at - 1] == '_') by_suffix_[folded_name(name.substr(at))].push_back({&table, &column});
        }
      }
    }
    for (const sql::ForeignKey& key : sql::foreign_keys(schema)) {
      for (size_t i = 0; key.parent != nullptr && !key.mismatch && i < key.parent_columns.size(); ++i)
        children_[&key.parent->columns.at(key.parent_columns[i])].push_back(
            {key.child, &key.child->columns.at(key.child_columns[i])});
    }
  }

  /// The columns that refer to `root`, directly or not. Each name and foreign key serves only the first root that reaches it.
  GroupCandidate take(std::string name, const TenantColumn& root) {
    std::vector<TenantColumn> found{root};
    const auto take_all = [&](auto entry) {
      if (entry) found.insert(found.end(), entry.mapped().begin(), entry.mapped().end());
    };
    for (const std::string& referring : referring_names(root)) take_all(by_suffix_.extract(referring));
    for (size_t i = 0; i < found.size(); ++i) take_all(children_.extract(found[i].column));
    const auto rank = [](const TenantColumn& one) { return std::pair{!one.leads_key(), one.column->name.size()}; };
    GroupCandidate candidate{std::move(name)};
    for (const TenantColumn& one : found) {
      const bool is_alike = one.column->affinity == root.column->affinity && one.column->collation == root.column->collation;
      if (!is_alike || !can_join(*one.table) || one.column->generated != sql::Generated::no) continue;
      TenantColumn& member = candidate.members.try_emplace(one.table->id, one).first->second;
      if (rank(one) < rank(member)) member = one;
    }
    return candidate;
  }

 private:
  std::map<std::string, std::vector<TenantColumn>> by_suffix_;
  std::map<const sql::Column*, std::vector<TenantColumn>> children_;
};

}  // namespace

std::vector<GroupCandidate> find_group_candidates(const sql::Schema& schema) {
  ColumnGraph graph{schema};
  std::vector<GroupCandidate> candidates;
  // First the tables that list tenants. Where there is none, the tenant still begins keys or indexes.
  for (const bool lists_tenants : {true, false}) {
    for (const auto& entry : schema.tables) {
      const sql::Table& table = entry.second;
      const auto try_first_of = [&](const std::vector<sql::KeyColumn>& key) {
        const sql::Column* const column = key.empty() ? nullptr : table.column(key.front().column);
        if (column == nullptr) return;
        GroupCandidate candidate = graph.take(lists_tenants ? table.name : column->name, {&table, column});
        if (candidate.members.size() > 1) candidates.push_back(std::move(candidate));
      };
      if (lists_tenants == (table.key_columns().size() == 1)) try_first_of(table.key_columns());
      for (size_t i = 0; !lists_tenants && i < table.indexes.size(); ++i) try_first_of(table.indexes[i].columns);
    }
  }
  return candidates;
}

}  // namespace ddb::split
