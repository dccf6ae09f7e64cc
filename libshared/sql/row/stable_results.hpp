// Results that SQLite has changed between versions, kept the same in every process of a cluster.
//
// Keys, index entries and generated columns store these results. If two processes computed them differently, one would not
// find or erase what the other wrote.
#pragma once

#include <string>

struct sqlite3;
struct sqlite3_value;

namespace ddb::sql {

/// With any SQLite, a REAL becomes a text of 15 digits, round(2.675, 2) is 2.68, and concat_ws() keeps empty texts.
void use_stable_results(sqlite3* db);

/// An INTEGER or REAL as TEXT affinity converts it on such a connection. A copy by sqlite3_value_dup() would get other digits.
std::string text_of_number(sqlite3_value* number);

}  // namespace ddb::sql
