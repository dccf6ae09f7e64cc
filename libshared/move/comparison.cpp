#include "move/comparison.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

namespace ddb::move {

namespace {

constexpr size_t bucket_count = 1 << 16;
constexpr uint64_t suspects_max = 50'000;  // rows that the second scan keeps, unless one bucket has more

/// The rows with one identity, on each side.
struct Suspect {
  std::string name;
  std::array<uint64_t, 2> rows{};
  std::array<std::vector<uint64_t>, 2> hashes;  // for each column, summed up over the rows
};

uint64_t hash_of(std::string_view text) { return std::hash<std::string_view>{}(text); }

std::string_view take_field(std::string_view& line) {
  const std::string_view field = line.substr(0, line.find_first_of("\t\n"));
  line.remove_prefix(std::min(field.size() + 1, line.size()));
  return field;
}

uint64_t identity_hash(const Table& table, std::string_view line) {
  std::string_view rest = line;
  for (size_t i = 0; i < table.identity_size(); ++i) take_field(rest);
  return hash_of(line.substr(0, line.size() - rest.size()));
}

void add_row(Suspect& suspect, size_t side, const Table& table, std::string_view line) {
  std::vector<std::string> name;
  std::vector<uint64_t>& hashes = suspect.hashes[side];
  hashes.resize(table.columns.size() + table.generated.size());
  for (size_t i = 0; i < hashes.size(); ++i) {
    const std::string_view field = take_field(line);
    hashes[i] += hash_of(field);
    if (i < table.identity_size()) name.push_back(table.columns[i].name + '=' + shortened(field));
  }
  suspect.name = fmt::format("{}", fmt::join(name, ", "));
  ++suspect.rows[side];
}

std::string difference_of(const Table& table, const Suspect& suspect) {
  const auto [in_postgres, in_ddb] = suspect.rows;
  if (in_ddb == 0) return "only in PostgreSQL";
  if (in_postgres == 0) return "only in ddb";
  if (in_postgres != in_ddb) return fmt::format("{} in PostgreSQL, {} in ddb", in_postgres, in_ddb);
  std::vector<std::string> names;
  for (size_t i = 0; i < suspect.hashes[0].size(); ++i) {
    if (suspect.hashes[0][i] == suspect.hashes[1][i]) continue;
    names.push_back(i < table.columns.size() ? table.columns[i].name : table.generated[i - table.columns.size()]);
  }
  return fmt::format("differs in {}", fmt::join(names, ", "));
}

}  // namespace

Comparison compare(const Table& table, const Scan& postgres, const Scan& ddb, size_t differences_max) {
  const auto scan_both = [&](const auto& take) {
    postgres([&](std::string_view line) { take(0, identity_hash(table, line), line); });
    ddb([&](std::string_view line) { take(1, identity_hash(table, line), line); });
  };
  Comparison out;
  std::vector<uint64_t> balances(bucket_count);
  scan_both([&](size_t side, uint64_t identity, std::string_view line) {
    ++out.rows[side];
    balances[identity % bucket_count] += side == 0 ? hash_of(line) : -hash_of(line);
  });

  const uint64_t bucket_rows = (out.rows[0] + out.rows[1]) / bucket_count + 1;
  const size_t buckets_max = std::clamp<size_t>(suspects_max / bucket_rows, 1, differences_max);
  std::set<size_t> unequal;
  for (size_t i = 0; i < bucket_count && unequal.size() < buckets_max; ++i)
    if (balances[i] != 0) unequal.insert(i);
  if (unequal.empty()) return out;

  std::map<uint64_t, Suspect> suspects;
  scan_both([&](size_t side, uint64_t identity, std::string_view line) {
    if (unequal.contains(identity % bucket_count)) add_row(suspects[identity], side, table, line);
  });
  for (const auto& [identity, suspect] : suspects) {
    if (suspect.hashes[0] != suspect.hashes[1] && out.differences.size() < differences_max)
      out.differences.push_back({suspect.name, difference_of(table, suspect)});
  }
  if (out.differences.empty()) out.differences.push_back({"", "the rows have changed while they were compared"});
  std::ranges::sort(out.differences, {}, &Comparison::Difference::row);
  return out;
}

}  // namespace ddb::move
