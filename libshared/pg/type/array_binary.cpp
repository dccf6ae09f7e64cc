// Arrays in binary: dimensions, whether there are NULLs, the elements' type, and for each dimension its size and first index, from 1;
// then the elements, each behind its length.
#include <algorithm>

#include "pg/type/array.hpp"
#include "pg/type/cut.hpp"
#include "pg/type/values.hpp"
#include "pg/type/field.hpp"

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

}  // namespace

SqlResult<void> put_array(Bytes& out, const Type& type, std::string_view text) {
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
  for (const auto& element : elements) {
    if (!element) {
      put_big_endian(out, null_length);
      continue;
    }
    const auto value = take_value(*element, type.element, Format::text);
    if (!value) return std::unexpected(value.error());
    Bytes bytes;
    if (auto put = put_binary(bytes, type.element, codec::to_view(*value)); !put) return put;
    put_big_endian(out, static_cast<uint32_t>(bytes.size()));
    out += bytes;
  }
  return {};
}

SqlResult<codec::Value> take_array(BytesView bytes, const Type& type) {
  constexpr uint32_t dimensions_max = 6;  // PostgreSQL's
  const auto wrong = [&] { return refuse("22P03", "incorrect binary data format: no " + std::string{type.words}); };
  Cut in{bytes};
  const uint32_t dimensions = in.number();
  (void)in.number();
  const uint32_t element_type = in.number();
  if (in.good() && dimensions > dimensions_max) return wrong();
  if (type_of(element_type).element != oid::unknown) return refuse("22P03", "incorrect binary data format: an array of arrays");
  std::vector<uint32_t> sizes;
  uint64_t count = dimensions == 0 ? 0 : 1;
  for (uint32_t i = 0; i < dimensions && in.good(); ++i) {
    sizes.push_back(in.number());
    (void)in.number();
    count *= sizes.back();
    if (sizes.back() == 0 || count > bytes.size()) return wrong();  // each element has its length
  }
  Array elements;
  for (uint64_t i = 0; i < count && in.good(); ++i) {
    const uint32_t length = in.number();
    if (length == null_length) {
      elements.emplace_back();
      continue;
    }
    const auto value = take_value(in.take(length), element_type, Format::binary);
    if (!in.good()) break;
    if (!value) return std::unexpected(value.error());
    put_text(elements.emplace_back(Bytes{}).value(), element_type, codec::to_view(*value));
  }
  if (!in.done()) return wrong();
  return unflatten(elements, sizes);
}

}  // namespace ddb::pg
