#include "pg/protocol/rows.hpp"

#include <algorithm>
#include <charconv>

#include "base/assert.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/protocol/binary_records.hpp"
#include "pg/session/shown_value.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

/// Most values: an integer or a text that no setting changes, with its length. False: it is another one.
bool put_plain_field(Bytes& out, const Field& field, const sql::ValueView& value) {
  char head[4 + 20];
  char* end = head + 4;
  std::string_view rest;
  const auto* const integer = std::get_if<int64_t>(&value);
  const auto* const text = std::get_if<std::string_view>(&value);
  if (integer != nullptr && (field.type == oid::int4 || field.type == oid::int8 || field.type == oid::int2)) {
    end = std::to_chars(end, std::end(head), *integer).ptr;
  } else if (text != nullptr && (field.type == oid::text || field.type == oid::varchar)) {
    rest = *text;
  } else {
    return false;
  }
  const auto used = static_cast<size_t>(end - head);
  for (size_t i = 0; i < 4; ++i) head[i] = static_cast<char>((used - 4 + rest.size()) >> (24 - 8 * i));
  out.append(head, used);
  if (!rest.empty()) out.append(rest);
  return true;
}

/// The zeros of a numeric(10,2) and the spaces of a char(5) are not stored, but the binary forms have them too.
SqlResult<void> put_binary_field(Bytes& out, const Field& field, const sql::ValueView& value, const Settings& settings) {
  if (field.modifier < 0 || (field.type != oid::numeric && field.type != oid::bpchar))
    return put_binary(out, field.type, value, field.parts);
  Bytes padded;
  put_field(padded, field, value, settings);
  return put_binary(out, field.type, std::string_view{padded});
}

}  // namespace

void set_formats(std::span<Field> fields, const Formats& formats) {
  for (size_t i = 0; i < fields.size(); ++i)
    fields[i].format = formats.size() == 1 ? formats[0] : i < formats.size() ? formats[i] : Format::text;
}

SqlResult<void> encode(Bytes& out, size_t begin, const Encoding& encoding) {
  if (encoding.is_utf8()) return {};
  DDB_ASSERT(begin <= out.size());
  auto text = encoding.from_utf8(std::string_view{out}.substr(begin));
  if (!text) return std::unexpected(text.error());
  out.resize(begin);
  out += *text;
  return {};
}

SqlResult<void> put_row(Bytes& out, std::span<const Field> fields, std::span<const sql::ValueView> values,
                        const Settings& settings) {
  MessageWriter row{out, 'D'};
  if (fields.empty()) values = {};  // see no_columns
  DDB_ASSERT(values.size() <= fields.size());
  row.u16(static_cast<uint16_t>(values.size()));
  const bool is_utf8 = settings.encoding().is_utf8();
  for (size_t i = 0; i < values.size(); ++i) {
    if (codec::is_null(values[i])) {
      row.u32(UINT32_MAX);
      continue;
    }
    if (is_utf8 && fields[i].format == Format::text && put_plain_field(out, fields[i], values[i])) continue;
    const size_t at = row.open_length();
    const size_t begin = out.size();
    if (fields[i].format == Format::text) {
      put_field(out, fields[i], values[i], settings);
    } else if (auto put = put_binary_field(out, fields[i], values[i], settings); !put) {
      return put;
    }
    const bool text = fields[i].format == Format::text || is_text(fields[i].type) || fields[i].type == oid::json;
    if (auto encoded = text ? encode(out, begin, settings.encoding()) : SqlResult<void>{}; !encoded) return encoded;
    row.close_length(at);
  }
  row.end();
  return {};
}

std::vector<Field> fields_of(const Statement& statement, std::span<const sql::ColumnInfo> columns, const Formats& formats,
                             std::span<const sql::ValueView> first_row, const sql::Session* session) {
  const bool told = statement.types.size() == columns.size();
  const auto& typed = statement.written.columns;
  const bool read = typed.size() == columns.size();
  std::vector<Field> fields;
  if (has_no_columns(typed)) return fields;
  fields.reserve(columns.size());
  for (size_t i = 0; i < columns.size(); ++i) {
    Field field{.name = read ? typed[i].name : columns[i].name};
    const bool has_kind = read && typed[i].kind.type != oid::unknown;
    const DeclaredType declared =
        has_kind ? DeclaredType{typed[i].kind.type, typed[i].kind.modifier} : declared_type(columns[i].declared_type);
    field.type = told ? statement.types[i] : declared.oid;
    if (field.type == declared.oid) field.modifier = declared.modifier;
    if (field.type == oid::unknown) field.type = i < first_row.size() ? type_of_value(first_row[i]) : oid::text;
    field.type_size = type_of(field.type).size;
    if (read && typed[i].kind.table > 0) {
      field.relation = static_cast<uint32_t>(oid_of(typed[i].kind.table));
      field.place = typed[i].kind.place;
    }
    if (read && typed[i].kind.fields && session != nullptr) field.parts = record_parts(typed[i].kind, *session->present_schema());
    fields.push_back(std::move(field));
  }
  set_formats(fields, formats);
  return fields;
}

}  // namespace ddb::pg
