#include "sql/write/text_writer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "sql/parse/text_definition.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/spans.hpp"
#include "sql/text/text_check.hpp"

namespace ddb::sql {

namespace {

std::vector<ValueView> columns_from(const Query& query, int first) {
  std::vector<ValueView> values;
  for (int i = first; i < query.columns(); ++i) values.push_back(query.column(i));
  return values;
}

}  // namespace

std::vector<std::string> text_stage_sql(const Table& table) {
  const std::string stage = quote_name(stage_name(table.name));
  const std::string commands = quote_name(command_stage_name(table.name));
  const std::string name = quote_name(table.name);
  const std::string columns = declared_columns(table);
  std::string values;
  for (const Column& column : table.columns) values += ", NEW." + quote_name(column.name);
  const auto trigger = [&](const char* kind, const std::string& event, const std::string& body) {
    return fmt::format("CREATE TRIGGER {} {} WHEN {}() = 1 BEGIN {}; END", quote_name("$" + table.name + kind), event,
                       internal::live_function, body);
  };
  // Without a command it is a row like any other.
  const std::string obey = fmt::format(
      "SELECT {0}({1}, 1, NEW.\"$number\") WHERE NEW.{2} NOT NULL; INSERT INTO {3}(rowid, {4}) SELECT coalesce(NEW.rowid, "
      "{5}({1})){6} "
      "WHERE NEW.{2} IS NULL",
      internal::text_function, table.id, name, stage, columns, internal::rowid_function, values);
  std::vector<std::string> sql{
      fmt::format("CREATE TABLE {}(\"$number\" INTEGER PRIMARY KEY, {}, rank, rowid INT, {})", commands, name, columns),
      trigger("$obeys", "AFTER INSERT ON " + commands, obey)};
  if (table.text->content != Content::own)
    sql.push_back(trigger("$again", "BEFORE INSERT ON " + stage,
                          fmt::format("SELECT {}({}, 0, NEW.rowid)", internal::text_function, table.id)));
  return sql;
}

Result<std::unique_ptr<TextWriter>> TextWriter::open(sqlite3* db, const Table& table, int64_t slot) {
  std::unique_ptr<TextWriter> writer{new TextWriter{db, table, slot}};
  auto maker = TokenMaker::open(table, table.indexes.front());
  if (!maker) return std::unexpected(maker.error());
  auto command =
      Query::prepare(db, "SELECT * FROM " + quote_name(command_stage_name(table.name)) + " WHERE \"$number\" = ?", true);
  if (!command) return std::unexpected(command.error());
  writer->contentless_delete_ = parse_text_definition(table.sql)->contentless_delete;
  writer->maker_ = *std::move(maker);
  writer->command_ = *std::move(command);
  return writer;
}

Bytes TextWriter::key_of(int64_t rowid) const { return *row_key_of(table_, std::array{ValueView{rowid}}); }

Result<RowTokens> TextWriter::tokens_of(const RowView* row, bool listed) {
  if (row == nullptr) return RowTokens{};
  Bytes parts;
  codec::append_key_part(parts, row->rowid);
  return maker_->entries(row->values, parts, listed);
}

Result<void> TextWriter::change(const Target& to, const RowView* before, const RowView* after) {
  if (before != nullptr && table_.text->content == Content::none && !contentless_delete_)
    return fail(SqlState::invalid_parameter_value,
                fmt::format("cannot {} contentless fts5 table: {}", after != nullptr ? "UPDATE" : "DELETE from", table_.name));
  return write(to, before, after);
}

Result<void> TextWriter::write(const Target& to, const RowView* before, const RowView* after, bool listed) {
  if (contentless_delete_) {
    auto erased = before != nullptr ? write_contentless(to, before->rowid, nullptr, false) : Result<void>{};
    return erased && after != nullptr ? write_contentless(to, after->rowid, after, listed) : erased;
  }
  if (before != nullptr && !owns_content()) {  // what was never indexed is not taken out of the totals
    const auto there = to.reader.get(key_of(before->rowid));
    if (!there) return std::unexpected(there.error());
    if (!*there) before = nullptr;
  }
  const auto old_tokens = tokens_of(before);
  auto new_tokens = tokens_of(after, listed);
  if (!old_tokens || !new_tokens) return std::unexpected((old_tokens ? new_tokens : old_tokens).error());
  if (auto written = write_row(to, before, after); !written) return written;
  return write_entries(to, *old_tokens, *std::move(new_tokens), (after != nullptr ? 1 : 0) - (before != nullptr ? 1 : 0));
}

/// FT11. Replaces the row, or erases it. Its first column is a BLOB: its length in tokens as a varint, then its distinct
/// tokens as key parts. This form is on disk: never change.
Result<void> TextWriter::write_contentless(const Target& to, int64_t rowid, const RowView* after, bool listed) {
  const Bytes key = key_of(rowid);
  const auto stored = to.reader.get(key);
  if (!stored) return std::unexpected(stored.error());
  const auto old_tokens = *stored ? remembered_tokens(rowid, **stored) : RowTokens{};
  auto new_tokens = tokens_of(after, listed);
  if (!old_tokens || !new_tokens) return std::unexpected((old_tokens ? new_tokens : old_tokens).error());
  if (after == nullptr) {
    to.buffer.erase(key);
  } else {
    const size_t prefix = index_prefix(table_, table_.indexes.front()).size();
    const size_t suffix = key.size() - row_prefix(table_).size();
    Bytes list;
    append_varint(list, new_tokens->length);
    for (const env::KeyValue& entry : new_tokens->entries) list.append(entry.key, prefix, entry.key.size() - prefix - suffix);
    std::vector<ValueView> values(table_.columns.size());
    values.front() = codec::BlobView{list};
    auto value = value_that_fits(table_, {rowid, values}, {});
    if (!value) return std::unexpected(value.error());
    to.buffer.put(key, *std::move(value));
  }
  return write_entries(to, *old_tokens, *std::move(new_tokens), (after != nullptr ? 1 : 0) - (*stored ? 1 : 0));
}

/// The keys of the row's entries, without their values.
Result<RowTokens> TextWriter::remembered_tokens(int64_t rowid, BytesView stored) const {
  const auto row = decode_stored(table_, key_of(rowid), stored);
  if (!row) return std::unexpected(row.error());
  const auto* const list = std::get_if<codec::Blob>(&row->values.front());
  if (list == nullptr)
    return fail(SqlState::object_not_in_prerequisite_state,
                fmt::format("row {} of {} was stored without the list of its tokens", rowid, table_.name),
                "run 'delete-all', and insert the documents again");
  BytesView rest = list->bytes;
  RowTokens tokens{.entries = {}, .length = static_cast<uint32_t>(take_varint(rest))};
  while (!rest.empty()) {
    const BytesView from = rest;
    if (const auto token = codec::take_key_part(rest); !token) return std::unexpected(token.error());
    Bytes key = index_prefix(table_, table_.indexes.front()).append(from.substr(0, from.size() - rest.size()));
    codec::append_key_part(key, rowid);
    tokens.entries.emplace_back(std::move(key), Bytes{});
  }
  return tokens;
}

Result<void> TextWriter::write_row(const Target& to, const RowView* before, const RowView* after) {
  const bool stays = before != nullptr && after != nullptr && before->rowid == after->rowid;
  if (before != nullptr && !stays) to.buffer.erase(key_of(before->rowid));
  if (after == nullptr) return {};
  const std::vector<ValueView> nulls(owns_content() ? 0 : table_.columns.size());
  auto value = value_that_fits(table_, {after->rowid, owns_content() ? after->values : nulls}, {});
  if (!value) return std::unexpected(value.error());
  if (owns_content() && !stays) to.buffer.insert(key_of(after->rowid), *std::move(value));
  else to.buffer.put(key_of(after->rowid), *std::move(value));
  return {};
}

/// FT2.
Result<void> TextWriter::write_entries(const Target& to, const RowTokens& before, RowTokens after, int64_t more_rows) {
  for (const env::KeyValue& entry : before.entries)
    if (!std::ranges::binary_search(after.entries, entry.key, {}, &env::KeyValue::key)) to.buffer.erase(entry.key);
  for (env::KeyValue& entry : after.entries) {
    const auto old = std::ranges::lower_bound(before.entries, entry.key, {}, &env::KeyValue::key);
    if (old == before.entries.end() || *old != entry) to.buffer.put(entry.key, std::move(entry.value));
  }
  const TextTotals more{more_rows, int64_t{after.length} - before.length};
  const auto made =
      more == TextTotals{} ? Result<bool>{false} : add_to_totals(text_index(to.reader, table_), slot_, more, to.buffer);
  if (!made) return std::unexpected(made.error());
  new_slot_ |= *made;
  return to.check_size();
}

Result<void> TextWriter::obey(const Target& to, int64_t number) {
  const ResetGuard guard{command_};
  command_.bind(1, number);
  const auto found = command_.next();
  if (!found || !*found) return found ? Result<void>{} : std::unexpected(found.error());
  const std::string command = to_lower(command_.text(1));
  const bool names_row = std::holds_alternative<int64_t>(command_.column(3));
  if (!names_row && !owns_content() && (command == "delete" || command == "tokens")) return {};
  const std::vector<ValueView> values = columns_from(command_, 4);
  return obey(to, command, command_.column(2), {command_.integer(3), values});
}

Result<void> TextWriter::obey(const Target& to, std::string_view command, const ValueView& value, const RowView& row) {
  if (command == "delete" && contentless_delete_)
    return fail(SqlState::feature_not_supported, "'delete' may not be used with a contentless_delete=1 table");
  if (command == "delete" && !owns_content()) return write(to, &row, nullptr);  // FT10
  if (command == "tokens" && !owns_content()) return write(to, nullptr, &row, true);
  if (command == "delete-all" && !owns_content()) return clear(to);
  if (command == "rebuild") return rebuild(to);
  if (command == "integrity-check") {
    const auto* asked = std::get_if<int64_t>(&value);
    return check(to, owns_content() || (table_.text->content == Content::external && asked != nullptr && *asked != 0));
  }
  // The others arrange FTS5's files, of which there are none.
  const auto scratch = ScratchTable::open(text_definition_of(table_));
  auto known = scratch ? (*scratch)->check_command(command, value) : std::unexpected(scratch.error());
  const auto* rank = std::get_if<std::string_view>(&value);
  if (known && command == "rank" && rank != nullptr) to.buffer.put(rank_key(text_index(to.reader, table_).prefix), Bytes{*rank});
  return known;
}

Result<void> TextWriter::each_document(const std::function<Result<void>(const RowView&)>& take) {
  const auto documents = Query::prepare(db_, "SELECT rowid, * FROM main." + quote_name(table_.name));
  if (!documents) return std::unexpected(documents.error());
  auto found = documents->next();
  for (; found && *found; found = documents->next()) {
    const std::vector<ValueView> values = columns_from(*documents, 1);
    if (auto taken = take({documents->integer(0), values}); !taken) return taken;
  }
  return found ? Result<void>{} : std::unexpected(found.error());
}

/// All but the rank function, and documents of its own.
Result<void> TextWriter::clear(const Target& to) {
  const Bytes prefix = text_index(to.reader, table_).prefix;
  std::vector<env::KeySpan> spans{slots_span(prefix), tokens_beginning(prefix, "")};
  if (!owns_content()) spans.push_back(span_of_prefix(row_prefix(table_)));
  for (env::KeySpan& span : spans) {
    auto erased = each_page(to.reader, std::move(span), [&](const std::vector<env::KeyValue>& page) {
      for (const env::KeyValue& stored : page) to.buffer.erase(stored.key);
      return to.check_size();
    });
    if (!erased) return erased;
  }
  return {};
}

Result<void> TextWriter::rebuild(const Target& to) {
  if (table_.text->content == Content::none)
    return fail(SqlState::feature_not_supported, "'rebuild' may not be used with a contentless fts5 table");
  if (auto cleared = clear(to); !cleared) return cleared;
  return each_document([&](const RowView& row) -> Result<void> {
    if (!owns_content()) return write(to, nullptr, &row);
    auto tokens = tokens_of(&row);
    return tokens ? write_entries(to, {}, *std::move(tokens), 1) : std::unexpected(tokens.error());
  });
}

Result<void> TextWriter::check(const Target& to, bool with_documents) {
  const auto stored = check_text(to.reader, table_);
  if (!stored) return std::unexpected(stored.error());
  EntrySum wanted;
  const auto add = [&](const RowView& row) -> Result<void> {
    const auto tokens = tokens_of(&row);
    if (!tokens) return std::unexpected(tokens.error());
    for (const env::KeyValue& entry : tokens->entries) wanted.add(entry);
    return {};
  };
  if (auto read = with_documents ? each_document(add) : Result<void>{}; !read) return read;
  if (stored->totals_fit && (!with_documents || wanted == stored->entries)) return {};
  const std::string name = quote_name(table_.name);
  return fail(Code::bad_data, "the index of full-text table " + table_.name + " does not fit its documents",
              table_.text->content == Content::none ? "run 'delete-all', and insert them again"
                                                    : "run INSERT INTO " + name + "(" + name + ") VALUES('rebuild')");
}

}  // namespace ddb::sql
