#include "sql/parse/group_request.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <set>

namespace ddb::sql {

namespace {

constexpr std::array<std::string_view, 3> group_pragmas{"group_tables", "spread_tables", "ungroup_tables"};  // by Action

/// Names with dots between them. A table in a schema of PostgreSQL is called schema.table.
std::optional<GroupRequest::Member> parse_group_member(const ParsedStatement& s, TokenSpan span, bool has_tenant) {
  if (span.empty() || (span.last - span.first) % 2 == 0) return std::nullopt;
  GroupRequest::Member member;
  for (size_t i = span.first; i < span.last; i += 2) {
    const bool is_last = i + 1 == span.last;
    if (!s.is_name(i) || (!is_last && !s.symbol(i + 1, "."))) return std::nullopt;
    if (is_last && has_tenant) member.tenant = s.name(i);
    else member.table += (i == span.first ? "" : ".") + s.name(i);
  }
  return member.table.empty() ? std::nullopt : std::optional{member};
}

}  // namespace

std::string GroupRequest::text() const {
  std::string list;
  for (const Member& member : members) {
    list += (list.empty() ? "" : ", ") + quote_name(member.table);
    if (action == Action::group) list += "." + quote_name(member.tenant);
  }
  if (action == Action::group) list = quote_name(name) + "(" + list + ")";
  return "PRAGMA " + std::string{group_pragmas[static_cast<size_t>(action)]} + "=" + quote_text(list);
}

bool is_group_request(const PragmaHead& pragma) { return std::ranges::count(group_pragmas, pragma.name) > 0; }

Result<GroupRequest> parse_group_request(const PragmaHead& pragma) {
  GroupRequest request{
      .action = static_cast<GroupRequest::Action>(std::ranges::find(group_pragmas, pragma.name) - group_pragmas.begin())};
  const bool groups = request.action == GroupRequest::Action::group;
  const auto malformed = [&] {
    return fail(Code::usage,
                pragma.name + (groups ? " takes a name, and tables with their tenant columns" : " takes a list of tables"),
                "write PRAGMA " + pragma.name + (groups ? " = 'shop(customer.id, orders.customer_id)'" : " = 'orders, events'"));
  };
  const ParsedStatement s = parse_statement(pragma.value);
  TokenSpan list{0, s.tokens.size()};
  if (groups) {
    if (!s.is_name(0) || s.name(0).empty() || !s.symbol(1, "(") || !s.symbol(list.last - 1, ")")) return malformed();
    request.name = s.name(0);
    list = {2, list.last - 1};
  }
  if (list.empty() || s.tail != pragma.value.size()) return malformed();
  std::set<std::string> named;
  for (const TokenSpan item : split_row(s, list)) {
    const auto member = parse_group_member(s, item, groups);
    if (!member) return malformed();
    if (!named.insert(to_lower(member->table)).second)
      return fail(Code::usage, "table " + member->table + " is named twice", "name it once");
    request.members.push_back(*member);
  }
  return request;
}

std::vector<GroupRequest> group_requests(const std::vector<const Table*>& tables) {
  std::vector<GroupRequest> requests;
  for (const Table* table : tables) {
    if (!table->group) continue;
    const Column* const tenant = table->column(table->group->tenant);
    const auto action = tenant != nullptr ? GroupRequest::Action::group : GroupRequest::Action::spread;
    auto request = std::ranges::find(requests, table->group->id, &GroupRequest::id);
    if (request == requests.end())
      request = requests.insert(request, GroupRequest{action, table->group->name, {}, table->group->id});
    request->members.push_back({table->name, tenant != nullptr ? tenant->name : ""});
  }
  return requests;
}

}  // namespace ddb::sql
