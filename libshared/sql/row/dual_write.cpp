#include "sql/row/dual_write.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

namespace ddb::sql {

namespace {

std::unexpected<Error> refused_there(Error error) {
  error.hint = "while a migration is open, what is written has to do for both schemas";
  return std::unexpected(std::move(error));
}

}  // namespace

Result<std::unique_ptr<DualWrite>> DualWrite::open(const Table& table, const Numbering& number) {
  auto writer = RowWriter::open(table.other.front());
  if (!writer) return std::unexpected(writer.error());
  std::unique_ptr<DualWrite> side{new DualWrite{table, *std::move(writer)}};
  if (side->has_own_rows()) {
    auto maker = CounterpartMaker::open(table, side->other_, table.upkeep, number);
    if (!maker) return std::unexpected(maker.error());
    side->maker_ = *std::move(maker);
  } else if (table.upkeep.must_fit) {
    auto real = RealTable::open(side->other_, RealTable::Checks::on);
    if (!real) return std::unexpected(real.error());
    side->real_ = *std::move(real);
  }
  return side;
}

Result<void> DualWrite::add_entries(BytesView key, BytesView value, std::vector<IndexEntry>& to) {
  if (other_.indexes.empty()) return {};
  const auto row = decoder_.decode(key, value);
  if (!row) return std::unexpected(row.error());
  const auto values = views(*row);
  auto entries = writer_.entries({row->rowid, values});
  if (!entries) return std::unexpected(entries.error());
  std::ranges::move(*entries, std::back_inserter(to));
  return {};
}

Result<void> DualWrite::check(BytesView key, BytesView value) {
  if (real_ == nullptr) return {};
  const auto row = decoder_.decode(key, value);
  if (!row) return std::unexpected(row.error());
  const auto settled = real_->settle(views(*row));
  return settled ? Result<void>{} : refused_there(settled.error());
}

Result<void> DualWrite::insert(const RowView& row, WriteBuffer& buffer) {
  if (table_.upkeep.rows == IndexState::delete_only) return {};
  const auto made = maker_->make(row);
  if (!made) return table_.upkeep.must_fit ? refused_there(made.error()) : Result<void>{};
  if (same_key_) {  // the original row detects a duplicate key, and reports it with the names that the client knows
    const auto key = key_of(row);
    if (!key) return std::unexpected(key.error());
    buffer.erase(*key);
  }
  const auto values = views(*made);
  return writer_.insert({made->rowid, values}, buffer);
}

/// Erases even a missing counterpart, so that a concurrent backfill of the old row gets a conflict.
Result<void> DualWrite::erase(const RowView& row, BytesView there, WriteBuffer& buffer) {
  const auto key = key_of(row);
  if (!key) return std::unexpected(key.error());
  if (there.empty()) {
    buffer.erase(*key);
    return {};
  }
  const auto old = decoder_.decode(*key, there);
  if (!old) return std::unexpected(old.error());
  const auto values = views(*old);
  return writer_.erase({old->rowid, values}, buffer, {.value = there});
}

Result<void> DualWrite::update(const RowView& before, const RowView& after, BytesView there, WriteBuffer& buffer) {
  if (table_.upkeep.rows == IndexState::delete_only) return erase(before, there, buffer);
  const auto key = key_of(before);
  if (!key) return std::unexpected(key.error());
  std::optional<Row> old;
  if (!there.empty()) {
    auto decoded = decoder_.decode(*key, there);
    if (!decoded) return std::unexpected(decoded.error());
    old = *std::move(decoded);
  }
  const auto made = old ? maker_->follow(before, after, *old) : maker_->make(after);
  if (!made) return table_.upkeep.must_fit ? refused_there(made.error()) : erase(before, there, buffer);
  const auto values = views(*made);
  const RowView now{made->rowid, values};
  if (old) {
    const auto was = views(*old);
    return writer_.update({old->rowid, was}, {.value = there}, now, buffer);
  }
  buffer.erase(*key);
  return writer_.insert(now, buffer);
}

}  // namespace ddb::sql
