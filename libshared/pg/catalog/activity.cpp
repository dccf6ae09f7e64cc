// The clients of all gateways, and who may see what they do.
#include "pg/catalog/catalog.hpp"
#include "pg/catalog/values.hpp"
#include "pg/type/datetime.hpp"

namespace ddb::pg {

namespace {

using codec::Value;
using namespace catalog;

Value moment(int64_t unix_microseconds) {
  constexpr int64_t since_1970 = 946'684'800'000'000;  // 2000-01-01
  const auto text = unix_microseconds == 0 ? std::nullopt : timestamp_text(unix_microseconds - since_1970, true);
  return text ? Value{*text} : Value{};
}

}  // namespace

bool may_see(const Environment& environment, const Activity& one) {
  if (environment.role == sql::everybody || environment.role == one.role) return true;
  const auto access = environment.access ? environment.access() : nullptr;
  const sql::Role* const role = access ? access->find(environment.role) : nullptr;
  return role != nullptr && role->superuser;
}

std::vector<CatalogRow> pg_stat_activity(const Environment& environment, const sql::Schema&, sqlite3*) {
  std::vector<CatalogRow> out;
  for (const Activity& one : environment.activity ? environment.activity() : std::vector<Activity>{}) {
    const bool seen = may_see(environment, one);
    const auto shown = [&](Value value) { return seen ? std::move(value) : Value{}; };
    out.push_back({Value{},
                   text(one.database),
                   number(one.process),
                   Value{},
                   Value{},
                   text(one.user),
                   text(one.application),
                   shown(one.address.empty() ? Value{} : text(one.address)),
                   Value{},
                   Value{},
                   shown(moment(one.connected_at)),
                   shown(moment(one.transaction_at)),
                   shown(moment(one.statement_at)),
                   shown(moment(one.statement_at)),
                   shown(one.waits ? text("Lock") : Value{}),
                   shown(one.waits ? text("tuple") : Value{}),
                   shown(text(one.state)),
                   Value{},
                   Value{},
                   Value{},
                   text(seen ? std::string_view{one.statement} : "<insufficient privilege>"),
                   text("client backend")});
  }
  return out;
}

}  // namespace ddb::pg
