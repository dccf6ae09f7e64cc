#include "sql/row/counterpart.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "sql/parse/sql_error.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/typed_table.hpp"

namespace ddb::sql {

namespace {

/// For a column that nothing says anything of.
std::string value_of_new(const Column& column) {
  if (!column.default_sql.empty()) return default_expression(column.default_sql);
  if (!column.not_null) return "NULL";
  switch (column.affinity) {
    case Affinity::text: return "''";
    case Affinity::blob: return "x''";
    default: return "0";
  }
}

/// A row has one rowid on both sides, whatever it is called.
bool share_rowid(const Table& a, const Table& b) { return a.has_rowid() && b.has_rowid() && a.rowid_alias == b.rowid_alias; }

/// Of a column of the other side; the rowid stands for a key that is new here.
ValueView value_here(const Table& from, const RowView& row, uint32_t column) {
  return from.column(column) == nullptr ? ValueView{row.rowid} : column_value(from, row, column);
}

}  // namespace

Result<Bytes> counterpart_key(const Table& from, const RowView& row, const Table& to) {
  Bytes key = row_prefix(to);
  bool has_null = false;
  for (const KeyColumn& part : to.key_columns()) {
    const ValueView value = value_here(from, row, part.column);
    has_null |= append_parts(key, {&part, 1}, {&value, 1}) && null_needs_rowid(to, part);
  }
  if (has_null) codec::append_key_part(key, row.rowid);
  if (auto fits = codec::check_key_length(key, "table " + to.name); !fits) return std::unexpected(fits.error());
  return key;
}

bool can_be_counterparts(const Table& a, const Table& b) {
  const auto has_nothing_else = [](const Table& table) { return table.primary_key.empty() || table.has_key_beside_rowid(); };
  return share_rowid(a, b) || (!has_nothing_else(a) && !has_nothing_else(b));
}

Result<std::unique_ptr<CounterpartMaker>> CounterpartMaker::open(const Table& from, const Table& to, const Upkeep& upkeep,
                                                                 Numbering number, const Schema* schema) {
  std::unique_ptr<CounterpartMaker> maker{new CounterpartMaker{from, to, std::move(number)}};
  std::vector<std::string> expressions;
  for (const Column& column : to.columns) {
    const auto made = std::ranges::find(upkeep.made, column.id, &MadeColumn::column);
    Origin origin{.column = column.id, .made = made == upkeep.made.end() ? nullptr : &*made};
    origin.is_same = origin.made == nullptr && (column.id == to.rowid_alias || from.column(column.id) != nullptr);
    if (!origin.is_same && column.generated == Generated::no) {
      origin.expression = expressions.size();
      expressions.push_back(origin.made != nullptr ? "(" + origin.made->expression + ")" : value_of_new(column));
    }
    const Column* const source = origin.is_same ? from.column(column.id) : nullptr;
    const bool is_new = source != nullptr ? source->type != column.type : origin.made != nullptr || !column.default_sql.empty();
    if (is_new && is_typed(to)) origin.convert = conversion_for(to, column, schema);
    maker->origins_.push_back(origin);
  }
  if (!expressions.empty()) {
    auto opened = RowExpressions::open(from, std::move(expressions));
    if (!opened) return std::unexpected(opened.error());
    maker->expressions_ = *std::move(opened);
  }
  auto real = RealTable::open(to, RealTable::Checks::on);
  if (!real) return std::unexpected(real.error());
  maker->real_ = *std::move(real);
  return maker;
}

Result<std::vector<Value>> CounterpartMaker::values(const RowView& row) {
  std::vector<Value> computed;
  if (expressions_ != nullptr) {
    auto evaluated = expressions_->evaluate(row);
    if (!evaluated) return evaluated;
    computed = *std::move(evaluated);
  }
  std::vector<Value> values(to_.columns.size());
  for (size_t i = 0; i < values.size(); ++i) {
    const Origin& origin = origins_[i];
    if (to_.columns[i].generated != Generated::no) continue;
    if (!origin.is_same) values[i] = computed[origin.expression];
    else values[i] = codec::to_owned(value_here(from_, row, origin.column));
    if (!origin.convert) continue;
    auto typed = origin.convert(codec::to_view(values[i]));
    if (!typed) return std::unexpected(typed.error().error);
    values[i] = *std::move(typed);
  }
  return values;
}

/// A rowid would tell rows with a NULL in their key apart, and the other side has another.
Result<void> CounterpartMaker::check_key(const std::vector<Value>& values) const {
  if (share_rowid(from_, to_)) return {};
  for (const Table* const table : {&from_, &to_}) {
    for (const KeyColumn& part : table->primary_key) {
      const Column* const column = to_.column(part.column);
      if (column != nullptr && codec::is_null(values[to_.position(part.column)]))
        return std::unexpected(null_value_error(to_.name, column->name));
    }
  }
  return {};
}

/// `there`: the counterpart as it is; nullptr: it is new.
Result<Row> CounterpartMaker::settle(const RowView& row, const Row* there, const std::vector<Value>& values) {
  if (auto fits = check_key(values); !fits) return std::unexpected(fits.error());
  std::vector<ValueView> given;
  for (const Value& value : values) given.push_back(codec::to_view(value));
  auto settled = real_->settle(given);
  if (!settled) return std::unexpected(settled.error());
  Row made{.rowid = 0, .values = *std::move(settled)};
  if (share_rowid(from_, to_)) {
    made.rowid = row.rowid;
    return made;
  }
  if (!to_.has_rowid()) return made;
  std::optional<int64_t> brought;
  if (to_.rowid_alias != 0) brought = std::get<int64_t>(made.values[to_.position(to_.rowid_alias)]);
  else if (there != nullptr) brought = there->rowid;
  const auto rowid = there != nullptr && brought == there->rowid ? Result<int64_t>{there->rowid} : number_(brought);
  if (!rowid) return std::unexpected(rowid.error());
  made.rowid = *rowid;
  return made;
}

Result<Row> CounterpartMaker::make(const RowView& row) {
  auto made = values(row);
  return made ? settle(row, nullptr, *made) : std::unexpected(made.error());
}

bool CounterpartMaker::has_changed(const Origin& origin, const RowView& before, const RowView& after) const {
  const auto differs = [&](uint32_t column) { return column_value(from_, before, column) != column_value(from_, after, column); };
  if (origin.is_same) return from_.column(origin.column) == nullptr ? before.rowid != after.rowid : differs(origin.column);
  return origin.made != nullptr && std::ranges::any_of(origin.made->reads, differs);
}

Result<Row> CounterpartMaker::follow(const RowView& before, const RowView& after, const Row& there) {
  auto made = values(after);
  if (!made) return std::unexpected(made.error());
  for (size_t i = 0; i < origins_.size(); ++i)
    if (!has_changed(origins_[i], before, after)) (*made)[i] = there.values[i];
  return settle(after, &there, *made);
}

}  // namespace ddb::sql
