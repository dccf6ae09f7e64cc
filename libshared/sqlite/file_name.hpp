// Extracts the path from a file name or a URI (https://www.sqlite.org/uri.html).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace ddb::sqlite {

struct FileName {
  std::string path;
  bool read_only = false;  // mode=ro, or immutable=1
};

/// nullopt: a database in memory, or a temporary one.
std::optional<FileName> file_of(std::string_view name);

/// Of a database in memory: the name under which connections of this process share it; empty: it is private.
std::string shared_name_of(std::string_view name);

}  // namespace ddb::sqlite
