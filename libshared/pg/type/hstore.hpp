// Values of hstore: keys with values, which may be NULL. They are stored as the text that PostgreSQL shows: "a"=>"1", "b"=>NULL.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "pg/type/error.hpp"

namespace ddb::pg {

struct ShorterKeysFirst {
  bool operator()(const std::string& a, const std::string& b) const { return a.size() == b.size() ? a < b : a.size() < b.size(); }
};
using Hstore = std::map<std::string, std::optional<std::string>, ShorterKeysFirst>;

/// Of a key that is repeated, the first value counts. 42601.
SqlResult<Hstore> hstore_of(std::string_view text);
/// Equal values have equal texts.
std::string hstore_text(const Hstore& pairs);
/// An object. `loose`: values that look like numbers, and t and f, are no strings.
std::string hstore_json(const Hstore& pairs, bool loose);

/// The binary format: the number of pairs, and each key and value behind its length.
Bytes hstore_bytes(const Hstore& pairs);
/// 22P03, 22021.
SqlResult<Hstore> hstore_of_bytes(BytesView bytes);

}  // namespace ddb::pg
