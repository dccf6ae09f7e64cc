// From a pattern to its parts, and from these to steps (Thompson's construction).
#include <algorithm>
#include <charconv>
#include <map>
#include <optional>

#include "sql/parse/lexer.hpp"
#include "sql/regexp/regexp_program.hpp"

namespace ddb::sql::regexps {

namespace {

constexpr size_t steps_max = 50'000;  // {m,n} copies
constexpr int depth_max = 200;        // of parentheses and quantifiers
constexpr size_t segments_max = 500;  // of a pattern with back references, whose matcher recurses for each
constexpr const char* too_large = "the regular expression is too large";

using Kind = Part::Kind;
using Wants = Part::Wants;

class PatternReader {
 public:
  PatternReader(std::string_view pattern, Program& into) : pattern_{pattern}, into_{into}, options_{into.options} {}

  /// Empty: it went well.
  std::optional<Error> run() {
    if (options_.postgres) embedded_options();
    for (size_t i = 1; i < pattern_.size(); ++i) may_refer_ = may_refer_ || (pattern_[i - 1] == '\\' && is_digit(pattern_[i]));
    into_.whole = choice(0);
    if (into_.whole.refers && segments_ > segments_max) fail(too_large);
    if (at_ < pattern_.size()) fail(options_.postgres ? "parentheses () not balanced" : "unrecognized character");
    return std::move(error_);
  }

 private:
  bool done() const { return at_ >= pattern_.size() || error_.has_value(); }
  char peek(size_t ahead = 0) const { return at_ + ahead < pattern_.size() ? pattern_[at_ + ahead] : '\0'; }
  bool accept(std::string_view text) { return pattern_.substr(at_).starts_with(text) && (at_ += text.size()) > 0; }
  /// SQLite's shell folds the pattern, also the ends of ranges.
  char32_t next() {
    const char32_t c = take(pattern_, at_);
    return options_.fold && !options_.postgres && c >= 'A' && c <= 'Z' ? c + 32 : c;
  }
  void fail(const char* what, SqlState state = SqlState::invalid_regular_expression) {
    if (!error_) error_ = Error{state, what};
  }
  static Part step(Op op, char32_t value = 0) { return {.step = {op, value}}; }
  Part of_set(Set set) {
    if (set.others && options_.within_lines) set.ranges.emplace_back('\n', '\n');
    into_.sets.push_back(std::move(set));
    return step(Op::set, static_cast<char32_t>(into_.sets.size() - 1));
  }
  static bool differ(const Part& a, const Part& b) {
    return a.wants != b.wants && a.wants != Wants::anything && b.wants != Wants::anything;
  }
  void skip_comments() {
    const auto skip_behind = [&](char end) { at_ = std::min(pattern_.find(end, at_), pattern_.size() - 1) + 1; };
    while (options_.postgres && !options_.literal && !done()) {
      if (accept("(?#")) skip_behind(')');
      else if (options_.expanded && accept("#")) skip_behind('\n');
      else if (options_.expanded && std::string_view{" \t\n\v\f\r"}.contains(peek())) ++at_;
      else return;
    }
  }
  /// The first part with a wish decides.
  static void add(Part& whole, Part part) {
    whole.captures = whole.captures || part.captures;
    whole.refers = whole.refers || part.refers;
    whole.mixed = whole.mixed || part.mixed || differ(whole, part);
    if (whole.wants == Wants::anything) whole.wants = part.wants;
    whole.parts.push_back(std::move(part));
  }

  /// (?i) and ***=
  void embedded_options() {
    while (!options_.literal && !done()) {
      accept("***:");
      options_.literal = accept("***=");
      if (options_.literal || peek() != '(' || peek(1) != '?' || peek(2) < 'a' || peek(2) > 'z') return;
      for (at_ += 2; !accept(")"); ++at_)
        if (peek() == 'b' || peek() == 'e')
          return fail("the embedded options b and e are not supported", SqlState::feature_not_supported);
        else if (!options_.set(peek())) return fail("invalid embedded option");
    }
  }

  Part choice(int depth) {
    if (depth > depth_max) fail("too many parentheses in each other");
    Part first = sequence(depth);
    if (done() || peek() != '|') return first;
    Part out{.kind = Kind::choice, .wants = Wants::longest};
    add(out, std::move(first));
    while (!done() && accept("|")) add(out, sequence(depth));
    return out;
  }

  /// Neighbours without groups that want the same get their share of a match together, as one segment.
  Part sequence(int depth) {
    Part out{.kind = Kind::sequence}, plain = out;
    const auto end_segment = [&] {
      if (!plain.parts.empty()) add(out, std::exchange(plain, {.kind = Kind::sequence}));
    };
    while (skip_comments(), !done() && (options_.literal || (peek() != '|' && peek() != ')'))) {
      if (++atoms_ > 2 * steps_max) fail(too_large);
      if (at_quantifier()) fail(without_operand());
      Part part = options_.literal ? step(Op::character, next()) : one(depth);
      for (int count = depth; skip_comments(), !done() && at_quantifier(); ++count) {  // SQLite's takes several for one operand
        if (count > depth_max) fail(too_large);
        part = quantified(std::move(part));
      }
      const bool alone = part.captures || part.mixed || differ(plain, part);
      if (alone) end_segment(), ++segments_;
      add(alone ? out : plain, std::move(part));
    }
    return end_segment(), out;
  }

  /// A character, a group or a place.
  Part one(int depth) {
    switch (const char32_t c = next()) {
      case '(': return group(depth);
      case '.': return options_.within_lines ? of_set({.others = true}) : step(Op::any);
      case '^': return step(options_.line_anchors ? Op::line_start : Op::text_start);
      case '$': return step(options_.line_anchors ? Op::line_end : Op::text_end);
      case '[': return options_.postgres ? brackets() : plain_brackets();
      case '\\': return escaped();
      default: return step(Op::character, c);
    }
  }

  Part group(int depth) {
    for (const std::string_view mark : {"?=", "?!", "?<=", "?<!"})
      if (options_.postgres && accept(mark)) return lookaround(depth, mark.size() == 2, mark.back() == '!');
    const bool counts = options_.postgres && !accept("?:") && looking_ == 0;
    Part out{.kind = Kind::group, .group = counts ? ++into_.groups : 0, .captures = counts};
    add(out, enclosed(depth));
    if (counts && may_refer_) closed_.emplace(out.group, repeatable(out));
    return out;
  }
  Part enclosed(int depth) {
    Part out = choice(depth + 1);
    if (!accept(")")) fail(options_.postgres ? "parentheses () not balanced" : "unmatched '('");
    return out;
  }
  Part lookaround(int depth, bool ahead, bool negated) {
    ++looking_;
    Part part = enclosed(depth);
    --looking_;
    if (ahead) reverse(part);
    if (at_quantifier()) fail(without_operand());
    if (into_.lookarounds.size() == segments_max) fail(too_large);
    into_.lookarounds.push_back({std::move(part), ahead, negated});
    return step(Op::lookaround, static_cast<char32_t>(into_.lookarounds.size() - 1));
  }
  static void reverse(Part& part) {
    std::ranges::reverse(part.parts);
    for (Part& inner : part.parts) reverse(inner);
  }

  // Quantifiers.

  bool at_quantifier() const {
    const char c = options_.literal ? '\0' : peek();
    return c == '*' || c == '+' || c == '?' || (c == '{' && (!options_.postgres || is_digit(peek(1))));
  }
  const char* without_operand() const {
    return options_.postgres ? "quantifier operand invalid"
           : peek() == '*'   ? "'*' without operand"
           : peek() == '+'   ? "'+' without operand"
           : peek() == '?'   ? "'?' without operand"
                             : "'{m,n}' without operand";
  }
  int number() {
    int value = 0;
    for (; skip_comments(), is_digit(peek()); ++at_) value = std::min(value * 10 + (peek() - '0'), 100'000);
    return value;
  }
  /// Behind the brace. False: it is {m}, which has no wish of its own.
  bool bounds(Part& out) {
    out.least = out.most = number();
    const bool range = accept(",");
    skip_comments();
    const bool open = range && !is_digit(peek());
    if (range) out.most = number();
    if (!accept("}")) fail(options_.postgres ? "braces {} not balanced" : "unmatched '{'");
    if (!options_.postgres && out.least == 0 && out.most == 0) fail("both m and n are zero in '{m,n}'");
    if (options_.postgres ? open : out.most == 0) out.most = Part::unbounded;
    else if (out.most < out.least) fail(options_.postgres ? "invalid repetition count(s)" : "n less than m in '{m,n}'");
    return range;
  }
  Part quantified(Part operand) {
    const char c = pattern_[at_++];
    Part out{.kind = Kind::repetition, .least = c == '+' ? 1 : 0, .most = c == '?' ? 1 : Part::unbounded};
    const bool wishes = c != '{' || bounds(out);
    const bool lazy = options_.postgres && accept("?");
    out.wants = !wishes ? operand.wants : lazy ? Wants::shortest : Wants::longest;
    if (out.most == 0) return {.kind = Kind::sequence};
    if (operand.kind == Kind::reference && operand.least == 1 && operand.most == 1) {
      operand.least = out.least, operand.most = out.most, operand.wants = out.wants;
      return operand;
    }
    if (!operand.captures || operand.refers || out.least == 0) {
      add(out, std::move(operand));
      return out;
    }
    // A group holds what it has matched last: x+ is x* x.
    Part both{.kind = Kind::sequence};
    copied_ += size_of(operand);
    if (copied_ > steps_max) return fail(too_large), Part{};
    out.least -= 1;
    out.most -= out.most > 0 ? 1 : 0;
    out.parts.push_back(operand);
    operand.wants = out.wants;
    if (out.most != 0) add(both, std::move(out));
    add(both, std::move(operand));
    return both;
  }
  static size_t size_of(const Part& part) {
    size_t out = 1;
    for (const Part& inner : part.parts) out += size_of(inner);
    return out;
  }

  // Escapes, behind their backslash.

  /// \d, \s, \w and their opposites.
  bool class_escape(Set& set) {
    const char c = peek(), small = lower(c);
    if (small != 'd' && small != 's' && small != 'w') return false;
    ++at_;
    if (options_.postgres) {
      set.classes.push_back({class_named(small == 'd' ? "digit" : small == 's' ? "space" : "alnum"), small == 'w', c != small});
      return true;
    }
    set.others = c != small;
    if (small == 's') set.ranges = {{' ', ' '}, {'\t', '\r'}};
    else set.ranges = {{'0', '9'}};
    if (small == 'w') set.ranges.insert(set.ranges.end(), {{'a', 'z'}, {'A', 'Z'}, {'_', '_'}});
    return true;
  }

  Part escaped() {
    static constexpr std::pair<char, Op> places[] = {{'y', Op::boundary}, {'Y', Op::no_boundary}, {'m', Op::word_start},
                                                     {'M', Op::word_end}, {'A', Op::text_start},  {'Z', Op::text_end}};
    if (Set set; class_escape(set)) return of_set(std::move(set));
    if (const size_t number = reference_number(); number > 0) return reference(number);
    if (!options_.postgres && accept("b")) return step(Op::boundary);
    for (const auto& [letter, op] : places)
      if (options_.postgres && accept({&letter, 1})) return step(op);
    return step(Op::character, character_escape());
  }

  /// Takes the number of a back reference. Zero: none follows. Several digits are octal, unless there are so many groups.
  size_t reference_number() {
    const std::string_view rest = pattern_.substr(at_);
    size_t value = 0;
    const auto digits = static_cast<size_t>(std::from_chars(rest.begin(), rest.end(), value).ptr - rest.begin());
    if (!options_.postgres || peek() == '0' || value == 0 || (digits > 1 && value > into_.groups)) return 0;
    return at_ += digits, value;
  }
  Part reference(size_t number) {
    const auto found = closed_.find(number);
    if (found == closed_.end() || looking_ > 0) return fail("invalid backreference number"), Part{};
    return {.kind = Kind::reference, .parts = {repeatable(found->second)}, .group = number, .captures = true, .refers = true};
  }
  /// A copy that matches the part's texts in any place, and maybe others.
  Part repeatable(const Part& part, int depth = 0) {
    if (++copied_ > steps_max || depth > depth_max)
      return {.kind = Kind::repetition, .parts = {step(Op::any)}, .least = 0, .most = Part::unbounded};
    if (part.kind == Kind::step && part.step.op > Op::set) return {.kind = Kind::sequence};
    Part out{.kind = part.kind, .step = part.step, .least = part.least, .most = part.most};
    for (const Part& inner : part.parts) out.parts.push_back(repeatable(inner, depth + 1));
    return out;
  }

  char32_t character_escape() {
    if (reference_number() > 0) return fail("invalid escape \\ sequence"), 0;
    if (options_.postgres && peek(1) != '\0' && accept("c")) return take(pattern_, at_) & 037;
    const auto is_octal = [&] { return peek() >= '0' && peek() <= '7'; };
    if (char32_t code = 0; options_.postgres && is_octal()) {
      for (int i = 0; i < 3 && is_octal() && code < 040; ++i) code = code * 8 + static_cast<char32_t>(pattern_[at_++] - '0');
      return code;
    }
    const std::string_view names = options_.postgres ? "afnrtvbBe" : "afnrtv", values = "\a\f\n\r\t\v\b\\\x1b";
    const char c = peek();
    if (c == 'u' || c == 'x' || (c == 'U' && options_.postgres)) {
      const bool any_number = c == 'x' && options_.postgres;
      const size_t wanted = c == 'u' ? 4 : c == 'U' || any_number ? 8 : 2;
      const std::string_view digits = pattern_.substr(at_ + 1, wanted);
      uint32_t value = 0;
      const auto read = static_cast<size_t>(std::from_chars(digits.begin(), digits.end(), value, 16).ptr - digits.begin());
      if (read == wanted || (any_number && read > 0)) return at_ += read + 1, value;
    }
    if (const size_t name = names.find(c); name != std::string_view::npos) return ++at_, static_cast<char32_t>(values[name]);
    const bool word = is_digit(c) || (lower(c) >= 'a' && lower(c) <= 'z');
    if (!done() && (options_.postgres ? !word : std::string_view{"\\()*.+?[$^{|}]"}.contains(c))) return take(pattern_, at_);
    fail(options_.postgres ? "invalid escape \\ sequence" : "unknown \\ escape");
    return 0;
  }

  // Brackets, behind the first one.

  char32_t member() {
    if (done()) return fail(options_.postgres ? "brackets [] not balanced" : "unclosed '['"), 0;
    if (options_.postgres && (accept("[.") || accept("[="))) {
      const char32_t c = next();
      if (!accept(".]") && !accept("=]")) fail("names of characters are not supported", SqlState::feature_not_supported);
      return c;
    }
    const char32_t c = next();
    return c == '\\' ? character_escape() : c;
  }

  Part plain_brackets() {
    Set set{.others = accept("^")};
    do {
      if (accept("[:")) fail("POSIX character classes not supported", SqlState::feature_not_supported);
      const char32_t first = member();
      set.ranges.emplace_back(first, accept("-") ? member() : first);
    } while (!error_ && !accept("]"));
    return of_set(std::move(set));
  }

  Part brackets() {
    if (accept("[:<:]]")) return step(Op::word_start);
    if (accept("[:>:]]")) return step(Op::word_end);
    Set set{.others = accept("^")};
    do {
      const bool of_class = peek() == '\\' && std::string_view{"dsw"}.contains(lower(peek(1)));
      if (accept("[:")) named_class(set);
      else if (of_class) (void)(accept("\\") && class_escape(set));
      else range(set);
    } while (!error_ && !accept("]"));
    return of_set(std::move(set));
  }
  void range(Set& set) {
    const char32_t first = member();
    const char32_t last = peek() == '-' && peek(1) != ']' && accept("-") ? member() : first;
    if (last < first) fail("invalid character range");
    set.ranges.emplace_back(first, last);
  }
  void named_class(Set& set) {
    const size_t end = std::min(pattern_.find(":]", at_), pattern_.size());
    const std::string name{pattern_.substr(at_, end - at_)};
    at_ = end;
    const bool letters = options_.fold && (name == "upper" || name == "lower");
    const wctype_t type = class_named(name == "word" ? "alnum" : letters ? "alpha" : name.c_str());
    if (name == "ascii") set.ranges.emplace_back(0, 127);
    else if (type == 0) fail("invalid character class");
    else set.classes.push_back({type, name == "word"});
    if (!accept(":]")) fail("brackets [] not balanced");
  }

  std::string_view pattern_;
  size_t at_ = 0;
  Program& into_;
  RegExp::Options& options_;
  size_t copied_ = 0;  // parts
  size_t atoms_ = 0;
  size_t segments_ = 0;
  int looking_ = 0;                // open lookarounds
  bool may_refer_ = false;         // only then is closed_ kept
  std::map<size_t, Part> closed_;  // groups, as repeatable() copies them
  std::optional<Error> error_;
};

class StepWriter {
 public:
  explicit StepWriter(std::vector<Step>& steps) : steps_{steps} {}
  bool is_full() const { return steps_.size() >= steps_max || parts_ > 8 * steps_max; }

  void write(Part& part) {
    if (++parts_, is_full()) return;
    const size_t first = steps_.size();
    if (part.kind == Kind::step) steps_.push_back(part.step);
    else if (part.kind == Kind::choice) choice(part.parts);
    else if (part.kind == Kind::repetition || part.kind == Kind::reference) repetition(part);
    else
      for (Part& inner : part.parts) write(inner);
    part.steps = {first, steps_.size()};
  }

 private:
  size_t add(Op op) { return steps_.push_back({op}), steps_.size() - 1; }
  void aim(size_t from, size_t to) { steps_[from].offset = static_cast<int>(to) - static_cast<int>(from); }

  void choice(std::vector<Part>& parts) {
    std::vector<size_t> exits;
    for (size_t i = 0; i + 1 < parts.size(); ++i) {
      const size_t fork = add(Op::fork);
      write(parts[i]);
      exits.push_back(add(Op::jump));
      aim(fork, steps_.size());
    }
    write(parts.back());
    for (const size_t exit : exits) aim(exit, steps_.size());
  }

  void repetition(Part& part) {
    Part& operand = part.parts.front();
    const bool loops = part.most == Part::unbounded;
    std::vector<size_t> exits;
    for (int i = 0; i < (loops ? std::max(part.least, 1) : part.most) && !is_full(); ++i) {
      if (i >= part.least) exits.push_back(add(Op::fork));
      write(operand);
    }
    if (loops) aim(add(Op::fork), operand.steps.first);
    for (const size_t exit : exits) aim(exit, steps_.size());
  }

  std::vector<Step>& steps_;
  size_t parts_ = 0;  // written so far: an empty one takes time, but no steps
};

}  // namespace

Result<Program> compile(std::string_view pattern, RegExp::Options options) {
  Program out{options};
  if (auto error = PatternReader{pattern, out}.run()) return std::unexpected(*std::move(error));
  StepWriter writer{out.steps};
  writer.write(out.whole);
  for (Lookaround& one : out.lookarounds) writer.write(one.part);
  if (writer.is_full()) return fail(SqlState::invalid_regular_expression, too_large);
  return out;
}

}  // namespace ddb::sql::regexps
