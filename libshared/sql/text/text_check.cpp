#include "sql/text/text_check.hpp"

#include <functional>
#include <vector>

#include "sql/row/spans.hpp"

namespace ddb::sql {

void EntrySum::add(const env::KeyValue& entry) { hash += std::hash<Bytes>{}(entry.key + entry.value); }

Result<TextCheck> check_text(Reader& reader, const Table& table) {
  const TokenIndex index = text_index(reader, table);
  TextCheck out;
  TextTotals counted;
  auto read = each_page(reader, span_of_prefix(row_prefix(table)), [&](const std::vector<env::KeyValue>& rows) {
    counted.rows += std::ssize(rows);
    return Result<void>{};
  });
  if (!read) return std::unexpected(read.error());
  read = each_page(reader, tokens_beginning(index.prefix, ""), [&](const std::vector<env::KeyValue>& entries) -> Result<void> {
    for (const env::KeyValue& entry : entries) {
      std::vector<TokenPosition> positions;
      if (auto decoded = read_positions(entry.value, positions); !decoded) return std::unexpected(decoded.error());
      counted.tokens += std::ssize(positions);
      out.entries.add(entry);
    }
    return {};
  });
  if (!read) return std::unexpected(read.error());
  const auto totals = read_totals(index);
  if (!totals) return std::unexpected(totals.error());
  out.totals_fit = *totals == counted;
  return out;
}

}  // namespace ddb::sql
