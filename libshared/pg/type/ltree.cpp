#include "pg/type/ltree.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/type/scan.hpp"
#include "pg/type/utf8.hpp"
#include "sql/parse/long_call.hpp"
#include "sql/tsearch/letters.hpp"

namespace ddb::pg {

namespace {

constexpr size_t path_labels_max = 65'535;
constexpr ptrdiff_t label_characters_max = 255;

std::vector<std::string_view> parts_between(std::string_view text, char separator) {
  return text.empty() ? std::vector<std::string_view>{} : split_at(text, {&separator, 1});
}

bool is_path_label(std::string_view text) {
  const auto belongs = [](char32_t c) { return c == '_' || sql::tsearch::is_alphanumeric(c); };
  return !text.empty() && sql::tsearch::skip(text, 0, belongs) == text.size();
}

/// An empty one leaves the count as it is.
bool read_label_count(std::string_view digits, size_t& count) {
  if (!digits.empty()) count = number_in<size_t>(digits).value_or(SIZE_MAX);
  return count <= path_labels_max;
}

}  // namespace

std::vector<std::string_view> labels_of_path(std::string_view path) { return parts_between(path, '.'); }

SqlResult<std::string> ltree_of(std::string_view text) {
  for (const std::string_view label : labels_of_path(text)) {
    if (!is_path_label(label))
      return refuse("42601", fmt::format("ltree syntax error: \"{}\"", text), "labels consist of letters, digits and _");
    if (characters_in(label) > label_characters_max)
      return refuse("42622", "label string is too long", "labels have at most 255 characters");
  }
  return std::string{text};
}

bool LabelPattern::read_item(std::string_view text, Item& item) {
  const size_t brace = std::min(text.find('{'), text.size());
  std::string_view head = text.substr(0, brace);
  item.counted = brace < text.size();
  if (head == "*" || item.counted) item.least = 0, item.most = path_labels_max;
  if (item.counted) {
    const std::string_view counts = text.substr(brace + 1, text.size() - brace - 2);
    const size_t comma = counts.find(',');
    if (!text.ends_with('}') || counts.empty() || !read_label_count(counts.substr(0, comma), item.least) ||
        !read_label_count(counts.substr(comma + 1), item.most))  // without a comma, both are the whole
      return false;
  }
  if (head == "*") return item.least <= item.most;
  item.negated = head.starts_with('!');
  for (const std::string_view choice : parts_between(head.substr(item.negated ? 1 : 0), '|')) {
    const std::string_view word = choice.substr(0, choice.find_last_not_of("%@*") + 1);
    if (!is_path_label(word)) return false;
    item.choices.push_back({std::string{word}, choice.contains('%'), choice.contains('@'), choice.contains('*')});
  }
  return !item.choices.empty() && item.least <= item.most;
}

SqlResult<LabelPattern> LabelPattern::of(std::string_view text) {
  LabelPattern out;
  const auto reads = [&](std::string_view item) { return read_item(item, out.items_.emplace_back()); };
  if (text.empty() || !std::ranges::all_of(labels_of_path(text), reads))
    return refuse("42601", fmt::format("lquery syntax error: \"{}\"", text));
  return out;
}

std::string LabelPattern::text() const {
  std::string out;
  for (const Item& item : items_) {
    out.append(out.empty() ? "" : ".").append(item.choices.empty() ? "*" : item.negated ? "!" : "");
    for (const Choice& one : item.choices)
      out += fmt::format("{}{}{}{}{}", &one == item.choices.data() ? "" : "|", one.word, one.by_words ? "%" : "",
                         one.any_case ? "@" : "", one.prefix ? "*" : "");
    const bool any = item.least == 0 && item.most == path_labels_max;
    if (!item.counted || (any && item.choices.empty())) continue;
    out += item.least == item.most ? fmt::format("{{{}}}", item.least)
                                   : fmt::format("{{{},{}}}", item.least == 0 ? "" : std::to_string(item.least),
                                                 item.most == path_labels_max ? "" : std::to_string(item.most));
  }
  return out;
}

bool LabelPattern::Choice::matches(std::string_view label) const {
  const std::string wanted = any_case ? sql::tsearch::lower_case(word) : word;
  const std::string given = any_case ? sql::tsearch::lower_case(label) : std::string{label};
  const auto fits = [this](std::string_view one, std::string_view to) { return prefix ? one.starts_with(to) : one == to; };
  if (!by_words) return fits(given, wanted);
  return std::ranges::all_of(parts_between(wanted, '_'), [&](std::string_view to) {
    return to.empty() || std::ranges::any_of(parts_between(given, '_'), [&](std::string_view one) { return fits(one, to); });
  });
}

bool LabelPattern::matches(std::string_view path) const {
  const std::vector<std::string_view> labels = labels_of_path(path);
  // ends[i]: in how many places before i the items so far can end.
  std::vector<size_t> ends(labels.size() + 2, 1);
  ends[0] = 0;
  for (const Item& item : items_) {
    std::vector<size_t> next{0};
    for (size_t end = 0, run = 0; end <= labels.size(); ++end) {  // run: how many labels before `end` fit the item
      sql::spend(1 + item.choices.size());
      const bool reached = run >= item.least && ends[end - item.least + 1] > ends[end - std::min(run, item.most)];
      next.push_back(next.back() + (reached ? 1 : 0));
      const auto fits = [&](const Choice& one) { return end < labels.size() && one.matches(labels[end]); };
      run = item.choices.empty() || std::ranges::any_of(item.choices, fits) != item.negated ? run + 1 : 0;
    }
    ends = std::move(next);
  }
  return ends[labels.size() + 1] > ends[labels.size()];
}

}  // namespace ddb::pg
