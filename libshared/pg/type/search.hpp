// tsvector, tsquery and regconfig on the wire. SQL keeps each as the text that PostgreSQL shows; sql/tsearch has their meaning.
#pragma once

#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "pg/type/error.hpp"

namespace ddb::pg {

/// The text that is stored for what a client wrote. 42601: it is no value of the type; 42704: no such configuration; 54000: too long.
SqlResult<std::string> search_text(std::string_view written, uint32_t type);
/// The binary form of a text. The same errors.
SqlResult<Bytes> search_bytes(std::string_view text, uint32_t type);
/// The text of a binary form. Also 22P03.
SqlResult<std::string> search_text_of_bytes(BytesView bytes, uint32_t type);

}  // namespace ddb::pg
