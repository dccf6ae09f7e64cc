// Builds HTML. Only a literal of the program becomes markup; every other string is escaped.
#pragma once

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "cli/svg.hpp"
#include "env/clock.hpp"

namespace ddb::console {

class Html {
 public:
  /// A pattern of fmt, known when the program is compiled. Attributes in it must have double quotes.
  struct Pattern {
    consteval Pattern(const char* literal) : text{literal} {}
    std::string_view text;
  };

  Html() = default;
  /// Each value is a number, Html, or text.
  template <class... Values>
  explicit Html(Pattern pattern, const Values&... values) : markup_{fmt::format(fmt::runtime(pattern.text), piece(values)...)} {}

  template <class... Values>
  void add(Pattern pattern, const Values&... values) {
    markup_ += Html{pattern, values...}.markup_;
  }
  const std::string& markup() const { return markup_; }

  /// Markup as it is, for what has too many braces to be a pattern.
  static Html verbatim(Pattern literal) {
    Html html;
    html.markup_ = literal.text;
    return html;
  }

 private:
  template <class Value>
  static auto piece(const Value& value) {
    if constexpr (std::is_arithmetic_v<Value>) return value;
    else if constexpr (std::is_same_v<Value, Html>) return std::string_view{value.markup_};
    else return cli::xml_text(value);
  }

  std::string markup_;
};

/// A table that is built row by row.
class Table {
 public:
  /// `style`: classes of its cells. n: a number; w: it wraps, and takes the width that is left; o: left out on narrow screens.
  struct Column {
    std::string_view title;
    std::string_view style{};
  };
  Table(std::initializer_list<Column> columns) : columns_{columns} {}

  /// A value for each column, as for Html. `style`: the row's class.
  template <class... Values>
  void row(std::string_view style, const Values&... values) {
    add_row(style, {Html{"{}", values}...});
  }
  /// Nothing if it has no rows.
  Html html() const;

 private:
  void add_row(std::string_view style, const std::vector<Html>& cells);

  std::vector<Column> columns_;
  Html rows_;
};

/// A box with a title, and the command that prints its figures. `style`: "half" for half of a wide page.
Html section(std::string_view id, std::string_view title, std::string_view command, const Html& body,
             std::string_view style = {});
/// A paragraph in small type; commands in it are marked as by advice().
Html note(std::string_view text);
/// Marks the commands in a remedy, such as "give it up: ddb-split drain 3".
Html advice(std::string_view text);
Html command(std::string_view text);
/// A statement on one line, shortened.
Html statement(std::string_view text);

struct Share {
  std::string_view style;  // its colour: good, warn, bad, fill, more or rest
  double amount = 0;
};
/// Shares of `whole`, side by side.
Html bar(std::initializer_list<Share> shares, double whole);

/// "0.25 ms", "12 ms", "3.5 s".
std::string latency(Duration time);
/// "03:10:13" in UTC, with "12-28 " before it if `now_seconds` is on another day.
std::string moment(uint64_t unix_millis, int64_t now_seconds);

}  // namespace ddb::console
