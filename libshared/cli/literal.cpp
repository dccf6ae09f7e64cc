#include "cli/literal.hpp"

#include <fmt/format.h>

#include <cmath>

#include "base/overloaded.hpp"
#include "codec/group_key.hpp"
#include "codec/key.hpp"
#include "codec/row.hpp"

namespace ddb::cli {

namespace {

/// SQL has no literal for a NUL inside a text.
void append_text(std::string& line, std::string_view text) {
  if (text.find('\0') != std::string_view::npos) {
    line += "CAST(X'" + to_hex(text) + "' AS TEXT)";
    return;
  }
  line += '\'';
  for (const char c : text) {
    if (c == '\'') line += '\'';
    line += c;
  }
  line += '\'';
}

std::string blob_literal(BytesView bytes) {
  std::string text;
  append_literal(text, Blob{bytes});
  return text;
}

/// No part of a key begins with a byte above this, unless it is descending.
constexpr uint8_t ascending_max = 0x7f;

}  // namespace

Cell cell_of(const codec::ValueView& value) {
  return std::visit(Overloaded{[](codec::BlobView blob) -> Cell { return Blob{blob.bytes}; }, [](auto other) -> Cell { return other; }}, value);
}

std::string real_exact(double value) {
  if (std::isinf(value)) return value > 0 ? "9e999" : "-9e999";
  std::string text = fmt::format("{}", value);
  if (text.find_first_of(".e") == std::string::npos) text += ".0";
  return text;
}

void append_literal(std::string& line, const Cell& cell) {
  std::visit(Overloaded{[&](std::monostate) { line += "NULL"; },
                        [&](double value) { line += real_exact(value); },
                        [&](std::string_view value) { append_text(line, value); },
                        [&](Blob value) { line += "X'" + to_hex(value.bytes) + '\''; },
                        [&](Digits value) { append_text(line, value.text); },  // a number would lose some
                        [&](auto integer) { fmt::format_to(std::back_inserter(line), "{}", integer); }},
             cell);
}

StoredKey name_stored_key(BytesView key) {
  StoredKey name;
  const Bytes logical = codec::logical_key(key);
  BytesView rest = logical;
  if (!codec::take_key_prefix(rest, name.table, name.index)) return {0, 0, blob_literal(key)};
  size_t parts = 0;
  for (; !rest.empty(); ++parts) {
    const auto value = codec::take_key_part(rest, {.descending = static_cast<uint8_t>(rest.front()) > ascending_max});
    if (!value) return {name.table, name.index, blob_literal(key)};
    if (parts > 0) name.parts += ", ";
    append_literal(name.parts, cell_of(codec::to_view(*value)));
  }
  if (parts > 1) name.parts = "(" + name.parts + ")";
  return name;
}

std::string to_string(const StoredKey& key) {
  return "table " + std::to_string(key.table) + (key.index != 0 ? ", index " + std::to_string(key.index) : "") + ": " + key.parts;
}

std::string stored_row_text(BytesView row) {
  codec::RowReader reader;
  if (!reader.open(row)) return blob_literal(row);
  std::string text = "(";
  for (uint32_t i = 0; i < reader.cells(); ++i) {
    const auto value = reader.cell(i);
    if (!value) return blob_literal(row);
    if (i > 0) text += ", ";
    append_literal(text, cell_of(*value));
  }
  return text + ")";
}

}  // namespace ddb::cli
