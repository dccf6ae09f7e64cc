// Arrays as text, {a,"b c",NULL}: PostgreSQL's form, in which SQL here keeps them (PostgreSQL 15 documentation, section 8.15.6).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/error.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

using Array = std::vector<std::optional<std::string>>;  // nullopt: NULL

/// Of one dimension. What is no array has no elements.
Array array_of(std::string_view text);
/// Of all dimensions.
Array leaves_of(std::string_view text);
std::string array_text(const Array& elements);
/// {{1,2},{3,4}}
bool holds_arrays(std::string_view array);
/// An array's text as array_text() writes it: {1,2} for { 1, "2" }. Of more dimensions than one, or of none, it stays.
std::string plain_array(std::string_view text);
/// A JSON array: integers as numbers, unless they are to be `texts`, all else as strings.
std::string array_json(const Array& elements, bool texts = false);
/// The same of one element.
codec::Value element_value(const std::optional<std::string>& element);

/// The binary form (PostgreSQL 15, array_send) of an array in text; elements have that of `type`'s element.
SqlResult<void> put_array(Bytes& out, const Type& type, std::string_view text);
/// The text. 22P03: the bytes are no such array.
SqlResult<codec::Value> take_array(BytesView bytes, const Type& type);

}  // namespace ddb::pg
