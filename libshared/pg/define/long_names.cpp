#include "pg/define/long_names.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "pg/define/names.hpp"
#include "pg/parse/folding.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/utf8.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

namespace {

constexpr size_t cut_name_max = 63;
constexpr size_t cut_name_min = cut_name_max - 3;  // no character is split

std::string_view cut_name(std::string_view name, size_t size = cut_name_max) {
  while (size > 0 && size < name.size() && !begins_character(name[size])) --size;
  return name.substr(0, size);
}

/// In a name that it makes up, table_columns_label, PostgreSQL keeps the label and shortens the longer of the other parts.
/// Empty: the name is not of that form.
std::string shortened_name(std::string_view name, std::string_view table) {
  constexpr size_t label_max = 8;
  const size_t last = name.rfind('_');
  if (!name.starts_with(std::string{table} + "_") || name.size() - last > label_max) return {};
  const std::string_view columns = name.substr(table.size(), last - table.size()), label = name.substr(last);
  size_t first = table.size(), second = columns.size();
  while (first + second + label.size() > cut_name_max) --(first >= second ? first : second);
  return fmt::format("{}{}{}", cut_name(table, first), cut_name(columns, second), label);
}

/// The names in a schema that are long, or may have been cut.
class LongNames {
 public:
  LongNames(const sql::Schema& schema, bool with_constraints) : schema_{schema} {
    for (const auto& [id, table] : schema.tables) {
      add(table.name);
      for (const sql::Column& column : table.columns) add(column.name);
      for (const sql::Index& index : table.indexes) add(index.name, table.name);
      if (with_constraints) add_constraints(table);
    }
    for (const auto& [id, view] : schema.objects()) add(view.name);
    for (const auto& [id, trigger] : schema.triggers) add(trigger.identity.name);
    for (const auto& [id, policy] : schema.policies) add(policy.name);
  }

  std::string_view meant_by(const std::string& name, bool cuts) const {
    if (known_.contains(name)) return name;
    const std::string cut{cut_name(name)};
    if (known_.contains(cut)) return cut_name(name);
    const auto whole = wholes_.find(cuts ? cut : name);
    if (whole != wholes_.end() && whole->second.size() == 1) return *whole->second.begin();
    return cuts ? cut_name(name) : name;
  }

 private:
  void add(std::string_view stored, std::string_view table = {}) {
    if (stored.size() < cut_name_min) return;
    const std::string_view name = place_of(schema_, stored).name;
    known_.emplace(stored);
    known_.emplace(name);
    if (name.size() <= cut_name_max) return;
    wholes_[std::string{cut_name(name)}].emplace(name);
    if (!table.empty()) wholes_[shortened_name(name, place_of(schema_, table).name)].emplace(name);
  }

  void add_constraints(const sql::Table& table) {
    const sql::ParsedStatement s = sql::parse_statement(table.sql);
    add(table.name + "_pkey", table.name);
    for (const sql::NamedConstraint& one : sql::named_constraints(table, sql::foreign_keys(schema_, table)))
      add(one.name, table.name);
    for (const size_t name : descriptor_of(table).constraint_names) add(s.name(name));
  }

  const sql::Schema& schema_;
  std::set<std::string> known_;
  std::map<std::string, std::set<std::string>> wholes_;  // by their short forms
};

bool names_constraint(const Node& node) {
  return node.is("ConstraintsSetStmt") || node.peek("conname") || node.peek("subtype").text().ends_with("Constraint") ||
         node.peek("renameType").text() == "OBJECT_TABCONSTRAINT" || node.peek("objtype").text() == "OBJECT_TABCONSTRAINT" ||
         std::ranges::any_of(node, names_constraint);
}

/// Spares most statements their tokens.
bool may_have_long_name(std::string_view text) {
  size_t run = 0;
  bool is_quoted = false;
  return std::ranges::any_of(text, [&](char c) {
    is_quoted = is_quoted != (c == '"');
    run = is_quoted || static_cast<unsigned char>(c) >= '0' ? run + 1 : 0;
    return run >= cut_name_min;
  });
}

}  // namespace

std::string cut_generated_name(const sql::Schema& schema, std::string_view table, const std::string& usual,
                               const std::function<bool(const std::string&)>& is_taken) {
  const Place place = place_of(schema, table);
  const std::string whole = std::string{place.name} + usual.substr(table.size());
  if (whole.size() <= cut_name_max) return {};
  const auto cut = [&](const std::string& name) {
    return sql::stored_name_of(schema, {place.schema, shortened_name(name, place.name)});
  };
  return cut(free_name(whole, [&](const std::string& name) {
    return !sql::stored_spelling(schema, cut(name)).empty() || (is_taken && is_taken(cut(name)));
  }));
}

std::optional<std::string> with_known_lengths(const Node& root, const Reading& reading) {
  if (!may_have_long_name(reading.text)) return std::nullopt;
  const bool has_variables = reading.variables != nullptr && is_query(reading.text);  // whose names and offsets have to stay
  std::optional<LongNames> names;
  std::string text = with_fitted_names(reading.text, cut_name_min, [&](const std::string& name) {
    if (!names) names.emplace(reading.schema, names_constraint(root));
    const std::string_view whole = names->meant_by(name, false), cut = names->meant_by(name, true);
    const std::string_view meant =
        has_variables || whole == cut || reading.strictness.allows(sql::Leniency::long_name) ? whole : cut;
    return has_variables && meant.size() > name.size() ? name : std::string{meant};
  });
  return text == reading.text ? std::nullopt : std::optional{std::move(text)};
}

}  // namespace ddb::pg
