// Translates the statements that store a query or its result. Errors are thrown, as text.hpp says.
#pragma once

#include <string>

#include "pg/define/command.hpp"
#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// `head`: up to its AS, in SQLite's words. `query`: PostgreSQL's.
std::string view_text(const Text& text, const std::string& head, Part query);
/// A table that could hold the rows of a query. It has only columns, and a text with their domains.
sql::Table shape_of(const Text& text, const std::string& query);
Command create_view(const Text& text, const Node& root);
/// CREATE TABLE ... AS, and CREATE MATERIALIZED VIEW.
Command create_as(const Text& text, const Node& root);
Command select_into(const Text& text, const Node& into);

}  // namespace ddb::pg::define
