#include "sql/constraint/deferred_unique.hpp"

#include <fmt/ranges.h>
#include <sqlite3.h>

#include <algorithm>
#include <string>

#include "codec/row.hpp"
#include "sql/constraint/exclusion.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql {

void DeferredUnique::use_schema(const Schema& schema) { constraints_ = schema.derived<Constraints>(); }

DeferredUnique::Constraints::Constraints(const Schema& schema) {
  for (const auto& [id, table] : schema.tables) {
    for (const Index& index : table.indexes) {
      const IndexDescriptor& declared = descriptor_of(index);
      auto exclusion = declared.exclusion;
      if (!exclusion && !declared.is_deferrable()) continue;
      Known& known = by_index[index.id] = {.table = &table, .index = &index, .columns = {}, .immediate = !declared.is_deferred()};
      if (exclusion) known.immediate = !exclusion->deferred, known.reads = columns_read_by(*exclusion, table);
      else
        for (const KeyColumn& part : index.columns) known.columns.push_back(table.position(part.column));
      known.exclusion = std::move(exclusion);
      by_table.emplace(id, index.id);
    }
  }
}

/// DU1.
void DeferredUnique::on_change(uint64_t table, const RowView* before, const RowView* after) {
  if (after == nullptr) return;
  const auto [first, last] = constraints_->by_table.equal_range(table);
  for (auto at = first; at != last; ++at) {
    const Known& known = constraints_->by_index.at(at->second);
    std::vector<ValueView> values;
    bool same = before != nullptr;
    for (const uint32_t column : known.reads)
      same = same && codec::identical(column_value(*known.table, *before, column), column_value(*known.table, *after, column));
    for (const size_t column : known.columns) {
      values.push_back(after->values[column]);
      same = same && before->values[column] == values.back();
    }
    if (same || std::ranges::any_of(values, [](const ValueView& value) { return codec::is_null(value); })) continue;
    if (known.exclusion) values = row_identity(*known.table, *after);
    const auto key = keys_.try_emplace({at->second, codec::encode_row(0, values)}).first;
    if (key->second.empty()) std::ranges::transform(values, std::back_inserter(key->second), codec::to_owned);
    if (unseen_.empty() || unseen_.back() != &*key) unseen_.push_back(&*key);
  }
}

/// DU2.
Result<void> DeferredUnique::check() {
  for (const auto& key : keys_)
    if (auto checked = check_key(key); !checked) return checked;
  return {};
}

bool DeferredUnique::defer(std::string_view index, bool deferred) {
  const auto found =
      std::ranges::find_if(constraints_->by_index, [&](const auto& entry) { return same_name(entry.second.index->name, index); });
  if (found != constraints_->by_index.end()) said_.of_one[found->first] = deferred;
  return found != constraints_->by_index.end();
}

bool DeferredUnique::is_immediate(uint64_t index) const {
  const auto known = constraints_->by_index.find(index);
  if (known != constraints_->by_index.end() && known->second.exclusion && !known->second.exclusion->deferrable) return true;
  if (const auto said = said_.of_one.find(index); said != said_.of_one.end()) return !said->second;
  if (said_.of_all) return !*said_.of_all;
  return known != constraints_->by_index.end() && known->second.immediate;
}

bool DeferredUnique::has_immediate() const {
  return std::ranges::any_of(unseen_, [&](const auto* key) { return is_immediate(key->first.first); });
}

Result<void> DeferredUnique::check_immediate() {
  std::vector<const Keys::value_type*> waiting;
  for (const auto* const key : unseen_) {
    if (!is_immediate(key->first.first)) waiting.push_back(key);
    else if (auto checked = check_key(*key); !checked) return checked;
  }
  unseen_ = std::move(waiting);
  return {};
}

Result<void> DeferredUnique::check_key(const Keys::value_type& key) {
  const auto known = constraints_->by_index.find(key.first.first);
  if (known == constraints_->by_index.end()) return {};  // it has been dropped
  return known->second.exclusion ? check_excluded(known->second, key.second) : check_one(known->second, key.second);
}

Result<void> DeferredUnique::check_excluded(const Known& known, const std::vector<Value>& identity) {
  const auto found = find_conflict(*known.exclusion, db_, *known.table, identity);
  if (!found) return std::unexpected(found.error());
  if (found->empty()) return {};
  const auto& keys = known.exclusion->keys;
  const auto shown_keys = [&](size_t first) {
    std::vector<std::string> out;
    for (size_t place = 0; place < keys.size(); ++place) {
      const auto at = std::ranges::find(keys, place, &Exclusion::Key::place) - keys.begin();
      out.push_back(shown((*found)[first + static_cast<size_t>(at)]));
    }
    return out;
  };
  const bool told = !may_tell_ || std::ranges::all_of(known.reads, [&](uint32_t id) { return may_tell_(*known.table, id); });
  Error error{SqlState::exclusion_violation, "EXCLUDE constraint failed: " + known.index->name, "another row conflicts with it"};
  ErrorFacts facts{.name = known.index->name};
  if (told) {
    facts.values = shown_keys(0);
    facts.other_values = shown_keys(keys.size());
    error.hint = fmt::format("a row with ({}) conflicts with one with ({})", fmt::join(facts.values, ", "),
                             fmt::join(facts.other_values, ", "));
  }
  return std::unexpected(std::move(error).with(Cause::excluded_key, std::move(facts)));
}

Result<void> DeferredUnique::check_one(const Known& known, const std::vector<Value>& values) {
  std::string where;
  for (size_t i = 0; i < values.size(); ++i)
    where += (i == 0 ? "" : " AND ") + quote_name(known.table->columns[known.columns[i]].name) + " = ?" + std::to_string(i + 1) +
             collate_clause(known.index->columns[i].type_order);
  if (!known.index->where.empty()) where += " AND (" + known.index->where + ")";
  auto query = Query::prepare(db_, "SELECT 1 FROM main." + quote_name(known.table->name) + " WHERE " + where + " LIMIT 2");
  if (!query) return std::unexpected(query.error());
  for (size_t i = 0; i < values.size(); ++i) query->bind(static_cast<int>(i) + 1, codec::to_view(values[i]));
  int rc = query->step();
  if (rc == SQLITE_ROW) rc = query->step();
  if (rc == SQLITE_DONE) return {};
  if (rc != SQLITE_ROW) return std::unexpected(sqlite_error(db_));
  const bool told = !may_tell_ || std::ranges::all_of(known.columns, [&](size_t at) {
    return may_tell_(*known.table, known.table->columns[at].id);
  });
  ErrorFacts key = key_facts(*known.table, known.index);
  for (size_t i = 0; told && i < values.size(); ++i) key.values.push_back(shown(values[i]));
  return std::unexpected(duplicate_key_error(std::move(key)));
}

}  // namespace ddb::sql
