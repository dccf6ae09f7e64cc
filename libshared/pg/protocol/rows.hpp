// What a statement returns, as DataRow messages.
#pragma once

#include <cstdint>
#include <vector>

#include "pg/catalog/settings.hpp"
#include "pg/define/statement.hpp"
#include "pg/wire/reply.hpp"
#include "sql/session.hpp"

namespace ddb::pg {

/// How the client wants the columns: none: text; one: all so.
using Formats = std::vector<Format>;

/// Gives each field its format.
void set_formats(std::span<Field> fields, const Formats& formats);

/// Makes what stands from `begin` on what the client reads as that. 22P05.
SqlResult<void> encode(Bytes& out, size_t begin, const Encoding& encoding);
/// Appends one DataRow. Errors of put_binary; 22021, 22P05.
SqlResult<void> put_row(Bytes& out, std::span<const Field> fields, std::span<const sql::ValueView> values,
                        const Settings& settings);

/// The types of columns: as told before, as declared, as the statement's text says, and by the first row's values for the others.
/// Only with the `session` that runs the statement do they have Field::parts.
std::vector<Field> fields_of(const Statement& statement, std::span<const sql::ColumnInfo> columns, const Formats& formats,
                             std::span<const sql::ValueView> first_row, const sql::Session* session = nullptr);

}  // namespace ddb::pg
