#include "sql/read/repeated_lookup.hpp"

#include <algorithm>
#include <utility>

#include "sql/row/sqlite_values.hpp"

namespace ddb::sql {

namespace {

/// Tells apart what parts of keys do not: 1 and 1.0.
void append_argument(Bytes& to, sqlite3_value* argument) {
  const int type = sqlite3_value_type(argument);
  to.push_back(static_cast<char>(type));
  if (type != SQLITE_INTEGER) return codec::append_key_part(to, view_of(argument));
  const sqlite3_int64 number = sqlite3_value_int64(argument);  // most are: as it is, that is quicker
  to.append(reinterpret_cast<const char*>(&number), sizeof number);
}

}  // namespace

const Lookups::Found* RepeatedLookup::find(const CursorSource& source, std::span<sqlite3_value*> arguments) {
  ReadContext& context = source.context();
  const ReadPlan& plan = source.plan();
  const auto lists = [](const auto& term) { return term.op == std::remove_cvref_t<decltype(term)>::Op::in; };
  const bool repeats = source.learns() && context.lookups.pays() && context.totals == nullptr && !source.for_update();
  if (!repeats || std::ranges::any_of(plan.equal, lists) || std::ranges::any_of(plan.filter, lists)) return nullptr;
  arguments_.push_back(context.columns_meet() ? 'm' : 's');  // which decides what arguments stand for
  for (sqlite3_value* argument : arguments) append_argument(arguments_, argument);
  generation_ = source.reader().own().generation();
  const Lookups::Found* const known = context.lookups.find(plan, arguments_, generation_);
  is_remembered_ = known != nullptr;
  return known;
}

void RepeatedLookup::keep(const CursorSource& source, const std::shared_ptr<ReadPage>& page,
                          const std::optional<env::KeySpan>& rest) {
  if (is_remembered_ || source.reader().own().generation() != generation_) return;
  source.context().lookups.keep(source.plan(), std::move(arguments_), {page, rest}, generation_);
}

}  // namespace ddb::sql
