#include "sql/change/fit_rows.hpp"

#include <fmt/format.h>

#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sql/constraint/parent_keys.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/key_literal.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

constexpr size_t named_max = 5;
constexpr uint32_t looked_at_once = 4096;

/// Rows come in the order of their keys, and some more than once: a batch is repeated.
class Misfits {
 public:
  explicit Misfits(const Schema& schema) : schema_{schema} {}

  void add(const Bytes& key, const Error& why) {
    if (!last_.empty() && key <= last_) return;
    last_ = key;
    if (count_++ == 0) why_ = why;
    if (count_ <= named_max) named_ += (named_.empty() ? "" : ", ") + name_of_key(schema_, key).literals;
  }

  Result<void> result(const Table& table) const {
    if (count_ == 0) return {};
    return fail(
        why_.code == Code::failed ? sqlstate(why_) : SqlState{SqlState::integrity_constraint_violation},
        fmt::format("{} row{} of {} {} not fit the schema after the migration: {}, for {}{}", count_, count_ == 1 ? "" : "s",
                    table.name, count_ == 1 ? "does" : "do", why_.message, named_, count_ > named_max ? ", ..." : ""),
        "UPDATE them, or have the migration say what they become, and go on");
  }

 private:
  const Schema& schema_;
  uint64_t count_ = 0;
  Bytes last_;
  Error why_;
  std::string named_;
};

/// Every counterpart has its row, since who erases one erases both. So if there are as many, all are there.
Result<bool> is_complete(env::Kv& kv, const Table& table, const Table& copy) {
  const auto snapshot = kv.begin({.isolation = env::Isolation::snapshot});
  if (!snapshot) return std::unexpected(snapshot.error());
  const auto rows = count_keys(**snapshot, span_of_prefix(row_prefix(table)));
  if (!rows) return std::unexpected(rows.error());
  const auto copies = count_keys(**snapshot, span_of_prefix(row_prefix(copy)));
  if (!copies) return std::unexpected(copies.error());
  return *rows == *copies;
}

/// Of a table that has its rows: the indexes that it is to have once it can be read.
Result<void> fill_indexes(env::Kv& kv, const Schema& schema, const Table& table, uint32_t rows_per_txn, const WorkWatch& watch) {
  const auto snapshot = kv.begin({.isolation = env::Isolation::snapshot});
  if (!snapshot) return std::unexpected(snapshot.error());
  const auto rows = count_keys(**snapshot, span_of_prefix(row_prefix(table)));
  if (!rows) return std::unexpected(rows.error());
  for (const Index& index : table.indexes) {
    if (index.state != IndexState::public_ || !index.has_entries()) continue;
    const auto entries = count_keys(**snapshot, index_span(table, index));
    if (!entries) return std::unexpected(entries.error());
    if (*entries == *rows && index.tokens == Tokens::none) continue;  // each of them has its row
    if (auto done = backfill_index(kv, schema, table, index, rows_per_txn, watch); !done) return done;
  }
  return {};
}

/// Rows that are there already stay as they are: their writers have made them.
Result<void> copy_rows(env::Kv& kv, const Sides& sides, const Table& table, const Numbering& number, uint32_t rows_per_txn,
                       const WorkWatch& watch, Misfits& misfits) {
  const Table& target = sides.after->tables.at(table.id);
  const auto maker = CounterpartMaker::open(table, target, table.upkeep, number, &*sides.after);
  if (!maker) return std::unexpected(maker.error());
  Table alone = target;  // the fill makes nothing for the side that it reads
  alone.other.clear();
  const bool alike = have_same_keys(table, target);
  const auto complete = is_complete(kv, table, target);
  if (!complete) return std::unexpected(complete.error());
  if (*complete) return alike ? fill_indexes(kv, *sides.after, alone, rows_per_txn, watch) : Result<void>{};
  auto writer = RowWriter::open(alone);
  if (!writer) return std::unexpected(writer.error());
  RowDecoder decoder{table};
  const auto counterparts = [&](const std::vector<env::KeyValue>& rows) -> Result<std::vector<IndexEntry>> {
    std::vector<IndexEntry> all;
    for (const auto& stored : rows) {
      const auto row = decoder.decode(stored.key, stored.value);
      if (!row) return std::unexpected(row.error());
      const auto made = (*maker)->make({row->rowid, views(*row)});
      if (!made) {
        misfits.add(stored.key, made.error());
        continue;
      }
      const auto values = views(*made);
      const RowView there{made->rowid, values};
      auto key = row_key(alone, there);
      if (!key) return std::unexpected(key.error());
      all.push_back({.index = nullptr, .key = *std::move(key), .value = row_value(alone, there), .unique = true});
      if (alike) continue;
      auto entries = writer->entries(there);
      if (!entries) return entries;
      std::ranges::move(*entries, std::back_inserter(all));
    }
    return all;
  };
  const auto copied = backfill_rows(kv, *sides.after, table, alone, rows_per_txn, watch, counterparts, alike);
  return copied && alike ? fill_indexes(kv, *sides.after, alone, rows_per_txn, watch) : copied;
}

/// All that are there have NULL in one of its columns, which is new, and nobody can have written another value yet.
bool holds_nulls(const ForeignKey& key, const Table& before, const std::vector<MadeColumn>& made) {
  return std::ranges::any_of(key.child_columns, [&](size_t position) {
    const Column& column = key.child->columns[position];
    return before.column(column.id) == nullptr && column.generated == Generated::no && column.missing.empty() &&
           column.default_sql.empty() && std::ranges::find(made, column.id, &MadeColumn::column) == made.end();
  });
}

/// The same key between the parent as it is before the migration, and rows as they would be after it; nullopt: the parent has no such
/// key yet.
std::optional<ForeignKey> with_parent_of(ForeignKey key, const Schema& before) {
  const auto parent = before.tables.find(key.parent->id);
  if (parent == before.tables.end()) return std::nullopt;
  for (size_t& position : key.parent_columns) {
    const size_t now = parent->second.position(key.parent->columns[position].id);
    if (now == parent->second.columns.size()) return std::nullopt;
    position = now;
  }
  key.parent = &parent->second;
  return ParentKeys::can_look(key) ? std::optional{std::move(key)} : std::nullopt;
}

/// SC10: looks for the parents of many rows at once.
class ParentLook {
 public:
  static Result<ParentLook> open(const std::vector<ForeignKey>& keys) {
    ParentLook look;
    for (const ForeignKey& key : keys) {
      auto opened = ParentKeys::open(key);
      if (!opened) return std::unexpected(opened.error());
      look.parents_.push_back(*std::move(opened));
    }
    return look;
  }
  bool is_idle() const { return parents_.empty(); }

  /// `key`: what the row is called by.
  Result<void> add(const Bytes& key, const Row& row) {
    const auto values = views(row);
    const RowView child{row.rowid, values};
    for (const auto& parents : parents_) {
      const auto parent = parents->key_of(child);
      if (!parent) return std::unexpected(parent.error());
      if (*parent) children_[**parent].push_back({key, parents->lacks(child)});
    }
    return {};
  }

  /// Why which rows do not fit, of those that were added since the last call.
  Result<void> find(env::KvTxn& snapshot, std::map<Bytes, Error>& misfits) {
    const auto children = std::exchange(children_, {});
    std::vector<Bytes> keys;
    for (const auto& [parent, rows] : children)
      if (!parent.empty()) keys.push_back(parent);
    const auto found = snapshot.get(keys);
    if (!found) return std::unexpected(found.error());
    std::set<Bytes> there;
    for (size_t i = 0; i < keys.size(); ++i)
      if ((*found)[i]) there.insert(keys[i]);
    for (const auto& [parent, rows] : children) {
      if (there.contains(parent)) continue;
      for (const auto& [key, lacks] : rows)
        misfits.try_emplace(key, Error{SqlState::foreign_key_violation, "FOREIGN KEY constraint failed: " + lacks});
    }
    return {};
  }

 private:
  struct Child {
    Bytes key;
    std::string lacks;
  };
  std::vector<std::unique_ptr<ParentKeys>> parents_;
  std::map<Bytes, std::vector<Child>> children_;  // by the parent's key in the store; empty: there can be none
};

/// Says why a stored row does not fit; nullopt: it does, or `parents` has been given it, and will say.
using Look = std::function<Result<std::optional<Error>>(const env::KeyValue& stored)>;

/// As they are at one moment: whoever has written one since had to fit, or is looked at again.
Result<void> look_at_all(env::Kv& kv, const Table& table, const WorkWatch& watch, Misfits& misfits, const Look& look,
                         ParentLook& parents) {
  const auto snapshot = kv.begin({.isolation = env::Isolation::snapshot});
  if (!snapshot) return std::unexpected(snapshot.error());
  for (std::optional<env::KeySpan> rest = span_of_prefix(row_prefix(table)); rest;) {
    const auto page = (*snapshot)->scan({.span = *rest, .reverse = false, .rows_max = looked_at_once, .ahead = 1});
    if (!page) return std::unexpected(page.error());
    std::map<Bytes, Error> why;
    for (const auto& stored : page->rows) {
      const auto looked = look(stored);
      if (!looked) return std::unexpected(looked.error());
      if (*looked) why.emplace(stored.key, **looked);
    }
    if (auto found = parents.find(**snapshot, why); !found) return found;
    for (const auto& [key, error] : why) misfits.add(key, error);
    if (auto may = watch.guard(); !may) return may;
    if (auto may = watch.went_on(page->rows.size()); !may) return may;
    rest = page->rest;
  }
  return {};
}

/// Of rows as the schema after the migration has them. `alone`: whether its own constraints take them, too. `seeded`: as of fit_rows().
Result<void> look(env::Kv& kv, const Sides& sides, const Passage& passage, bool alone, bool seeded, const WorkWatch& watch) {
  const Table& table = sides.after->tables.at(passage.table);
  const auto was = sides.before->tables.find(table.id);
  auto keys = keys_beyond(*sides.before, *sides.after);
  std::erase_if(keys, [&](const ForeignKey& key) {
    if (key.child->id != table.id || (!seeded && !sides.before->tables.contains(key.parent->id))) return true;
    return was != sides.before->tables.end() && holds_nulls(key, was->second, passage.up);
  });
  auto parents = ParentLook::open(keys);
  if (!parents) return std::unexpected(parents.error());
  if (parents->is_idle() && !alone) return {};
  std::unique_ptr<RealTable> real;
  if (alone) {
    auto opened = RealTable::open(table, RealTable::Checks::on);
    if (!opened) return std::unexpected(opened.error());
    real = *std::move(opened);
  }
  RowDecoder decoder{table};
  Misfits misfits{*sides.after};
  const auto look_at = [&](const env::KeyValue& stored) -> Result<std::optional<Error>> {
    const auto row = decoder.decode(stored.key, stored.value);
    if (!row) return std::unexpected(row.error());
    if (const auto taken = alone ? real->settle(views(*row)) : Result<std::vector<Value>>{}; !taken) return taken.error();
    const auto added = parents->add(stored.key, *row);
    return added ? Result<std::optional<Error>>{} : std::unexpected(added.error());
  };
  const auto looked = look_at_all(kv, table, watch, misfits, look_at, *parents);
  return looked ? misfits.result(table) : looked;
}

}  // namespace

Result<void> would_fit(env::Kv& kv, const Schema& before, const Schema& after, uint64_t id, const std::vector<MadeColumn>& made,
                       const WorkWatch& watch) {
  const Table& table = before.tables.at(id);
  const Upkeep upkeep{.made = made};
  const auto maker = CounterpartMaker::open(table, after.tables.at(id), upkeep, [](auto) { return int64_t{1}; }, &after);
  if (!maker) return std::unexpected(maker.error());
  Schema own = before;
  own.tables.edit(id).upkeep = upkeep;
  std::vector<ForeignKey> keys;
  for (const ForeignKey& key : keys_beyond(own, after))
    if (key.child->id == id && !holds_nulls(key, table, made))
      if (auto now = with_parent_of(key, before)) keys.push_back(*std::move(now));
  auto parents = ParentLook::open(keys);
  if (!parents) return std::unexpected(parents.error());
  RowDecoder decoder{table};
  Misfits misfits{before};
  const auto look_at = [&](const env::KeyValue& stored) -> Result<std::optional<Error>> {
    const auto row = decoder.decode(stored.key, stored.value);
    if (!row) return std::unexpected(row.error());
    const auto there = (*maker)->make({row->rowid, views(*row)});
    if (!there) return there.error();
    const auto added = parents->add(stored.key, *there);
    return added ? Result<std::optional<Error>>{} : std::unexpected(added.error());
  };
  const auto looked = look_at_all(kv, table, watch, misfits, look_at, *parents);
  return looked ? misfits.result(table) : looked;
}

Result<void> fit_rows(env::Kv& kv, const Sides& sides, const Passage& passage, bool seeded, const Numbering& number,
                      uint32_t rows_per_txn, const WorkWatch& watch) {
  if (!sides.before->tables.contains(passage.table)) return look(kv, sides, passage, false, seeded, watch);
  const Table& table = sides.before->tables.at(passage.table);
  const bool copied = sides.after->tables.at(passage.table).rows != table.rows;
  if (copied) {
    Misfits misfits{*sides.before};
    if (auto done = copy_rows(kv, sides, table, number, rows_per_txn, watch, misfits); !done) return done;
    if (auto fit = misfits.result(table); !fit) return fit;
  }
  const bool is_filled = passage.copy == IndexState::public_;
  return is_filled ? look(kv, sides, passage, passage.tighter && !copied, seeded, watch) : Result<void>{};
}

}  // namespace ddb::sql
