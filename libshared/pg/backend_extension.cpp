// CREATE and DROP EXTENSION.
#include <fmt/format.h>

#include "pg/backend_inside.hpp"
#include "pg/type/extensions.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

/// Whoever may not leave the note can use the extension all the same.
Backend::Tag Backend::create_extension(const std::string& name, bool alone) {
  const Extension& extension = *find_extension(name);
  if (extension.is_language() || schema()->find_view(extension.note()) != nullptr) {
    notice(Severity::notice, "42710", fmt::format("extension \"{}\" already exists, skipping", name));
    return "CREATE EXTENSION";
  }
  const std::string note = fmt::format("CREATE VIEW IF NOT EXISTS {} (version) AS SELECT {}", sql::quote_name(extension.note()),
                                       sql::quote_text(extension.version));
  if (auto made = run_together({note}, alone); !made && made.error().sqlstate != "42501") return std::unexpected(made.error());
  return "CREATE EXTENSION";
}

Backend::Tag Backend::drop_extensions(const ExtensionCommand& command, bool alone) {
  const bool own = alone && !block_ && !implicit_;
  if (auto begun = begin_implicit(); !begun) return std::unexpected(begun.error());
  for (const std::string& name : command.names) {
    const Extension& extension = *find_extension(name);
    const std::vector<std::string> dependents = extension.dropping_dependents(*schema());
    if (!dependents.empty() && !command.cascades)
      return refuse("2BP01", fmt::format("cannot drop extension {} because other objects depend on it", name),
                    "use DROP ... CASCADE");
    if (auto done = perform_all(dependents); !done) return std::unexpected(done.error());
    if (schema()->find_view(extension.note()) == nullptr) continue;
    if (auto done = execute_own("DROP VIEW " + sql::quote_name(extension.note())); !done) return std::unexpected(done.error());
  }
  if (auto ended = own ? end_implicit() : SqlResult<void>{}; !ended) return std::unexpected(ended.error());
  return "DROP EXTENSION";
}

}  // namespace ddb::pg
