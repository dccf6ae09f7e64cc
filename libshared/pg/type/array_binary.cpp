// Arrays in binary: dimensions, whether there are NULLs, the elements' type, and for each dimension its size and first index;
// then the elements, each behind its length. Records: the number of fields, then the type, length and bytes of each.
#include <algorithm>

#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/cut.hpp"
#include "pg/type/field.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

constexpr uint32_t null_length = UINT32_MAX;

/// Elements within {{1,2},{3,4}} one behind the other, and how many each dimension has.
void flatten(std::string_view text, size_t depth, Array& out, std::vector<uint32_t>& sizes) {
  Array elements = array_of(text);
  if (elements.empty()) return;
  if (depth == sizes.size()) sizes.push_back(static_cast<uint32_t>(elements.size()));
  const bool nested = text.starts_with("{{") && depth < dimensions_read_max;
  for (auto& element : elements) {
    if (nested) flatten(element.value_or(""), depth + 1, out, sizes);
    else out.push_back(std::move(element));
  }
}

/// The other way round.
std::string unflatten(std::span<const std::optional<std::string>> elements, std::span<const uint32_t> sizes) {
  if (sizes.size() <= 1) return array_text({elements.begin(), elements.end()});
  Array parts;
  for (const size_t each = elements.size() / sizes.front(); !elements.empty(); elements = elements.subspan(each))
    parts.emplace_back(unflatten(elements.first(each), sizes.subspan(1)));
  return nested_array_text(parts);
}

/// Appends an element or a field behind its length.
SqlResult<void> put_member(Bytes& out, uint32_t type, const std::optional<std::string>& text, std::span<const Field> parts) {
  if (!text) return put_big_endian(out, null_length), SqlResult<void>{};
  const auto value = type == oid::numeric ? take_digits(*text, Format::text) : take_value(*text, type, Format::text);
  if (!value) return std::unexpected(value.error());
  Bytes bytes;
  if (auto put = put_binary(bytes, type, codec::to_view(*value), parts); !put) return put;
  put_big_endian(out, static_cast<uint32_t>(bytes.size()));
  out += bytes;
  return {};
}

/// Appends the text of the next element or field. If its bytes are missing, only `in` tells so.
SqlResult<void> take_member(Cut& in, uint32_t type, const BaseTypeOf& base, size_t depth, Array& out) {
  const uint32_t length = in.number();
  if (length == null_length) return out.emplace_back(), SqlResult<void>{};
  const BytesView bytes = in.take(length);
  if (!in.good()) return {};
  const auto value = is_composite(type)                      ? take_record(bytes, base, depth)
                     : type_of(type).element != oid::unknown ? take_array(bytes, type_of(type), base, depth)
                     : type == oid::regtype                  ? take_value(bytes, oid::oid, Format::binary)
                     : type == oid::numeric                  ? take_digits(bytes, Format::binary)
                                                             : take_value(bytes, type, Format::binary);
  if (!value) return std::unexpected(value.error());
  out.emplace_back(text_of_value(type, codec::to_view(*value)));
  return {};
}

}  // namespace

SqlResult<void> put_array(Bytes& out, const Type& type, std::string_view text, std::span<const Field> parts) {
  Array elements;
  std::vector<uint32_t> sizes;
  flatten(without_bounds(text), 0, elements, sizes);
  put_big_endian(out, static_cast<uint32_t>(sizes.size()));
  put_big_endian(out, std::ranges::all_of(elements, &Array::value_type::has_value) ? 0 : 1);
  put_big_endian(out, type.element);
  const bool is_vector = type.oid == oid::int2vector || type.oid == oid::oidvector;
  for (size_t i = 0; i < sizes.size(); ++i) {
    put_big_endian(out, sizes[i]);
    put_big_endian(out, is_vector ? 0 : static_cast<uint32_t>(text.starts_with('[') ? first_place(text, i + 1) : 1));
  }
  for (const auto& element : elements)
    if (auto put = put_member(out, type.element, element, parts); !put) return put;
  return {};
}

SqlResult<codec::Value> take_array(BytesView bytes, const Type& type, const BaseTypeOf& base, size_t depth) {
  constexpr uint32_t dimensions_max = 6;  // PostgreSQL's
  const auto wrong = [&] { return refuse("22P03", "incorrect binary data format: no " + std::string{type.words}); };
  Cut in{bytes};
  const uint32_t dimensions = in.number();
  (void)in.number();
  const uint32_t element_type = base ? base(in.number()) : in.number();
  if (in.good() && dimensions > dimensions_max) return wrong();
  if (type_of(element_type).element != oid::unknown) return refuse("22P03", "incorrect binary data format: an array of arrays");
  std::vector<uint32_t> sizes;
  std::vector<int64_t> places;
  uint64_t count = dimensions == 0 ? 0 : 1;
  for (uint32_t i = 0; i < dimensions && in.good(); ++i) {
    sizes.push_back(in.number());
    places.push_back(static_cast<int32_t>(in.number()));
    count *= sizes.back();
    if (count > bytes.size()) return wrong();  // each element has its length
    if (places.back() + sizes.back() > INT32_MAX) return refuse("54000", "array lower bound is too large");
  }
  Array elements;
  for (uint64_t i = 0; i < count && in.good(); ++i)
    if (auto taken = take_member(in, element_type, base, depth, elements); !taken) return std::unexpected(taken.error());
  if (!in.done()) return wrong();
  if (type.oid == oid::int2vector || type.oid == oid::oidvector) {
    std::string numbers;
    for (const auto& one : elements) numbers += (numbers.empty() ? "" : " ") + one.value_or("0");
    return numbers;
  }
  if (count == 0) return array_text({});  // pgx sends one dimension of size 0
  return placed_at(places, unflatten(elements, sizes));
}

SqlResult<void> put_record(Bytes& out, std::string_view text, std::span<const Field> parts) {
  const auto fields = fields_of(text);
  if (!fields || (fields->size() != parts.size() && !(parts.empty() && text == "()")))
    return refuse("22P03", "the record \"" + std::string{text} + "\" has no binary form", "ask for the text format");
  put_big_endian(out, parts.size());
  for (size_t i = 0; i < parts.size(); ++i) {
    const Field& part = parts[i];
    put_big_endian(out, part.declared != 0 ? part.declared : part.type);
    const size_t element_at = out.size() + 3 * sizeof(uint32_t);  // behind an array's length, dimensions and flags
    if (auto put = put_member(out, part.type, (*fields)[i], part.parts); !put) return put;
    if (part.declared_element == 0 || !(*fields)[i]) continue;
    Bytes element;
    put_big_endian(element, part.declared_element);
    out.replace(element_at, element.size(), element);
  }
  return {};
}

SqlResult<codec::Value> take_record(BytesView bytes, const BaseTypeOf& base, size_t depth) {
  constexpr size_t depth_max = 5;  // each level doubles the quotes within it
  if (depth == depth_max) return refuse("54000", "the binary record is nested too deeply", "send text");
  Cut in{bytes};
  RecordFields fields;
  for (const uint32_t count = in.number(); in.good() && fields.size() < count;) {
    const uint32_t type = base ? base(in.number()) : in.number();
    if (in.good() && type_of(type).oid == oid::text && type != oid::text)
      return refuse("0A000", "a binary record with a field of type " + std::to_string(type) + " is not supported", "send text");
    if (auto taken = take_member(in, type, base, depth + 1, fields); !taken) return std::unexpected(taken.error());
  }
  if (!in.done()) return refuse("22P03", "incorrect binary data format: no record");
  return record_text(fields);
}

}  // namespace ddb::pg
