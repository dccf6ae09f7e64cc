#include "cli/spelling.hpp"

#include <algorithm>
#include <cctype>
#include <numeric>
#include <utility>

namespace ddb::cli {

namespace {

constexpr size_t spelt_bytes_max = 64;

/// Not sql::to_lower(), which would link the SQL parser into every program.
std::string case_folded(std::string name) {
  for (char& letter : name) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
  return name;
}

/// Letters to add, drop, change or swap with the next one, to make one of the other.
size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<size_t> before, last;
  std::vector<size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 1; i <= a.size(); ++i) {
    before = std::exchange(last, row);
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, last[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) row[j] = std::min(row[j], before[j - 2] + 1);
    }
  }
  return row.back();
}

}  // namespace

std::string nearest(std::string_view name, const std::vector<std::string>& names) {
  if (name.size() < 3 || name.size() > spelt_bytes_max) return {};
  const std::string wanted = case_folded(std::string{name});
  size_t least = name.size() < 6 ? 2 : 3;  // so many letters make it another name
  std::string found;
  for (const std::string& one : names) {
    if (one.size() > spelt_bytes_max || case_folded(one) == case_folded(found)) continue;
    const size_t differs = edit_distance(wanted, case_folded(one));
    if (differs == least) found.clear();
    if (differs >= least) continue;
    least = differs;
    found = one;
  }
  return found;
}

}  // namespace ddb::cli
