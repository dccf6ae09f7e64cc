// Documents and FTS5 queries from a seed, over few words, so that phrases and NEAR find something.
#pragma once

#include <algorithm>
#include <array>
#include <string>

#include "env/random.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::test {

class RandomText {
 public:
  explicit RandomText(uint64_t seed) : random_{seed} {}

  size_t below(size_t n) { return random_.below(n); }
  bool chance(size_t percent) { return below(100) < percent; }

  /// The first ones are the common ones.
  std::string word() {
    static constexpr std::array words{"the",       "of",     "run",    "runs", "running", "Lamp",   "lamps",  "desk",
                                      "café",      "CAFE",   "été",    "Ёлка", "x1",      "42",     "a",      "university",
                                      "universal", "re-run", "runner", "near", "zinc",    "quartz", "日本語", "o'clock"};
    return words[std::min(below(words.size()), below(words.size()))];
  }

  /// An SQL literal.
  std::string value() {
    if (chance(8)) return std::array{"NULL", "''", "42", "1.5", "'...'", "x'74686520'"}[below(6)];
    std::string text;
    for (size_t n = 1 + below(14); n > 0; --n) text += word() + (chance(15) ? ". " : " ");
    return sql::quote_text(text);
  }

  /// For a table with the columns a, b and c. `exact`: without OR and NOT, where FTS5's ranks depend on where its iterators stand.
  std::string query(int depth, bool exact) {
    if (depth == 0 || chance(30)) {
      std::string list = filtered();
      while (chance(25)) list += " " + filtered();
      return list;
    }
    const auto operand = [&] { return chance(50) ? "(" + query(depth - 1, exact) + ")" : query(depth - 1, exact); };
    std::string joined = operand();
    joined += std::array{" AND ", " OR ", " NOT "}[exact ? 0 : below(3)];
    joined += operand();
    return chance(12) ? columns() + "(" + joined + ")" : joined;
  }

  /// Words and signs in any order: mostly no query.
  std::string jumble() {
    static constexpr std::array parts{"the", "run", "a",    "b", "nocolumn", "\"", "\"of the\"", "\"\"", "AND",
                                      "OR",  "NOT", "NEAR", "(", ")",        "{",  "}",          ":",    ",",
                                      "+",   "*",   "-",    "^", "3",        ".",  "'"};
    std::string text;
    for (size_t n = below(7); n > 0; --n) text += std::string{parts[below(parts.size())]} + (chance(70) ? " " : "");
    return text;
  }

 private:
  std::string columns() { return std::array{"a : ", "b : ", "C:", "{a b} : ", "- a : ", "-{b c} : "}[below(6)]; }
  std::string filtered() { return (chance(20) ? columns() : "") + near_set(); }

  std::string near_set() {
    if (chance(8)) return "^" + phrase();
    if (!chance(15)) return phrase();
    std::string text = "NEAR(" + phrase();
    for (size_t n = 1 + below(2); n > 0; --n) text += " " + phrase();
    return text + (chance(70) ? ", " + std::to_string(below(5)) + ")" : ")");
  }

  std::string phrase() {
    if (chance(3)) return "\"...\"";
    std::string text = "\"" + word();
    if (chance(20)) text += " " + word();
    text += "\"";
    if (chance(15)) text = std::array{"ru", "l", "univers", "the", "caf"}[below(5)] + std::string{"*"};
    return chance(8) ? text + " + " + phrase() : text;
  }

  Random random_;
};

}  // namespace ddb::test
