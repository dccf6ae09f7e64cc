// Arrays as text, {a,"b c",NULL}: PostgreSQL's form, in which SQL here keeps them (PostgreSQL 15 documentation, section 8.15.6).
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/error.hpp"
#include "pg/type/field.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

using Array = std::vector<std::optional<std::string>>;  // nullopt: NULL

/// PostgreSQL has 6. What is deeper is not looked at, which bounds every recursion.
constexpr size_t dimensions_read_max = 64;

/// Of one dimension. What is no array has no elements.
Array array_of(std::string_view text);
/// Of all dimensions.
Array leaves_of(std::string_view text);
std::string array_text(const Array& elements);
/// Of arrays as texts: {{1,2},{3,4}}.
std::string nested_array_text(const Array& parts);
/// With a separator between them, and without those that are NULL.
std::string joined_texts(const Array& elements, std::string_view separator);

using ElementChange = std::function<SqlResult<std::string>(const std::string& element)>;
/// With each element that is not NULL changed, or the first error.
SqlResult<Array> with_each(Array elements, const ElementChange& change);
/// The same in all dimensions of an array's text, which keeps its bounds.
SqlResult<std::string> with_each_leaf(std::string_view array, const ElementChange& change, int depth = 0);

/// [1:2][1:3]; empty: it has no elements.
std::string bounds_text(std::string_view array);
/// The {8,9} of [0:1]={8,9}. An array has such bounds if it does not count from 1 in every dimension.
std::string_view without_bounds(std::string_view text);
/// The place of the first element in a dimension, which counts from 1. int2vector and oidvector, which have no braces, count from 0.
int64_t first_place(std::string_view text, size_t dimension = 1);
/// An array without bounds, beginning at the places where `model` does after its first `skipped` dimensions.
std::string placed_as(std::string_view model, std::string array, size_t skipped = 0);
/// The same with these places, one for each dimension; 1 for further ones.
std::string placed_at(std::span<const int64_t> places, std::string array);
/// Of each dimension, by its first part.
std::vector<size_t> sizes_of(std::string_view array);
/// Whether the bounds that stand before it, if any, are well formed and those of its elements.
bool fits_bounds(std::string_view text);
/// {{1,2},{3,4}}
bool holds_arrays(std::string_view array);
/// An array's text as array_text() writes it: {1,2} for { 1, "2" }. Of more dimensions than one, or of none, it stays.
std::string plain_array(std::string_view text);
/// A JSON array: integers as numbers, unless they are to be `texts`, all else as strings.
std::string array_json(const Array& elements, bool texts = false);
/// The same of one element.
codec::Value element_value(const std::optional<std::string>& element);

/// Returns the type below a domain or an array of one, and any other type as it is. Empty: no domains are known.
using BaseTypeOf = std::function<uint32_t(uint32_t type)>;

/// The binary form (PostgreSQL 15, array_send) of an array in text; elements have that of `type`'s element.
SqlResult<void> put_array(Bytes& out, const Type& type, std::string_view text, std::span<const Field> parts = {});
/// The text. 22P03: the bytes are no such array. `depth`: of the records around it.
SqlResult<codec::Value> take_array(BytesView bytes, const Type& type, const BaseTypeOf& base = {}, size_t depth = 0);
/// The binary form (record_send) of a record in text. 22P03: it does not have these fields.
SqlResult<void> put_record(Bytes& out, std::string_view text, std::span<const Field> parts);
/// The text of a record in binary, which a cast still has to check. 22P03: the bytes are none; 54000: it is nested too deeply.
SqlResult<codec::Value> take_record(BytesView bytes, const BaseTypeOf& base = {}, size_t depth = 0);

}  // namespace ddb::pg
