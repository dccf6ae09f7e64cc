#include "sql/parse/view_record.hpp"

#include <algorithm>
#include <array>

namespace ddb::sql {

namespace {

constexpr std::array<std::string_view, 3> check_option_words{"", "local", "cascaded"};

}  // namespace

std::string_view ViewOptions::check_word() const { return check_option_words.at(static_cast<size_t>(check)); }

ViewOptions::Check ViewOptions::check_named(std::string_view word) {
  const auto* const found = std::ranges::find(check_option_words, word);
  return found == check_option_words.end() ? Check::none : static_cast<Check>(found - check_option_words.begin());
}

std::vector<std::string> ViewText::column_names() const {
  std::vector<std::string> out = columns;
  for (size_t i = out.size(); i < results.size(); ++i) out.push_back(results[i].name);
  return out;
}

bool ViewText::is_sound() const {
  const auto is_in_source = [&](size_t offset) { return offset < query.source.size(); };
  const auto fits = [&](const Reference& one) {
    return std::string_view{"ocla"}.contains(static_cast<char>(one.kind)) && std::ranges::all_of(one.offsets, is_in_source);
  };
  return options.check <= ViewOptions::Check::cascaded && std::ranges::all_of(query.references, fits);
}

}  // namespace ddb::sql
