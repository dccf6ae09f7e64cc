// A regular expression between regexp_compile.cpp, which reads it, and regexp.cpp, which runs it.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <cwctype>
#include <expected>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/regexp/regexp.hpp"

namespace ddb::sql::regexps {

/// Of characters.
struct Set {
  /// [:alpha:], \w or \W.
  struct Class {
    wctype_t type = 0;
    bool underscore = false;
    bool others = false;
  };
  std::vector<std::pair<char32_t, char32_t>> ranges = {};
  std::vector<Class> classes = {};
  bool others = false;
};

enum class Op : uint8_t {
  character,  // these three take one
  any,
  set,
  text_start,  // these hold at some places
  text_end,
  line_start,
  line_end,
  word_start,
  word_end,
  boundary,
  no_boundary,
  lookaround,
  fork,  // goes on both with the next step and at the offset
  jump,
};
struct Step {
  Op op = Op::any;
  char32_t value = 0;  // of character; of set and lookaround: its number
  int offset = 0;
};
/// They have matched when `end` is reached, and lead nowhere else.
struct Steps {
  size_t first = 0;
  size_t end = 0;
};

/// A part of the pattern.
struct Part {
  /// A reference has the steps of a repetition of its group, so they match more than it does.
  enum class Kind : uint8_t { step, sequence, choice, repetition, group, reference };
  enum class Wants : uint8_t { anything, longest, shortest };
  static constexpr int unbounded = -1;

  Kind kind = Kind::step;
  Step step = {};
  std::vector<Part> parts = {};
  int least = 1;  // of a repetition
  int most = 1;
  size_t group = 0;  // from 1
  Wants wants = Wants::anything;
  bool mixed = false;     // parts within it want different things
  bool captures = false;  // a group or a reference within it counts
  bool refers = false;    // a reference does
  Steps steps = {};       // of its last copy
};

/// (?=x), (?!x), (?<=x) or (?<!x). The steps of a lookahead read the text backwards.
struct Lookaround {
  Part part;
  bool ahead = false;
  bool negated = false;
};

struct Program {
  RegExp::Options options;
  Part whole = {};
  size_t groups = 0;
  std::vector<Step> steps = {};
  std::vector<Set> sets = {};
  std::vector<Lookaround> lookarounds = {};  // inner ones first
  std::bitset<256> first_bytes = {};         // with which a match may begin
};

Result<Program> compile(std::string_view pattern, RegExp::Options options);

/// The character at `at`, which goes behind it; U+FFFD for what is no UTF-8.
char32_t take(std::string_view text, size_t& at);
/// Of the locale C.UTF-8, which is loaded by the first call; zero: there is no such class.
wctype_t class_named(const char* name);

}  // namespace ddb::sql::regexps
