// Where a statement in SQLite's dialect names an attached database.
#pragma once

#include <cstddef>
#include <set>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// The tokens that qualify a name with its database.
std::set<size_t> database_qualifiers(const ParsedStatement& s);

/// ATTACH [DATABASE] subject AS name [KEY ...], or DETACH [DATABASE] subject.
struct AttachHead {
  bool attaches = false;
  TokenSpan subject = {};
  TokenSpan name = {};

  static AttachHead of(const ParsedStatement& s);
};

}  // namespace ddb::sql
