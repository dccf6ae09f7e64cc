#include "pg/translate/view_changes.hpp"

#include "pg/query/bind/changed_relation.hpp"
#include "pg/query/bind/statement.hpp"
#include "pg/translate/reading.hpp"

namespace ddb::pg {

ViewChanges ViewChanges::of(const sql::View& view, const sql::Schema& schema, bool with_triggers) {
  using Verb = queries::Change::Verb;
  ViewChanges out;
  (void)Reading{.text = "", .schema = schema}.with_context([&](const queries::Context& context) {
    queries::StatementBinder binder{context, view.sql.size()};
    out.inserts = writable_columns(binder, view, Verb::insert, with_triggers).has_value();
    out.deletes = writable_columns(binder, view, Verb::erase, with_triggers).has_value();
    out.columns = writable_columns(binder, view, Verb::update, with_triggers).value_or(std::vector<bool>{});
    out.updates = !out.columns.empty();
  });
  return out;
}

}  // namespace ddb::pg
