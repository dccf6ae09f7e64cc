#include "sql/parse/hidden_names.hpp"

#include <algorithm>
#include <random>
#include <utility>

namespace ddb::sql {

namespace {

const std::string& drawn() {
  static const std::string text = [] {
    std::random_device device;
    std::string out = "$";
    for (int i = 0; i < 4; ++i) out += std::to_string(device()) + "$";
    return out;
  }();
  return text;
}

}  // namespace

std::string hidden_name(std::string_view name) { return std::string{name} + drawn(); }

std::string without_drawn(std::string text) { return without_mark(std::move(text), drawn()); }

std::string without_mark(std::string text, std::string_view mark) {
  size_t kept = 0;
  for (size_t at = 0; at < text.size(); at += mark.size())
    for (const size_t end = std::min(text.find(mark, at), text.size()); at < end;) text[kept++] = text[at++];
  text.resize(kept);
  return text;
}

}  // namespace ddb::sql
