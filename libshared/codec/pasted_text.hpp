// Undoes what editors, password managers and Windows do to small files of ASCII text, such as keys.
#pragma once

#include <string>
#include <string_view>

namespace ddb::codec {

/// Narrows UTF-16, drops byte order marks, zero-width spaces and carriage returns, and turns no-break spaces into spaces.
std::string plain_text(std::string_view bytes);

std::string without_blanks(std::string_view text);

/// Restores the lines of each complete PEM block that was indented, or joined into one line. All other text stays.
std::string with_pem_lines(std::string_view text);

}  // namespace ddb::codec
