// When a stage would keep a row as it is given, so that the row can go to the write buffer without it (BK2).
#pragma once

#include "sql/parse/schema.hpp"
#include "sql/row/rows.hpp"

namespace ddb::sql {

/// The stage does nothing to a row but apply affinities and NOT NULL.
/// `but_checks`: it may have CHECKs, which the caller sees to.
bool has_plain_stage(const Table& table, const Schema& schema, bool but_checks = false);

/// True: the affinity does not convert the value. False: it may.
bool stays_under(Affinity affinity, const ValueView& value);
/// SQLite would make an integer of it, under numeric affinity.
bool is_whole_number(double real);

/// Neither its affinity nor NOT NULL has anything against the value.
bool is_plain(const Column& column, const ValueView& value);
bool is_plain(const Table& table, const Row& row);

}  // namespace ddb::sql
