// The schemas of names in a text that is stored or shown, and so has to mean the same whatever a session's search_path is.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/translate/printing.hpp"
#include "sql/parse/schema.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::pg {

/// Returns the SQL that a text becomes; nullopt: it is not known.
using TranslatedText = std::function<std::optional<std::string>()>;

/// In a query or a change, what lies in a schema beside public gets its stored name (namespaces.hpp): shop.item, or item where `path` has
/// shop, becomes "shop.item" AS "item". A text that the grammar refuses stays as it is.
/// `translated` is asked whether a call means a built-in function or a user's namesake.
std::string qualified_names(std::string_view statement, const sql::Schema& schema, const std::vector<std::string>& path,
                            Spelling spelling = Spelling::stored, const TranslatedText& translated = {});

/// A statement or an expression for clients that read it: with double quotes, and with the own names of objects for their stored ones.
std::string shown_definition(std::string_view sql, const sql::Schema& schema);

/// A query, an expression or a constraint for who looks for names in `path`. Relations that it finds lose their schema, and if it lacks public,
/// as that of pg_dump does, what lies there is called public.item.
std::string shown_to(std::string_view definition, const sql::Schema& schema, const std::vector<std::string>& path);

/// A query in which the relation `name`, where it has no schema, goes on meaning `stored`, or the catalog, after another of that name is created.
std::string with_relation_bound(std::string_view query, std::string_view name, const sql::Schema& schema,
                                std::string_view stored);

}  // namespace ddb::pg
