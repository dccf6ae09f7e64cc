// The options and DEFAULTs of views, in CREATE VIEW and ALTER VIEW. Errors are thrown, as text.hpp says.
#pragma once

#include <optional>
#include <string>

#include "pg/define/definition.hpp"
#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// Reads the list of WITH, SET or RESET. 22023.
ChangeView view_options(const Node& options, bool resets = false);
/// Reads one change of ALTER VIEW, or of ALTER TABLE that names a view. nullopt: it is of another kind.
std::optional<ChangeView> view_step(const Text& text, const Node& root, const Node& change, Part part);

/// Returns the view's CREATE VIEW after the change. 42703; 0A000 for a CHECK OPTION of a view that is not updatable.
std::string changed_view(const sql::View& view, const ChangeView& change, const sql::Schema& schema);
/// Returns the statement that sets security_invoker, which is stored with the rights.
std::string invoker_statement(const std::string& view, bool is_on);

}  // namespace ddb::pg::define
