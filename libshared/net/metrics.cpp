#include "net/metrics.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace ddb::net {

namespace {

void add_label(std::string& labels, std::string_view name, std::string_view value) {
  labels.append(labels.empty() ? "{" : ",").append(name).append("=\"");
  for (const char c : value) {
    if (c == '\\' || c == '"' || c == '\n') labels += '\\';
    labels += c == '\n' ? 'n' : c;
  }
  labels += '"';
}

}  // namespace

void Exposition::family(Type type, std::string_view name, std::string_view help) {
  constexpr std::array types{"counter", "gauge", "histogram"};
  begun_ = static_cast<size_t>(std::ranges::find(families_, name, &Family::name) - families_.begin());
  if (begun_ < families_.size()) return;
  families_.push_back(
      {std::string{name}, fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, types[static_cast<size_t>(type)])});
}

std::string Exposition::text() const {
  std::string all;
  for (const Family& family : families_) all += family.text;
  return all;
}

void Exposition::sample(Labels labels, const Histogram& histogram) {
  uint64_t count = 0;
  for (size_t i = 0; i < histogram.counts.size(); ++i) {
    count += histogram.counts[i];
    const bool last = i == Histogram::bounds.size();
    line("_bucket", labels, last ? "+Inf" : fmt::format("{}", in_seconds(Duration{Histogram::bounds[i]})), count);
  }
  line("_sum", labels, {}, in_seconds(histogram.sum));
  line("_count", labels, {}, count);
}

void Exposition::counter(std::string_view name, std::string_view help, double value) {
  family(Type::counter, name, help);
  sample({}, value);
}

void Exposition::gauge(std::string_view name, std::string_view help, double value) {
  family(Type::gauge, name, help);
  sample({}, value);
}

void Exposition::line(std::string_view suffix, Labels labels, std::string_view bound, double value) {
  std::string all;
  for (const auto& [name, text] : labels) add_label(all, name, text);
  if (!common_.first.empty()) add_label(all, common_.first, common_.second);
  if (!bound.empty()) add_label(all, "le", bound);
  Family& family = families_.at(begun_);
  family.text += fmt::format("{}{}{}{} {}\n", family.name, suffix, all, all.empty() ? "" : "}", value);
}

}  // namespace ddb::net
