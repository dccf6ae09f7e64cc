#include "pg/define/strict_columns.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/refusals.hpp"
#include "pg/type/types.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/sequence_text.hpp"

namespace ddb::pg::define {

namespace {

void check_identity_type(const std::string& declared) {
  if (!is_integer(declared_type(declared).oid)) stop("22023", "identity column type must be smallint, integer, or bigint");
}

}  // namespace

void check_new_column(const Node& column, const std::string& declared) {
  const auto count = [&](std::string_view kind) {
    return std::ranges::count_if(column["constraints"], [&](const Node& one) { return one["contype"].text() == kind; });
  };
  const std::string_view name = column["colname"].text();
  const auto identities = count("CONSTR_IDENTITY");
  if (identities + count("CONSTR_DEFAULT") + count("CONSTR_GENERATED") > 1)
    stop("42601", fmt::format("column \"{}\" has more than one default, identity or generation expression", name));
  if (count("CONSTR_NULL") > 0 && identities + count("CONSTR_NOTNULL") > 0)
    stop("42601", fmt::format("conflicting NULL/NOT NULL declarations for column \"{}\"", name));
  if (identities > 0) check_identity_type(declared);
}

void check_column_change(const sql::Table& table, const Node& change) {
  const std::string_view kind = change["subtype"].text(), name = change["name"].text();
  const auto refuse_column = [&](SqlState state, std::string_view what) {
    stop(state, fmt::format(R"(column "{}" of relation "{}" {})", name, table.identity.name, what));
  };
  const sql::Column* const column = table.find_column(name);
  if (column == nullptr) {
    if (!table.columns.empty() && (kind == "AT_SetStatistics" || kind == "AT_SetStorage"))
      refuse_column("42703", "does not exist");
    return;
  }
  const bool is_generated = column->generated != sql::Generated::no;
  if (kind == "AT_DropNotNull" && sql::identity_of(*column) != sql::Identity::none)
    refuse_column("42601", "is an identity column");
  if (kind == "AT_ColumnDefault" && is_generated) refuse_column("42601", "is a generated column");
  if (kind == "AT_AlterColumnType" && is_generated && change["def"]["raw_default"])
    refuse_column("42611", "is generated, and takes no USING");
  if (kind != "AT_AddIdentity") return;
  check_identity_type(column->type);
  const bool has_default =
      !column->default_sql.empty() && sql::DefaultLiteral::decode(column->default_sql).kind != sql::DefaultLiteral::Kind::null;
  if (has_default && column->id != table.rowid_alias) refuse_column("55000", "already has a default value");
}

}  // namespace ddb::pg::define
