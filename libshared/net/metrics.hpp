// Writes metrics in Prometheus' text format, version 0.0.4. ddb-metrics(7) lists their names.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "env/clock.hpp"

namespace ddb::net {

/// Counts durations in fixed buckets, so that histograms of several processes can be added.
struct Histogram {
  /// Inclusive upper bounds, in microseconds. One more bucket has the rest.
  static constexpr std::array<int64_t, 17> bounds{100,       250,       500,       1'000,      2'500,     5'000,
                                                  10'000,    25'000,    50'000,    100'000,    250'000,   500'000,
                                                  1'000'000, 2'500'000, 5'000'000, 10'000'000, 60'000'000};

  void add(Duration time) {
    size_t bucket = 0;
    while (bucket < bounds.size() && time.count() > bounds[bucket]) ++bucket;
    ++counts[bucket];
    sum += time;
  }

  std::array<uint64_t, bounds.size() + 1> counts{};  // not cumulative
  Duration sum{};
};

inline double in_seconds(Duration time) { return std::chrono::duration<double>{time}.count(); }

/// The text of one scrape. A family is begun, and followed by its samples, if it has any. It may be begun again for more.
class Exposition {
 public:
  enum class Type : uint8_t { counter, gauge, histogram };
  /// Names and values. Values are escaped here, and must be UTF-8.
  using Labels = std::initializer_list<std::pair<std::string_view, std::string_view>>;

  /// `help`: one line without backslashes.
  void family(Type type, std::string_view name, std::string_view help);
  void sample(Labels labels, double value) { line({}, labels, {}, value); }
  void sample(Labels labels, const Histogram& histogram);

  /// Families of one sample.
  void counter(std::string_view name, std::string_view help, double value);
  void gauge(std::string_view name, std::string_view help, double value);

  /// The samples from now on have this label too; an empty name ends that.
  void label_samples(std::string name, std::string value) { common_ = {std::move(name), std::move(value)}; }

  std::string text() const;

 private:
  void line(std::string_view suffix, Labels labels, std::string_view bound, double value);

  struct Family {
    std::string name;
    std::string text;
  };
  std::vector<Family> families_;
  size_t begun_ = 0;  // of them
  std::pair<std::string, std::string> common_;
};

}  // namespace ddb::net
