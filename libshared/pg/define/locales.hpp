// The locale that CREATE DATABASE or CREATE COLLATION asks for. Errors are thrown: 22023 for one that there is not, and 42P17.
#pragma once

#include <optional>
#include <string>

#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg::define {

struct LocaleOptions {
  std::string provider = {};  // in lower case; empty: not given, as are the next two
  std::string lc_collate = {};
  std::string lc_ctype = {};
  std::optional<std::string> icu_locale = {};
  bool is_deterministic = true;
};

sql::CollationDescriptor collation_from(const LocaleOptions& options);
/// nullopt: it is what a database has without one. A locale of another system, as in a dump from Windows, has the root order.
std::optional<sql::CollationDescriptor> database_locale_from(LocaleOptions options);

}  // namespace ddb::pg::define
