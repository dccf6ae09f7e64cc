// Checks rights on scopes: the database and its schemas (SE18). All errors are 42501.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sql/access/rights.hpp"
#include "sql/parse/answer.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// The id of the schema with this name; nullopt: there is none.
std::optional<uint64_t> find_scope(const Schema& schema, std::string_view name);
/// The id of the schema that contains the object with this stored name. A schema itself is in the_database.
uint64_t scope_of(const Schema& schema, std::string_view stored);
/// The name of the schema with this id; empty: the id is not that of a schema.
std::string_view scope_name(const Schema& schema, uint64_t id);
/// The stored name of a table, or of one of Schema::objects(); empty: there is none.
std::string_view stored_name_of_object(const Schema& schema, uint64_t id);
/// "table item" or "schema shop", for messages; empty: the object was dropped.
std::string describe_object(const Schema& schema, uint64_t id);

/// Whether USAGE of the schema was ever revoked from a role.
bool is_closed(const Access& grants, uint64_t scope);

/// "permission denied for schema shop", with the remedy.
SqlError denied_in(const Schema& schema, uint64_t scope, Right right);
/// Checks USAGE or CREATE on the scope of the object with this stored name.
SqlResult<void> check_scope(const Rights& rights, const Schema& schema, std::string_view stored, Right right);
/// Checks USAGE for the functions and sequences that a statement names itself. As in PostgreSQL, those that its views,
/// policies, triggers and defaults name need none.
SqlResult<void> check_scopes_of_calls(const Rights& rights, const Schema& schema, const ParsedStatement& s);
/// Checks USAGE for all that a definition names, and CREATE for the table or view that it creates or moves.
SqlResult<void> check_scopes_of_definition(const Rights& rights, const Schema& schema, const ParsedStatement& s,
                                           bool is_temporary);
/// Checks EXECUTE. `function`: its stored name.
SqlResult<void> may_call(const Rights& rights, const Schema& schema, std::string_view function);
/// Checks TRUNCATE on a table or a partition, and USAGE of its schema.
SqlResult<void> may_truncate(const Rights& rights, const Schema& schema, uint64_t relation);
/// Checks CONNECT. `database`: its name, for the message.
SqlResult<void> check_connect(const Rights& rights, std::string_view database);

}  // namespace ddb::sql
