#include "sql/read/totals_query.hpp"

#include <sqlite3.h>

#include <utility>

#include "codec/archive.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql {

namespace {

/// Appends the cells of an encoded row.
Result<void> append_cells(BytesView encoded, size_t count, std::vector<codec::Value>& to) {
  codec::RowReader reader;
  if (auto opened = reader.open(encoded); !opened) return opened;
  if (reader.cells() != count) return fail(Code::bad_data, "a range's totals are not what was asked for");
  for (uint32_t id = 0; id < count; ++id) {
    const auto cell = reader.cell(id);
    if (!cell) return std::unexpected(cell.error());
    to.push_back(to_owned(*cell));
  }
  return {};
}

}  // namespace

TotalsQuery::TotalsQuery(sqlite3* db, Totals totals) : db_{db}, totals_{std::move(totals)} {}

TotalsQuery::~TotalsQuery() {
  merge_ = Query{};
  sqlite3_create_module_v2(db_, totals_.name.c_str(), nullptr, nullptr, nullptr);
}

std::unique_ptr<TotalsQuery> TotalsQuery::prepare(sqlite3* db, Totals totals, int columns) {
  std::unique_ptr<TotalsQuery> query{new TotalsQuery{db, std::move(totals)}};
  const Totals& parts = query->totals_;
  const auto answers = [from = query.get()]() -> Result<std::shared_ptr<const ListRows>> { return from->rows_; };
  if (register_list_table(db, parts.name, parts.declaration, answers) != SQLITE_OK) return nullptr;
  auto probe = Query::prepare(db, std::move(query->totals_.probe));
  auto merge = Query::prepare_declared(db, parts.merge, true);
  if (!probe || !merge || merge->columns() != columns) return nullptr;
  query->probe_ = *std::move(probe);
  query->merge_ = *std::move(merge);
  if (parts.constants.empty()) return query;
  auto constants = Query::prepare_declared(db, parts.constants, true);
  if (!constants) return nullptr;
  query->constants_ = *std::move(constants);
  return query;
}

std::optional<TotalsRead> TotalsQuery::start(const Bind& bind) const {
  std::optional<codec::Selection> selection;
  if (constants_) {
    const ResetGuard guard{constants_};
    bind(constants_);
    if (constants_.step() != SQLITE_ROW) return std::nullopt;
    selection = totals_.selection(constants_);
  } else {
    selection = totals_.selection(constants_);
  }
  if (!selection) return std::nullopt;
  return TotalsRead{
      .table = totals_.table, .select = codec::encode(*selection), .groups = {selection->totals, selection->group_by.size()}};
}

void TotalsQuery::forget() { rows_ = list_of({}); }

Result<bool> TotalsQuery::take(TotalsRead read) {
  forget();
  if (read.declined) return false;
  ListRows rows;
  size_t width = 0;
  for (const auto& total : totals_.totals) width += total.total == codec::SelectTotal::sum ? 3 : 1;
  std::vector<uint64_t> magnitudes(totals_.totals.size());
  for (const auto& [key, value] : read.groups.take()) {
    auto& row = rows.emplace_back();
    if (auto done = append_cells(key, totals_.group_by.size(), row); !done) return std::unexpected(done.error());
    if (auto done = append_cells(value, width, row); !done) return std::unexpected(done.error());
    size_t cell = totals_.group_by.size();
    for (size_t i = 0; i < magnitudes.size(); ++i) {
      if (totals_.totals[i].total == codec::SelectTotal::sum) {
        const auto* magnitude = std::get_if<int64_t>(&row[cell + 2]);
        if (magnitude == nullptr || *magnitude < 0) return false;
        magnitudes[i] += static_cast<uint64_t>(*magnitude);
        if (magnitudes[i] > totals_.magnitudes_max[i]) return false;
      }
      cell += totals_.totals[i].total == codec::SelectTotal::sum ? 3 : 1;
    }
  }
  rows_ = list_of(std::move(rows));
  return true;
}

}  // namespace ddb::sql
