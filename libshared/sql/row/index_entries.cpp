#include "sql/row/index_entries.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "codec/group_key.hpp"
#include "codec/row.hpp"
#include "env/limits.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/row/collation_versions.hpp"
#include "sql/row/dual_write.hpp"
#include "sql/row/row_expressions.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/row/token_entries.hpp"

namespace ddb::sql {

using codec::BlobView;
using codec::is_null;

/// GR5, GR12: equal values of a unique index must have one key, whichever rows they are of.
bool is_in_group(const Table& table, const Index& index) {
  if (!table.group || index.tokens != Tokens::none) return false;
  return table.group->tenant == 0 ? !index.unique : index.columns.front() == table.key_columns().front();
}

Bytes index_prefix(const Table& table, const Index& index) {
  if (is_in_group(table, index)) return codec::logical_prefix({table.group->id, table.id, index.id, table.group->tenant == 0 ? 1 + index.columns.size() : 0});
  Bytes prefix;
  codec::append_key_prefix(prefix, table.id, index.id);
  return prefix;
}

Result<EntryReader> EntryReader::open(const Table& table, const Index& index, BytesView key, BytesView value) {
  EntryReader entry;
  const auto bad = [&] {
    return fail(Code::bad_data, "an entry of index " + index.name + " of table " + table.name + " is damaged");
  };
  uint64_t ids[2];
  if (!codec::take_key_prefix(key, ids[0], ids[1])) return bad();
  for (const auto& column : index.columns) {
    auto part = take_key_value(key, column, affinity_of(table, column));
    if (!part) return bad();
    entry.index_values.push_back(std::move(*part));
  }
  entry.row_parts = Bytes{key};
  codec::RowReader reader;
  if (!value.empty() && !reader.open(value)) return bad();
  const uint32_t cells = value.empty() ? 0 : reader.cells();
  uint32_t at = 0;
  if (const auto cell = cells > at ? reader.cell(at) : ValueView{}; cell && std::holds_alternative<BlobView>(*cell))
    entry.row_parts = Bytes{std::get<BlobView>(*cell).bytes};
  if (entry.row_parts.empty()) return bad();

  BytesView parts = entry.row_parts;
  for (const auto& column : table.key_columns()) {
    auto part = take_key_value(parts, column, affinity_of(table, column));
    if (!part) return bad();
    entry.key_values.push_back(std::move(*part));
  }
  for (auto* values : {&entry.index_values, &entry.key_values}) {
    for (auto& exact : *values) {
      if (++at >= cells) break;
      const auto cell = reader.cell(at);
      if (!cell) return bad();
      if (!is_null(*cell)) exact = to_owned(*cell);
    }
  }
  return entry;
}

Result<Bytes> row_key_of_entry(const Table& table, const Index& index, BytesView entry_key, BytesView entry_value) {
  const auto entry = EntryReader::open(table, index, entry_key, entry_value);
  if (!entry) return std::unexpected(entry.error());
  return row_prefix(table) + entry->row_parts;
}

Result<void> make_entry(const Table& table, const Index& index, std::span<const ValueView> values, const RowView& row, BytesView row_parts,
                        IndexEntry& entry) {
  entry.index = &index;
  entry.key.clear();
  entry.value.clear();
  if (table.group) entry.key += index_prefix(table, index);
  else codec::append_key_prefix(entry.key, table.id, index.id);
  const bool has_null = append_parts(entry.key, index.columns, values);
  entry.unique = index.unique && !has_null;
  if (!entry.unique) entry.key.append(row_parts);
  if (entry.key.size() > env::user_key_bytes_max) return codec::check_key_length(entry.key, "index " + index.name);

  std::vector<ValueView> cells;  // without the NULLs at their end
  if (entry.unique) cells.emplace_back(BlobView{row_parts});
  size_t next = 1;
  const auto add_inexact = [&](const KeyColumn& column, const ValueView& value) {
    if (!key_yields(value, column, affinity_of(table, column))) {
      cells.resize(next);
      cells.push_back(value);
    }
    ++next;
  };
  for (size_t i = 0; i < index.columns.size(); ++i) add_inexact(index.columns[i], values[i]);
  for (const auto& column : table.key_columns()) add_inexact(column, column_value(table, row, column.column));
  if (!cells.empty()) codec::append_row(entry.value, 0, cells);
  return {};
}

struct RowWriter::Impl {
  const Table& table;
  std::unique_ptr<RowExpressions> expressions;  // of all indexes with entries, in order; null: there are none
  std::unique_ptr<RowWriter> second;            // of Table::second; null: there is none
  std::unique_ptr<DualWrite> other;             // of Table::other; the same
  Bytes prefix = row_prefix(table);
  std::map<uint64_t, std::unique_ptr<TokenMaker>> token_makers{};  // by index id
  bool has_freed = false;

  Result<void> add_tokens(const Index& index, std::span<const ValueView> values, BytesView row_parts, std::vector<IndexEntry>& to) {
    auto tokens = token_makers.at(index.id)->entries(values, row_parts);
    if (!tokens) return std::unexpected(tokens.error());
    for (auto& [key, value] : tokens->entries) to.push_back({.index = &index, .key = std::move(key), .value = std::move(value)});
    return {};
  }

  bool has_counterparts() const { return other != nullptr && other->has_own_rows(); }

  /// SC8: the indexes that the other schema alone has, of the same stored rows.
  Result<void> add_others(BytesView key, BytesView value, std::vector<IndexEntry>& to) {
    return other == nullptr || has_counterparts() ? Result<void>{} : other->add_entries(key, value, to);
  }
  /// The same of a row that is new.
  Result<void> add_others_of_new(BytesView key, BytesView value, std::vector<IndexEntry>& to) {
    if (other == nullptr || has_counterparts()) return {};
    if (auto taken = other->check(key, value); !taken) return taken;
    return other->add_entries(key, value, to);
  }

  bool adds_to_second() const { return second != nullptr && table.second_state != IndexState::delete_only; }

  Result<std::vector<Value>> evaluate(const RowView& row) {
    if (expressions == nullptr) return std::vector<Value>{};
    return expressions->evaluate(row);
  }

  /// The entries of `indexes` that a row has, given what its expressions came to.
  Result<std::vector<IndexEntry>> entries(const RowView& row, BytesView key, auto&& wanted) {
    std::vector<IndexEntry> found;
    if (table.indexes.empty()) return found;
    const auto computed = evaluate(row);
    if (!computed) return std::unexpected(computed.error());
    found.reserve(table.indexes.size());
    auto expression = computed->begin();
    std::vector<ValueView> values;
    for (const auto& index : table.indexes) {
      if (!index.has_entries()) continue;
      bool holds = true;
      if (!index.where.empty()) holds = is_true(*expression++);
      values.clear();
      for (const auto& column : index.columns) {
        const bool computes = column.column == expression_column;
        values.push_back(computes ? to_view(*expression++) : column_value(table, row, column.column));
      }
      if (!holds || !wanted(index)) continue;
      if (index.tokens != Tokens::none) {
        const auto added = add_tokens(index, table.text ? row.values : values, key.substr(prefix.size()), found);
        if (!added) return std::unexpected(added.error());
        continue;
      }
      const auto made = make_entry(table, index, values, row, key.substr(prefix.size()), found.emplace_back());
      if (!made) return std::unexpected(made.error());
    }
    return found;
  }

  static bool is_true(const Value& value) {
    const auto* integer = std::get_if<int64_t>(&value);
    return integer != nullptr && *integer != 0;
  }
};

RowWriter::RowWriter(std::unique_ptr<Impl> impl) : impl_{std::move(impl)} {}
RowWriter::RowWriter(RowWriter&&) noexcept = default;
RowWriter& RowWriter::operator=(RowWriter&&) noexcept = default;
RowWriter::~RowWriter() = default;

Result<RowWriter> RowWriter::open(const Table& table, const Numbering& number) {
  if (auto can = can_compute_keys(table); !can) return std::unexpected(can.error());
  std::vector<std::string> expressions;
  for (const auto& index : table.indexes) {
    if (!index.has_entries()) continue;
    if (auto can = can_evaluate(index); !can) return std::unexpected(can.error());
    if (!index.where.empty()) expressions.push_back("(" + index.where + ") IS TRUE");
    // A key may fail for the rows that the condition excludes.
    for (const auto& column : index.columns)
      if (column.column == expression_column)
        expressions.push_back(index.where.empty() ? column.expression
                                                  : "CASE WHEN (" + index.where + ") THEN (" + column.expression + ") END");
  }
  auto impl = std::make_unique<Impl>(Impl{.table = table, .expressions = nullptr, .second = nullptr, .other = nullptr});
  if (!expressions.empty()) {
    auto opened = RowExpressions::open(table, std::move(expressions));
    if (!opened) return std::unexpected(opened.error());
    impl->expressions = std::move(*opened);
  }
  for (const auto& index : table.indexes) {
    if (index.tokens == Tokens::none) continue;
    auto maker = TokenMaker::open(table, index);
    if (!maker) return std::unexpected(maker.error());
    impl->token_makers[index.id] = *std::move(maker);
  }
  for (const Table& other : table.second) {
    auto opened = open(other);
    if (!opened) return opened;
    impl->second = std::make_unique<RowWriter>(std::move(*opened));
  }
  if (!table.other.empty()) {
    auto opened = DualWrite::open(table, number);
    if (!opened) return std::unexpected(opened.error());
    impl->other = *std::move(opened);
  }
  return RowWriter{std::move(impl)};
}

Result<std::vector<IndexEntry>> RowWriter::entries(const RowView& row) {
  const auto key = row_key(impl_->table, row);
  if (!key) return std::unexpected(key.error());
  return impl_->entries(row, *key, [](const Index&) { return true; });
}

Result<std::vector<IndexEntry>> RowWriter::claims(const RowView& row) {
  auto key = row_key(impl_->table, row);
  if (!key) return std::unexpected(key.error());
  auto entries = impl_->entries(row, *key, [](const Index& index) { return index.unique && index.state != IndexState::delete_only; });
  if (!entries) return entries;
  std::erase_if(*entries, [](const IndexEntry& entry) { return !entry.unique; });
  entries->insert(entries->begin(), IndexEntry{.index = nullptr, .key = std::move(*key), .value = {}, .unique = true});
  return entries;
}

namespace {

void add(const IndexEntry& entry, WriteBuffer& buffer) {
  if (entry.index->state == IndexState::delete_only) return;
  if (entry.unique) {
    buffer.insert(entry.key, entry.value);
  } else {
    buffer.put(entry.key, entry.value);
  }
}

/// They are in order already, but for those of a migration's other side.
void sort_by_key(std::vector<IndexEntry>& entries) {
  if (!std::ranges::is_sorted(entries, {}, &IndexEntry::key)) std::ranges::sort(entries, {}, &IndexEntry::key);
}

/// FT2: by key, because an index may have many entries of one row.
const IndexEntry* same_key(const std::vector<IndexEntry>& sorted, const Bytes& key) {
  const auto at = std::ranges::lower_bound(sorted, key, {}, &IndexEntry::key);
  return at == sorted.end() || at->key != key ? nullptr : &*at;
}

}  // namespace

Result<Bytes> value_that_fits(const Table& table, const RowView& row, BytesView previous) {
  Bytes value = row_value(table, row, previous);
  if (value.size() <= env::row_bytes_max) return value;
  return fail(Code::too_long, fmt::format("a row of table {} takes {} bytes, and the limit is {}", table.name, value.size(), env::row_bytes_max),
              "cut what is in it into several rows");
}

Result<void> RowWriter::insert(const RowView& row, WriteBuffer& buffer) {
  auto key = row_key(impl_->table, row);
  if (!key) return std::unexpected(key.error());
  auto entries = impl_->entries(row, *key, [](const Index&) { return true; });
  if (!entries) return std::unexpected(entries.error());
  auto value = value_that_fits(impl_->table, row, {});
  if (!value) return std::unexpected(value.error());
  if (auto more = impl_->add_others_of_new(*key, *value, *entries); !more) return more;
  buffer.insert(*key, *std::move(value));
  for (const auto& entry : *entries) add(entry, buffer);
  if (impl_->has_counterparts()) return impl_->other->insert(row, buffer);
  return impl_->adds_to_second() ? impl_->second->insert(row, buffer) : Result<void>{};
}

Result<std::optional<Bytes>> RowWriter::counterpart_key(const RowView& row) const {
  if (!impl_->has_counterparts()) return std::optional<Bytes>{};
  auto key = impl_->other->key_of(row);
  return key ? Result<std::optional<Bytes>>{*std::move(key)} : std::unexpected(key.error());
}

Result<void> RowWriter::erase(const RowView& row, WriteBuffer& buffer, const StoredRow& stored) {
  auto key = row_key(impl_->table, row);
  if (!key) return std::unexpected(key.error());
  auto entries = impl_->entries(row, *key, [](const Index&) { return true; });
  if (!entries) return std::unexpected(entries.error());
  if (auto more = impl_->add_others(*key, stored.value, *entries); !more) return more;
  buffer.erase(*key);
  for (const auto& entry : *entries) buffer.erase(entry.key);
  if (impl_->has_counterparts()) return impl_->other->erase(row, stored.counterpart, buffer);
  return impl_->second != nullptr ? impl_->second->erase(row, buffer) : Result<void>{};
}

bool RowWriter::has_freed() const { return impl_->has_freed; }

Result<void> RowWriter::update(const RowView& before, const StoredRow& stored, const RowView& after, WriteBuffer& buffer) {
  const BytesView previous = stored.value;
  const auto all = [](const Index&) { return true; };
  const auto old_key = row_key(impl_->table, before);
  if (!old_key) return std::unexpected(old_key.error());
  auto old_entries = impl_->entries(before, *old_key, all);
  if (!old_entries) return std::unexpected(old_entries.error());
  const auto stays = [&](const KeyColumn& part) {
    const ValueView value = column_value(impl_->table, before, part.column);
    return !std::holds_alternative<double>(value) && value == column_value(impl_->table, after, part.column);  // 0.0 equals -0.0
  };
  const bool keeps_key = before.rowid == after.rowid && std::ranges::all_of(impl_->table.key_columns(), stays);
  const auto new_key = keeps_key ? old_key : row_key(impl_->table, after);
  if (!new_key) return std::unexpected(new_key.error());
  auto new_entries = impl_->entries(after, *new_key, all);
  if (!new_entries) return std::unexpected(new_entries.error());

  auto made = value_that_fits(impl_->table, after, previous);
  if (!made) return std::unexpected(made.error());
  Bytes value = *std::move(made);
  if (auto more = impl_->add_others(*old_key, previous, *old_entries); !more) return more;
  if (auto more = impl_->add_others_of_new(*new_key, value, *new_entries); !more) return more;
  impl_->has_freed = *old_key != *new_key;
  if (*old_key != *new_key) {  // also for another tenant (GR10)
    buffer.erase(*old_key);
    buffer.insert(*new_key, std::move(value));
  } else if (value != previous) {
    buffer.put(*new_key, std::move(value));
  }
  sort_by_key(*old_entries);
  sort_by_key(*new_entries);
  for (const auto& entry : *old_entries) {
    if (same_key(*new_entries, entry.key) != nullptr) continue;
    buffer.erase(entry.key);
    impl_->has_freed = impl_->has_freed || entry.unique;
  }
  for (const auto& entry : *new_entries) {
    const auto* old = same_key(*old_entries, entry.key);
    if (old == nullptr) {
      add(entry, buffer);
    } else if (old->value != entry.value && entry.index->state != IndexState::delete_only) {
      buffer.put(entry.key, entry.value);
    }
  }
  if (impl_->has_counterparts()) return impl_->other->update(before, after, stored.counterpart, buffer);
  // What is stored of the second row is not known here; what is not to be added must at least not stay as it was.
  if (impl_->adds_to_second()) return impl_->second->update(before, {}, after, buffer);
  return impl_->second != nullptr ? impl_->second->erase(before, buffer) : Result<void>{};
}

namespace {

std::string column_name(const Table& table, const KeyColumn& column) {
  const Column* found = table.column(column.column);
  return found == nullptr ? "rowid" : found->name;
}

}  // namespace

ErrorFacts key_facts(const Table& table, const Index* index) {
  ErrorFacts key{.table = table.name};
  const auto& columns = index == nullptr ? table.declared_key() : index->columns;
  if (index != nullptr && ((index->has_expressions() && index->where.empty()) || std::ranges::count(columns, expression_column, &KeyColumn::column) > 0)) {
    key.name = index->name;
    return key;
  }
  if (index != nullptr && !index->where.empty()) key.name = index->name;  // several partial indexes may have the same columns
  for (const auto& column : columns) key.columns.push_back(column_name(table, column));
  return key;
}

std::string shown_columns(const Table& table, const Index& index) { return shown_key(key_facts(table, &index)); }

/// The table and the index that have such keys; nullptr for both: none.
static std::pair<const Table*, const Index*> index_of_key(const Schema& schema, BytesView key) {
  uint64_t table_id = 0;
  uint64_t index_id = 0;
  if (!codec::take_key_prefix(key, table_id, index_id) || index_id == 0) return {};
  const auto at = schema.tables.find(table_id);
  const Table* const table = at == schema.tables.end() ? nullptr : at->second.holding(index_id);
  if (table == nullptr || table->rows == index_id) return {};
  return {table, table->index(index_id)};
}

bool is_entry_key(const Schema& schema, BytesView key) { return index_of_key(schema, key).second != nullptr; }

std::optional<Bytes> row_key_of_entry(const Schema& schema, BytesView entry_key, BytesView entry_value) {
  const auto [table, index] = index_of_key(schema, entry_key);
  if (index == nullptr) return std::nullopt;
  auto key = row_key_of_entry(*table, *index, entry_key, entry_value);
  return key ? std::optional{*std::move(key)} : std::nullopt;
}

std::optional<Error> unique_violation(const Schema& schema, BytesView key, const MayTell& may_tell) {
  const Bytes whole{key};
  uint64_t table_id = 0;
  uint64_t index_id = 0;
  if (!codec::take_key_prefix(key, table_id, index_id)) return std::nullopt;
  const auto at = schema.tables.find(table_id);
  if (at == schema.tables.end()) return std::nullopt;
  if (at->second.holding(index_id) == nullptr) return std::nullopt;
  const Table& table = *at->second.holding(index_id);
  const Index* index = table.index(index_id);
  const auto& columns = index == nullptr ? table.declared_key() : index->columns;
  if (index == nullptr && table.prepends_tenant()) codec::skip_key_part(key);
  ErrorFacts facts = key_facts(table, index);
  for (const auto& column : columns) {
    const auto value = take_key_value(key, column, affinity_of(table, column));
    if (!value) return std::nullopt;
    facts.values.push_back(shown(*value));
  }
  const bool told = !may_tell || std::ranges::all_of(columns, [&](const KeyColumn& one) { return may_tell(table, one.column); });
  if (!told) facts.values.clear();
  Error error = duplicate_key_error(std::move(facts));
  error.detail = whole;
  return error;
}

}  // namespace ddb::sql
