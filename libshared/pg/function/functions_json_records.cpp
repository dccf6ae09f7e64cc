// Records that are filled from JSON: json_populate_record(), json_to_recordset() and their like.
#include <fmt/format.h>

#include <algorithm>

#include "pg/function/call.hpp"
#include "pg/query/tree/callee.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/to_json.hpp"
#include "pg/type/written_time.hpp"

namespace ddb::pg {

namespace {

/// Converts JSON to the texts that records and arrays hold.
class RecordFiller {
 public:
  using Text = SqlResult<std::string>;
  explicit RecordFiller(const Call& call) : call_{call} {}

  /// `base` has the fields that the object lacks; empty: they are NULL.
  Text record(std::string_view json, std::span<const NamedKind> kinds, std::string_view base) const {
    const auto members = codec::JsonReader{json}.peek() == '{' ? json_items(json) : std::nullopt;
    if (!members) return refuse("22023", "cannot populate a record from JSON that is no object");
    RecordFields fields = fields_of(base).value_or(RecordFields{});
    fields.resize(kinds.size());
    for (size_t i = 0; i < kinds.size(); ++i) {
      const auto last = std::ranges::find(members->rbegin(), members->rend(), kinds[i].name, &JsonItem::name);
      if (last == members->rend()) continue;
      if (auto done = assign(fields[i], last->value, kinds[i].kind); !done) return std::unexpected(done.error());
    }
    return record_text(fields);
  }

 private:
  static Kind element_of(const Kind& array) {
    Kind out = queries::element_kind(array);
    out.modifier = array.modifier;
    return out;
  }

  SqlResult<void> assign(std::optional<std::string>& target, std::string_view json, const Kind& kind) const {
    sql::spend(json.size());
    if (json == "null") return target.reset(), SqlResult<void>{};
    const bool is_literal = json.starts_with('"') && !queries::is_json(kind.type);
    Text text = is_literal                     ? literal(codec::JsonReader{json}.string(), kind)
                : queries::is_array(kind.type) ? array(json, kind)
                : kind.fields                  ? record(json, *kind.fields, target.value_or(""))
                                               : literal(std::string{json}, kind);
    if (!text) return std::unexpected(text.error());
    target = *std::move(text);
    return {};
  }

  /// The first element tells the number of dimensions.
  Text array(std::string_view json, const Kind& kind) const {
    size_t dimensions = 0;
    for (codec::JsonReader in{json}; in.take('[');) ++dimensions;
    if (dimensions > 6) return refuse("54000", "number of array dimensions exceeds the maximum allowed (6)");
    Text text = dimension(json, element_of(kind), dimensions);
    if (!text || dimensions == 1) return text;
    if (!check_braces(*text, kind.type)) return refuse("22P02", "malformed JSON array", "give inner arrays the same length");
    return leaves_of(*text).empty() ? "{}" : *text;
  }

  Text dimension(std::string_view json, const Kind& element, size_t left) const {
    const auto items = json.starts_with('[') ? json_items(json) : std::nullopt;
    if (!items) return refuse("22P02", "expected JSON array");
    Array out;
    for (const JsonItem& item : *items) {
      if (left > 1) out.emplace_back(item.value);
      else if (auto done = assign(out.emplace_back(), item.value, element); !done) return std::unexpected(done.error());
    }
    if (left <= 1) return array_text(out);
    const auto inner = with_each(std::move(out), [&](const std::string& one) { return dimension(one, element, left - 1); });
    return inner ? Text{nested_array_text(*inner)} : std::unexpected(inner.error());
  }

  Text literal(const std::string& text, const Kind& kind) const {
    if (queries::is_array(kind.type)) {
      if (auto formed = check_braces(text, kind.type); !formed) return std::unexpected(formed.error());
      return with_each_leaf(text, [&](const std::string& one) { return literal(one, element_of(kind)); });
    }
    if (kind.fields) return record_literal(text, *kind.fields);
    if (is_time(kind.type) && kind.type != oid::interval && is_named_moment(text)) {
      const Text moment = stored_time(text, kind.type, call_.zone(), call_.beginning());
      return moment ? literal(*moment, kind) : moment;
    }
    if (const auto labels = is_enumeration(kind.type) ? Enumeration::find(*call_.schema(), kind.type) : std::nullopt)
      return labels->value(text);
    const auto value =
        take_fitted(text, {.oid = kind.type, .modifier = kind.modifier, .exact = kind.exact}, Format::text, call_.zone());
    if (!value) return std::unexpected(value.error());
    std::string out = text_of_value(kind.type, codec::to_view(*value));
    if (kind.type != oid::bpchar) return out;
    const int64_t characters = std::ranges::count_if(out, [](char c) { return (c & 0xc0) != 0x80; });
    return out.append(static_cast<size_t>(std::max<int64_t>(kind.modifier - 4 - characters, 0)), ' ');
  }

  Text record_literal(const std::string& text, std::span<const NamedKind> kinds) const {
    auto fields = fields_of(text);
    if (!fields || fields->size() != kinds.size()) return refuse("22P02", fmt::format("malformed record literal: \"{}\"", text));
    for (size_t i = 0; i < kinds.size(); ++i) {
      if (!(*fields)[i]) continue;
      Text field = literal(*(*fields)[i], kinds[i].kind);
      if (!field) return field;
      (*fields)[i] = *std::move(field);
    }
    return record_text(*fields);
  }

  const Call& call_;
};

/// (base, JSON, the kinds of the fields)
void fill_record(const Call& call) {
  if (call.null(1)) return call.give_value(call.view(0));
  call.give(RecordFiller{call}.record(call.bytes(1), queries::kinds_of(call.bytes(2)), call.bytes(0)));
}

/// The same with an array of JSON values.
SqlResult<Array> fill_records(const Call& call, std::optional<std::string_view> base, Array objects, std::string_view kinds) {
  const std::vector<NamedKind> fields = queries::kinds_of(kinds);
  return with_each(std::move(objects),
                   [&](const std::string& one) { return RecordFiller{call}.record(one, fields, base.value_or("")); });
}

}  // namespace

constinit const FunctionList json_record_functions{
    Function{"pg_json_record", 3, entry<fill_record>},
    Function{"pg_json_records", 3, entry<fill_records>},
};

}  // namespace ddb::pg
