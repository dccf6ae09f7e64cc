// The join remedy of read cursors: SQLite asks an inner table for one key per outer row. When each part of that key keeps
// equalling a column of an open cursor, perhaps plus a constant (or keeps its value), the keys for the rest of that cursor's page go in one multi-get.
// Keys that keep rising are read by a scan (join_window.hpp): soon if they are computed in any other way, else in long joins.
#include <algorithm>
#include <utility>

#include "sql/read/read_cursor.hpp"
#include "sql/read/row_selection.hpp"

namespace ddb::sql {

namespace {

constexpr size_t keys_max = 1024;  // of one prefetch
// A request costs as much as dozens of rows of a scan, and so does a key of a multi-get with all that leads to it. But short joins keep
// their narrow read set where they can. The rows behind the entries of an index are read by multi-gets in any case.
constexpr JoinWindow::Terms instead_of_requests{.rising_min = 8, .rows_per_lookup = 32};
constexpr JoinWindow::Terms instead_of_multi_gets{.rising_min = 1024, .rows_per_lookup = 16};
constexpr JoinWindow::Terms instead_of_multi_gets_twice{.rising_min = 1024, .rows_per_lookup = 2};

/// The parts of a key, one by one.
std::vector<Bytes> split(BytesView key, const std::vector<KeyColumn>& columns) {
  uint64_t ids[2];
  std::vector<Bytes> parts;
  if (!codec::take_key_prefix(key, ids[0], ids[1])) return parts;
  for (const auto& column : columns) parts.emplace_back(codec::skip_key_part(key, column.descending));
  return parts;
}

/// What has to be added to the value to make this part; nullopt: they are not both integers, or too far apart.
std::optional<int64_t> offset_to(BytesView part, const KeyColumn& column, const Value& value) {
  const auto* const from = std::get_if<int64_t>(&value);
  const auto asked = from != nullptr ? codec::take_key_part(part, column.order()) : Value{};
  const auto* const to = asked ? std::get_if<int64_t>(&*asked) : nullptr;
  int64_t offset = 0;
  return to == nullptr || __builtin_sub_overflow(*to, *from, &offset) ? std::nullopt : std::optional{offset};
}

/// NULL where there is no such value.
ValueView plus_offset(const std::optional<Value>& value, int64_t offset) {
  if (!value || offset == 0) return value ? to_view(*value) : ValueView{};
  const auto* const number = std::get_if<int64_t>(&*value);
  int64_t sum = 0;
  return number == nullptr || __builtin_add_overflow(*number, offset, &sum) ? ValueView{} : ValueView{sum};
}

}  // namespace

ReadCursor* ReadCursor::cursor_by_id(uint64_t id) const {
  const auto at = std::ranges::find(context_.cursors, id, &ReadCursor::id_);
  return at == context_.cursors.end() ? nullptr : *at;
}

/// Every column of every other open cursor's row whose value makes this part, and "as last time".
std::vector<std::vector<JoinGuess::Source>> ReadCursor::sources_of(const std::vector<Bytes>& values) const {
  std::vector<std::vector<JoinGuess::Source>> sources(values.size());
  for (const ReadCursor* other : context_.cursors) {
    if (other == this || other->at_end()) continue;
    std::vector<uint32_t> ids;
    for (const auto& column : other->table().columns) ids.push_back(column.id);
    if (other->table().has_rowid() && other->table().rowid_alias == 0) ids.push_back(rowid_column);
    const auto row = other->peek(other->position_, ids);
    for (size_t i = 0; i < ids.size(); ++i) {
      if (!row[i]) continue;
      for (size_t part = 0; part < values.size(); ++part) {
        Bytes bytes;
        codec::append_key_part(bytes, to_view(*row[i]), plan_->path.parts[part].order());
        const auto offset = bytes == values[part] ? 0 : offset_to(values[part], plan_->path.parts[part], *row[i]);
        if (offset) sources[part].push_back({other->id_, ids[i], *offset});
      }
    }
  }
  for (auto& part : sources) std::ranges::stable_partition(part, [](const JoinGuess::Source& source) { return source.offset == 0; });
  return sources;
}

/// The keys that the rest of the outer page will ask for; none when the guess does not hold together.
std::vector<Bytes> ReadCursor::join_keys(const JoinGuess& guess) const {
  uint64_t outer_id = 0;  // the innermost cursor that any part hangs on
  for (const auto& part : guess.parts)
    for (const auto& source : part) outer_id = std::max(outer_id, source.cursor);
  const ReadCursor* outer = outer_id == 0 ? nullptr : cursor_by_id(outer_id);
  if (outer == nullptr) return {};
  std::vector<JoinGuess::Source> chosen;
  std::vector<uint32_t> columns;  // of the outer row
  for (const auto& part : guess.parts) {
    auto best = std::ranges::find(part, outer_id, &JoinGuess::Source::cursor);
    if (best == part.end()) best = std::ranges::find(part, uint64_t{0}, &JoinGuess::Source::cursor);
    if (best == part.end()) return {};
    chosen.push_back(*best);
    if (best->cursor != 0) columns.push_back(best->column);
  }
  std::vector<Bytes> keys;
  for (size_t i = outer->position_ + 1; i < outer->page_->size() && keys.size() < keys_max; ++i) {
    Bytes key = path_prefix(table(), plan_->path);
    const auto row = outer->peek(i, columns);
    auto value = row.begin();
    bool whole = true;
    for (size_t part = 0; part < chosen.size() && whole; ++part) {
      if (chosen[part].cursor == 0) {
        key += guess.values[part];
        continue;
      }
      const ValueView asked = plus_offset(*value++, chosen[part].offset);
      whole = !codec::is_null(asked);
      if (whole) codec::append_key_part(key, asked, plan_->path.parts[part].order());
    }
    if (whole && key.size() <= env::user_key_bytes_max) keys.push_back(std::move(key));
  }
  return keys;
}

/// Rows that are to be locked are read with their locks. A window has no own writes, and the rows behind its entries may be any.
bool ReadCursor::may_use_window(const KeyPiece& piece) const {
  if (goes_through_all() || plan_->whole() || plan_->reverse || plan_->narrowing || for_update() || reader().refers()) return false;
  return reader().own().empty() || (index_ == nullptr && !has_own(piece));
}

bool ReadCursor::take_from(JoinWindow& window, const KeyPiece& piece) {
  JoinWindow::Rows rows;
  if (!window.find(reader(), piece, rows)) return false;
  if (page_ != window.page()) page_ = window.page();
  position_ = rows.begin;
  end_ = rows.end;
  pieces_.clear();
  lookup_.clear();  // the page has more than was looked up
  return true;
}

/// The short way to filter_by_window(), for nearly all lookups of a long join.
bool ReadCursor::finds_in_window(sqlite3_value** arguments) {
  const auto guess = context_.guesses.find(plan_);
  if (guess == context_.guesses.end() || !guess->second.window.is_open() || context_.log != nullptr || context_.totals != nullptr) return false;
  looked_up_.start = guess->second.prefix;
  return plain_piece(table(), *plan_, arguments, looked_up_) && may_use_window(looked_up_) && take_from(guess->second.window, looked_up_);
}

/// False: the pieces are to be read otherwise.
Result<bool> ReadCursor::filter_by_window() {
  if (pieces_.size() != 1 || !may_use_window(pieces_.front())) return false;
  const KeyPiece& piece = pieces_.front();
  JoinGuess& guess = context_.guesses[plan_];
  if (take_from(guess.window, piece)) return true;
  const auto& terms = !guess.foresees ? instead_of_requests : guess.loads_rows ? instead_of_multi_gets_twice : instead_of_multi_gets;
  if (!guess.window.should_read(reader(), piece, terms)) return false;
  Bytes select = index_ == nullptr && plan_->columns ? selection_of_columns(table(), *plan_->columns) : Bytes{};
  guess.prefix = path_prefix(table(), plan_->path);
  if (auto done = guess.window.read(reader(), piece, prefix_end(guess.prefix), std::move(select)); !done) return std::unexpected(done.error());
  return take_from(guess.window, piece);
}

/// How many keys it has asked for.
Result<size_t> ReadCursor::prefetch_join(const Bytes& key) {
  JoinGuess& guess = context_.guesses[plan_];
  std::vector<Bytes> values = split(key, plan_->path.parts);
  auto sources = sources_of(values);
  const bool first = guess.parts.empty();
  for (size_t part = 0; part < values.size(); ++part) {
    if (first) continue;
    if (guess.values[part] == values[part]) sources[part].push_back({});
    const bool constant = guess.values[part] == values[part];
    // What held before and holds now; a constant may turn into a column and back. Any integer has some offset to a constant.
    std::erase_if(sources[part], [&](const JoinGuess::Source& source) {
      if (constant && source.offset != 0) return true;
      return source.cursor != 0 && !constant && std::ranges::find(guess.parts[part], source) == guess.parts[part].end();
    });
  }
  guess.parts = std::move(sources);
  guess.values = std::move(values);
  if (first) return 0;
  auto keys = join_keys(guess);
  guess.foresees = !keys.empty();
  if (keys.empty()) return 0;
  keys.push_back(key);
  if (auto done = reader().prefetch(keys); !done) return std::unexpected(done.error());
  if (index_ == nullptr || !guess.loads_rows) return keys.size();
  std::vector<Bytes> rows;
  const auto entries = reader().get(keys);
  if (!entries) return std::unexpected(entries.error());
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!(*entries)[i]) continue;
    auto row = row_key_of_entry(table(), *index_, keys[i], *(*entries)[i]);
    if (!row) return std::unexpected(row.error());
    rows.push_back(std::move(*row));
  }
  if (auto done = reader().prefetch(rows); !done) return std::unexpected(done.error());
  return keys.size();
}

}  // namespace ddb::sql
