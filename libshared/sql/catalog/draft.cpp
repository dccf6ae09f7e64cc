#include "sql/catalog/draft.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/assert.hpp"
#include "sql/change/restated_schema.hpp"
#include "sql/numbering/given_numbers.hpp"
#include "sql/parse/head.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema/index_kinds.hpp"
#include "sql/schema/partition_index.hpp"

namespace ddb::sql {

namespace {

constexpr uint64_t ids_min = 16;  // of one block: small ids make short keys
constexpr uint64_t ids_max = 4096;

/// Tables that have got a column: what rows they hold matters.
std::vector<std::string> grown(const Schema& before, const Schema& after) {
  std::vector<std::string> names;
  for (const auto& [id, table] : before.tables) {
    const auto at = after.tables.find(id);
    if (at != after.tables.end() && at->second.next_column_id != table.next_column_id) names.push_back(table.name);
  }
  return names;
}

/// A rollback to a savepoint brings back the tables and indexes that were dropped since, and the stores must not erase those.
void erase_spans_in_use(std::vector<env::KeySpan>& spans, const Schema& schema) {
  std::set<std::pair<Bytes, Bytes>> in_use;
  for (const auto& [id, table] : schema.tables) {
    std::vector<env::KeySpan> own = row_and_index_spans(table);
    add_spans(table, own);
    for (env::KeySpan& span : own) in_use.emplace(std::move(span.start), std::move(span.end));
  }
  std::erase_if(spans, [&](const env::KeySpan& span) { return in_use.contains({span.start, span.end}); });
}

}  // namespace

Result<ShadowCatalog*> Draft::shadow() {
  if (shadow_ == nullptr) {
    auto opened = drafts_.shadows().open(*schema_);
    if (auto loaded = rebased_ ? opened->load() : Result<void>{}; !loaded) return std::unexpected(loaded.error());
    shadow_ = std::move(opened);
  }
  return shadow_.get();
}

/// An object takes one id, and so does each constraint that has an index: none has more than it has words.
Result<void> Draft::ensure_ids(size_t count) {
  const std::vector<IdBlock>& blocks = ticket_.record.ids;
  if (!blocks.empty() && next_id_ + count <= blocks.back().end) return {};
  const uint64_t wanted = blocks.empty() ? ids_min : std::min(ids_max, 2 * (blocks.back().end - blocks.back().first));
  const auto ids = drafts_.reserve(ticket_, std::max<uint64_t>(wanted, count));
  if (!ids) return std::unexpected(ids.error());
  next_id_ = ids->first;
  return {};
}

void Draft::leave(const Schema& from, const Schema& to) {
  for (const auto& [id, table] : from.tables) {
    if (!owns(id)) continue;
    const auto at = to.tables.find(id);
    if (at == to.tables.end()) {
      add_spans(table, left_behind_);
      continue;
    }
    for (const Index& index : table.indexes) {
      if (at->second.index(index.id) == nullptr) left_behind_.push_back(index_span(table, index));
    }
  }
}

void Draft::take(Schema schema) {
  next_id_ = std::max(next_id_, schema.next_id);
  // PostgreSQL's CREATE TABLE gets its partition key by a later step.
  for (const auto& [id, table] : schema.tables) {
    if (base_->tables.contains(id) || !needs_partition_index(table)) continue;
    if (!drafts_.gateway().all_know(level_of_new_indexes) || !ensure_ids(1)) continue;
    add_partition_index(schema.tables.edit(id), next_id_++);
    schema.next_id = next_id_;
  }
  // Those on tables of others are filled once the transaction has committed: until then there is nothing to read in them.
  for (const auto& [id, table] : schema.tables) {
    const auto was = base_->tables.find(id);
    if (was == base_->tables.end() || &was->second == &table) continue;
    const auto is_new = [&](const Index& index) {
      return index.state != IndexState::delete_only && was->second.index(index.id) == nullptr;
    };
    if (std::ranges::none_of(table.indexes, is_new)) continue;
    for (Index& index : schema.tables.edit(id).indexes) {
      if (!is_new(index)) continue;
      index.state = IndexState::delete_only;
      has_unfilled_ = true;
    }
  }
  leave(*schema_, schema);
  undo_.push_back(std::exchange(schema_, sealed(std::move(schema))));
}

Result<void> Draft::execute(std::string_view ddl, const Sample& sample, const StatedIdentities& stated) {
  if (auto reserved = ensure_ids(parse_statement(ddl).tokens.size()); !reserved) return reserved;
  const auto at = shadow();
  if (!at) return std::unexpected(at.error());
  ShadowCatalog& shadow = **at;
  shadow.number_from(next_id_);
  auto after = shadow.execute(ddl, {}, stated);
  if (!after) return std::unexpected(after.error());
  std::map<std::string, Row> samples;
  for (const std::string& name : grown(*schema_, *after)) {
    auto row = sample(*schema_->find_table(name));
    if (!row) {
      shadow_.reset();
      return std::unexpected(row.error());
    }
    if (*row) samples.emplace(name, **std::move(row));
  }
  if (!samples.empty()) {
    if (auto undone = shadow.undo(); !undone) return undone;
    after = shadow.execute(ddl, samples, stated);
    if (!after) return std::unexpected(after.error());
  }
  if (after->version == schema_->version) return {};
  const bool is_laid_out = drafts_.gateway().lay_out_new_tables(*schema_, *after);
  const uint64_t next_id = after->next_id;
  take(*std::move(after));
  if (has_unfilled_ || is_laid_out || schema_->next_id != next_id) shadow.adopt(*schema_);
  return {};
}

Result<void> Draft::alter(const AlterTable& wanted) {
  if (auto reserved = ensure_ids(1); !reserved) return reserved;
  auto table = altered(wanted, *schema_);
  if (!table) return std::unexpected(table.error());
  const Table& before = schema_->tables.at(table->id);
  if (table->sql == before.sql && std::ranges::equal(table->indexes, before.indexes, {}, &Index::sql, &Index::sql)) return {};
  Schema after = *schema_;
  table->version = ++after.version;
  const uint64_t id = table->id;
  after.tables.insert_or_assign(id, *std::move(table));
  take(std::move(after));
  if (shadow_ != nullptr && !shadow_->replace(*schema_, id)) shadow_.reset();
  return {};
}

Result<void> Draft::restate(std::span<const Restatement> restatements, const StatedIdentities& stated) {
  const auto created = static_cast<size_t>(std::ranges::count(restatements, uint64_t{0}, &Restatement::id));
  if (auto reserved = ensure_ids(std::max<size_t>(created, 1)); !reserved) return reserved;
  auto after = restated_schema(*schema_, restatements, next_id_, stated);
  if (!after) return std::unexpected(after.error());
  take(*std::move(after));
  shadow_.reset();
  return {};
}

Result<void> Draft::rebase(std::shared_ptr<const Schema> base) {
  std::vector<std::shared_ptr<const Schema>> all = undo_;
  all.push_back(schema_);
  for (auto& one : all) {
    if (one == nullptr) continue;
    auto merged = merge(*base_, difference(*base_, *one), *base);
    if (!merged) return std::unexpected(merged.error());
    merged->next_id = one->next_id;  // ids come from its own blocks
    one = sealed(*std::move(merged));
  }
  schema_ = std::move(all.back());
  all.pop_back();
  undo_ = std::move(all);
  rebased_ = rebased_ || (!undo_.empty() && !same_definitions(*base_, *base));
  base_ = std::move(base);
  shadow_.reset();
  return {};
}

void Draft::undo_to(Mark mark) {
  DDB_ASSERT(mark <= undo_.size());
  if (mark == undo_.size()) return;
  DDB_ASSERT(undo_[mark] != nullptr);
  leave(*schema_, *undo_[mark]);
  schema_ = undo_[mark];
  if (!left_behind_.empty()) erase_spans_in_use(left_behind_, *schema_);
  undo_.resize(mark);
  sifted_ = std::min(sifted_, mark);
  shadow_.reset();
}

void Draft::keep_marks(std::span<const Mark> marks) {
  for (; sifted_ < undo_.size(); ++sifted_)
    if (std::ranges::find(marks, sifted_) == marks.end()) undo_[sifted_].reset();
}

Result<void> Draft::with_shadow(const std::function<Result<void>(sqlite3*)>& use) {
  const auto at = shadow();
  return at ? (*at)->with_connection(use) : std::unexpected(at.error());
}

}  // namespace ddb::sql
