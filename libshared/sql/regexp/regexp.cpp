// Runs the steps of a pattern for all ways through it at once. Once a match is known, its text is divided among the parts of the pattern
// from the outside in, each as it wishes, which is how PostgreSQL defines what parentheses hold.
#include "sql/regexp/regexp.hpp"

#include <algorithm>
#include <clocale>
#include <optional>
#include <set>
#include <utility>

#include "sql/parse/long_call.hpp"
#include "sql/regexp/regexp_program.hpp"

namespace ddb::sql {

namespace regexps {

namespace {

using Span = RegExp::Span;
constexpr size_t nowhere = std::string_view::npos;

locale_t letters() {
  static const locale_t unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  static const locale_t found = unicode != nullptr ? unicode : newlocale(LC_CTYPE_MASK, "C", nullptr);
  return found;
}

/// What steps ask of characters and places.
class Text {
 public:
  Text(const Program& program, std::string_view text) : program_{program}, text_{text} {}

  bool takes(const Step& step, char32_t c) const {
    if (step.op == Op::any) return true;
    const auto is_in = [&](char32_t one) { return step.op == Op::set ? has(program_.sets[step.value], one) : one == step.value; };
    const RegExp::Options& options = program_.options;
    const bool found = !options.fold       ? is_in(c)
                       : !options.postgres ? is_in(c >= 'A' && c <= 'Z' ? c + 32 : c)
                                           : is_in(c) || is_in(towlower_l(c, letters())) || is_in(towupper_l(c, letters()));
    return found != (step.op == Op::set && program_.sets[step.value].others);
  }

  /// Takes the places where the next of the program's lookarounds holds.
  void add_lookaround(std::vector<bool> places) { lookarounds_.push_back(std::move(places)); }

  bool holds(const Step& step, size_t at) const {
    switch (const Op op = step.op) {
      case Op::lookaround: return lookarounds_[step.value][at];
      case Op::text_start: return at == 0;
      case Op::text_end: return at == text_.size();
      case Op::line_start: return at == 0 || text_[at - 1] == '\n';
      case Op::line_end: return at == text_.size() || text_[at] == '\n';
      case Op::word_start: return !is_word_before(at) && is_word_at(at);
      case Op::word_end: return is_word_before(at) && !is_word_at(at);
      default: return (is_word_before(at) != is_word_at(at)) == (op == Op::boundary);
    }
  }

 private:
  static bool has(const Set& set, char32_t c) {
    spend(set.ranges.size() + set.classes.size());
    const auto is_of = [c](const Set::Class& one) {
      return (iswctype_l(c, one.type, letters()) != 0 || (one.underscore && c == '_')) != one.others;
    };
    return std::ranges::any_of(set.ranges, [c](auto range) { return c >= range.first && c <= range.second; }) ||
           std::ranges::any_of(set.classes, is_of);
  }
  bool is_word_at(size_t at) const {
    const char32_t c = at < text_.size() ? take(text_, at) : 0;
    if (c >= 0x80) return program_.options.postgres && iswalnum_l(c, letters()) != 0;
    return c == '_' || (c >= '0' && c <= '9') || ((c | 32) >= 'a' && (c | 32) <= 'z');
  }
  bool is_word_before(size_t at) const {
    for (size_t back = 1; back <= std::min<size_t>(at, 4); ++back)
      if ((text_[at - back] & 0xc0) != 0x80) return is_word_at(at - back);
    return false;
  }

  const Program& program_;
  std::string_view text_;
  std::vector<std::vector<bool>> lookarounds_;
};

/// All ways through some steps. Each knows where in the text it began; of two that meet, the one before the other stays.
class Ways {
 public:
  Ways(const Program& program, const Text& text, Steps steps)
      : program_{program}, text_{text}, steps_{steps}, seen_(steps.end - steps.first + 1, nowhere) {
    spend(seen_.size());
  }

  bool empty() const { return ways_.empty(); }
  void begin(size_t at, bool before_others = false) {
    ways_.insert(before_others ? ways_.begin() : ways_.end(), {steps_.first, at});
  }
  void drop_from(size_t began) {
    std::erase_if(ways_, [began](const Way& way) { return way.began >= began; });
  }

  /// Takes them to the steps that wait for a character. Returns where the first began that has come to the end; nowhere: none has.
  size_t settle(size_t at) {
    size_t matched = nowhere, visited = 0;
    std::swap(ways_, before_);
    ways_.clear();
    for (const auto [first, began] : before_) {
      for (open_.push_back(first); !open_.empty(); ++visited) {
        const size_t i = open_.back();
        open_.pop_back();
        if (std::exchange(seen_[i - steps_.first], at) == at) continue;
        if (i == steps_.end) matched = began;
        else if (const Step& step = program_.steps[i]; step.op <= Op::set) ways_.push_back({i, began});
        else go_on(i, step, at);
      }
    }
    spend(visited);
    return matched;
  }

  void take(char32_t c) {
    size_t kept = 0;
    for (const auto [step, began] : ways_)
      if (text_.takes(program_.steps[step], c)) ways_[kept++] = {step + 1, began};
    ways_.resize(kept);
  }

 private:
  struct Way {
    size_t step;
    size_t began;
  };

  void go_on(size_t i, const Step& step, size_t at) {
    if (step.op >= Op::fork) open_.push_back(i + static_cast<size_t>(step.offset));
    if (step.op == Op::fork || (step.op != Op::jump && text_.holds(step, at))) open_.push_back(i + 1);
  }

  const Program& program_;
  const Text& text_;
  Steps steps_;
  std::vector<size_t> seen_;  // where each step was reached last
  std::vector<Way> ways_, before_;
  std::vector<size_t> open_;
};

class Matcher {
 public:
  Matcher(const Program& program, std::string_view text) : program_{program}, text_{text}, asked_{program, text} {
    for (const Lookaround& one : program.lookarounds) asked_.add_lookaround(places_of(one));
  }

  /// As RegExp::find().
  std::vector<Span> find(size_t from) const {
    const Part& whole = program_.whole;
    std::vector<Span> groups(program_.groups + 1);
    while (from <= text_.size()) {
      const Span found = groups.front() = search(from, false);
      if (found.end == nowhere) break;
      if (!whole.refers) return divide(whole, found, groups), std::move(groups);
      for (const size_t end : ends(whole, {found.begin, text_.size()}))
        if (verify(whole, {found.begin, end}, groups)) return groups.front().end = end, groups;
      from = next_place(found.begin);
    }
    return {};
  }
  /// The place of the next character; from the end of the text, one beyond it.
  size_t next_place(size_t at) const { return at == text_.size() ? at + 1 : (take(text_, at), at); }

  /// What the steps match. `any`: it does not matter which.
  Span search(size_t from, bool any) const {
    const bool anchored = program_.whole.steps.end > 0 && program_.steps.front().op == Op::text_start;
    const bool shortest = program_.whole.wants == Part::Wants::shortest;
    Ways ways{program_, asked_, program_.whole.steps};
    Span best;
    for (size_t at = from;; ways.take(take(text_, at))) {
      if (ways.empty() && (best.end != nowhere || (anchored && at > 0))) return best;
      while (ways.empty() && !anchored && at < text_.size() && !program_.first_bytes[static_cast<uint8_t>(text_[at])]) ++at;
      if (best.end == nowhere) ways.begin(at);
      if (const size_t began = ways.settle(at); began != nowhere) {
        best = {began, at};
        if (any) return best;
        ways.drop_from(shortest ? began : began + 1);
      }
      if (at >= text_.size()) return best;
    }
  }

 private:
  /// Fills in the groups of a part without references that matches all of `span`.
  void divide(const Part& part, Span span, std::vector<Span>& groups) const {
    if (!part.captures) return;
    if (part.kind == Part::Kind::repetition) return divide_repeated(part, span, groups);
    if (part.group > 0) groups[part.group] = span;
    for (const Part& inner : part.parts) {
      if (part.kind != Part::Kind::choice) {
        const bool last = &inner == &part.parts.back();
        const size_t end = last ? span.end : middle(inner, {inner.steps.end, part.steps.end}, span);
        divide(inner, {std::exchange(span.begin, end), end}, groups);
      } else if (longest(inner.steps, span) == span.end) {
        return divide(inner, span, groups);
      }
    }
  }

  /// One pass over the text, in which a way begins at every place.
  std::vector<bool> places_of(const Lookaround& look) const {
    std::vector<bool> out(text_.size() + 1);
    Ways ways{program_, asked_, look.part.steps};
    for (size_t at = look.ahead ? text_.size() : 0;;) {
      ways.begin(at);
      out[at] = (ways.settle(at) != nowhere) != look.negated;
      if (at == (look.ahead ? 0 : text_.size())) return out;
      while (look.ahead && --at > 0 && (text_[at] & 0xc0) == 0x80) continue;
      size_t next = at;
      ways.take(take(text_, look.ahead ? next : at));
    }
  }

  /// Tells each end of what the steps match from the beginning of `span` on, within it, as long as `tell` returns true.
  void each_end(Steps steps, Span span, const auto& tell) const {
    Ways ways{program_, asked_, steps};
    ways.begin(span.begin);
    for (size_t at = span.begin; !ways.empty() && at <= span.end; ways.take(take(text_, at)))
      if ((ways.settle(at) != nowhere && !tell(at)) || at == span.end) return;
  }
  size_t longest(Steps steps, Span span) const {
    size_t end = nowhere;
    each_end(steps, span, [&](size_t at) { return end = at, true; });
    return end;
  }
  /// In the order of the part's wish.
  std::vector<size_t> ends(const Part& part, Span span) const {
    std::vector<size_t> out;
    each_end(part.steps, span, [&](size_t at) { return out.push_back(at), true; });
    if (part.wants != Part::Wants::shortest) std::ranges::reverse(out);
    return out;
  }
  /// The one that follows `tried` in ends(), or the first if that is nowhere.
  size_t next_end(const Part& part, Span span, size_t tried) const {
    if (part.wants != Part::Wants::shortest)
      return tried == span.begin ? nowhere : longest(part.steps, {span.begin, std::min(span.end, tried - 1)});
    size_t end = nowhere;
    each_end(part.steps, span, [&](size_t at) { return (tried != nowhere && at <= tried) || (end = at, false); });
    return end;
  }

  /// As divide(), of any part whose steps match. False: its references do not. As in PostgreSQL, a part keeps the first division that works.
  bool verify(const Part& part, Span span, std::vector<Span>& groups) const {
    if (!part.refers) return divide(part, span, groups), true;
    if (part.kind == Part::Kind::reference) return repeats(part, groups[part.group], span);
    if (part.kind == Part::Kind::repetition) return verify_rounds(part, span, groups);
    const auto fits = [&](const Part& one) { return longest(one.steps, span) == span.end && verify(one, span, groups); };
    if (part.kind == Part::Kind::choice) return std::ranges::any_of(part.parts, fits);
    if (!verify_from(part, 0, span, groups)) return false;
    if (part.group > 0) groups[part.group] = span;
    return true;
  }
  bool verify_from(const Part& sequence, size_t first, Span span, std::vector<Span>& groups) const {
    const Part& left = sequence.parts[first];
    if (first + 1 == sequence.parts.size()) return verify(left, span, groups);
    for (const size_t end : ends(left, span)) {
      if (longest({left.steps.end, sequence.steps.end}, {end, span.end}) != span.end) continue;
      if (verify(left, {span.begin, end}, groups) && verify_from(sequence, first + 1, {end, span.end}, groups)) return true;
      forget(left, groups);
    }
    return false;
  }
  /// Each round takes what its operand wishes. One is empty only if the text has too few characters for the least number of rounds.
  bool verify_rounds(const Part& part, Span span, std::vector<Span>& groups) const {
    const Part& operand = part.parts.front();
    const bool may_skip = part.least == 0 && span.begin == span.end;
    if (may_skip && operand.wants == Part::Wants::shortest) return true;
    const auto least = static_cast<size_t>(part.least), most = static_cast<size_t>(part.most);
    std::set<std::pair<size_t, size_t>> reached;  // a place, and as much of the number of rounds as matters
    for (std::vector<size_t> cuts{span.begin, nowhere}; cuts.size() > 1;) {
      const size_t rounds = cuts.size() - 1, begin = cuts[rounds - 1];
      const size_t end = cuts.back() = next_end(operand, {begin, span.end}, cuts.back());
      if (end == nowhere) {
        cuts.pop_back();
        continue;
      }
      size_t covered = end;
      for (size_t i = rounds; i < least && covered < span.end; ++i) covered = next_place(covered);
      if (end == span.end ? rounds < least : rounds == most || (end == begin && covered < span.end)) continue;
      forget(operand, groups);
      if (!verify(operand, {begin, end}, groups)) continue;
      if (end == span.end) return true;
      if (reached.emplace(end, part.most == Part::unbounded ? std::min(rounds, least) : rounds).second) cuts.push_back(nowhere);
    }
    return forget(operand, groups), may_skip;
  }
  static void forget(const Part& part, std::vector<Span>& groups) {
    if (part.kind == Part::Kind::group && part.group > 0) groups[part.group] = {};
    for (const Part& inner : part.parts)
      if (inner.captures) forget(inner, groups);
  }
  /// True if `span` has the text of `model` as often as the reference asks.
  bool repeats(const Part& reference, Span model, Span span) const {
    if (model.begin == model.end) return model.end != nowhere && span.begin == span.end;
    spend(span.end - span.begin);
    int count = 0;
    for (; span.begin < span.end; ++count) {
      for (size_t at = model.begin; at < model.end;) {
        const Step wanted{Op::character, take(text_, at)};
        if (span.begin == span.end || !asked_.takes(wanted, take(text_, span.begin))) return false;
      }
    }
    return count >= reference.least && (reference.most == Part::unbounded || count <= reference.most);
  }

  /// Where `left` ends, from `least` on and as it wishes, so that `right` matches the rest of `span`.
  size_t middle(const Part& left, Steps right, Span span, size_t least = 0) const {
    Ways before{program_, asked_, left.steps}, behind{program_, asked_, right};
    before.begin(span.begin);
    for (size_t at = span.begin;;) {
      if (before.settle(at) != nowhere && at >= least) behind.begin(at, left.wants != Part::Wants::shortest);
      const size_t began = behind.settle(at);
      if (at >= span.end) return began;
      const char32_t c = take(text_, at);
      before.take(c);
      behind.take(c);
    }
  }

  /// The last round counts. Looking at the rest of the text for each would take quadratic time, and is seldom needed.
  void divide_repeated(const Part& part, Span span, std::vector<Span>& groups) const {
    const Part& operand = part.parts.front();
    if (part.most > 1) return void(verify_rounds(part, span, groups));
    const bool lazy = operand.wants == Part::Wants::shortest;
    if (span.begin == span.end && (lazy || longest(operand.steps, span) == nowhere)) return;
    size_t last = span.begin;
    for (bool careful = lazy; part.most != 1 && last < span.end;) {
      const size_t end =
          careful ? middle(operand, part.steps, {last, span.end}, last + 1) : longest(operand.steps, {last, span.end});
      if (end == span.end || (careful && end == nowhere)) break;
      if (end != nowhere && end > last) last = end;
      else last = span.begin, careful = true;
    }
    divide(operand, {last, span.end}, groups);
  }

  const Program& program_;
  std::string_view text_;
  Text asked_;
};

/// At least those. Most of a long text is passed over by them.
std::bitset<256> first_bytes_of(const Program& program) {
  constexpr char32_t ascii_end = 0x80;
  const Text text{program, ""};
  std::bitset<256> out = std::bitset<256>{}.set() << ascii_end;
  std::vector<bool> seen(program.steps.size());
  for (std::vector<size_t> open{0}; !open.empty();) {
    const size_t i = open.back();
    open.pop_back();
    if (i == program.whole.steps.end) return out.set();
    if (seen[i]) continue;
    seen[i] = true;
    const Step& step = program.steps[i];
    if (step.op >= Op::fork) open.push_back(i + static_cast<size_t>(step.offset));
    if (step.op > Op::set && step.op != Op::jump) open.push_back(i + 1);
    for (char32_t c = 0; step.op <= Op::set && c < ascii_end; ++c) out[c] = out[c] || text.takes(step, c);
  }
  return out;
}

}  // namespace

char32_t take(std::string_view text, size_t& at) {
  const auto byte = [&](size_t i) { return i < text.size() ? static_cast<uint8_t>(text[i]) : uint8_t{0}; };
  const uint8_t first = byte(at);
  const size_t more = first < 0xc0 ? 0 : first < 0xe0 ? 1 : first < 0xf0 ? 2 : first < 0xf8 ? 3 : 0;
  char32_t c = more == 0 ? first : first & (0x3fu >> more);
  at = std::min(at + 1, text.size());
  for (size_t i = 0; i < more; ++i, ++at) {
    if ((byte(at) & 0xc0) != 0x80) return 0xfffd;
    c = c << 6 | (byte(at) & 0x3f);
  }
  return first >= 0x80 && more == 0 ? 0xfffd : c;
}

wctype_t class_named(const char* name) { return wctype_l(name, letters()); }

}  // namespace regexps

bool RegExp::Options::set(char flag) {
  if (flag == 'c' || flag == 'i') fold = flag == 'i';
  if (flag == 'q') literal = true;
  if (flag == 't' || flag == 'x') expanded = flag == 'x';
  if (std::string_view{"mnpsw"}.contains(flag))
    within_lines = flag != 's' && flag != 'w', line_anchors = flag != 's' && flag != 'p';
  return std::string_view{"cimnpqstwx"}.contains(flag);
}

Result<RegExp> RegExp::compile(std::string_view pattern, Options options) {
  auto program = regexps::compile(pattern, options);
  if (!program) return std::unexpected(std::move(program.error()));
  program->first_bytes = regexps::first_bytes_of(*program);
  RegExp out;
  out.program_ = std::make_shared<const regexps::Program>(*std::move(program));
  return out;
}

bool RegExp::matches(std::string_view text) const {
  return program_->whole.refers ? !find(text).empty() : regexps::Matcher{*program_, text}.search(0, true).end != Span{}.end;
}

std::vector<RegExp::Span> RegExp::find(std::string_view text, size_t from) const {
  return regexps::Matcher{*program_, text}.find(from);
}

void RegExp::find_each(std::string_view text, size_t from, const std::function<bool(const std::vector<Span>&)>& take) const {
  const regexps::Matcher matcher{*program_, text};
  for (auto match = matcher.find(from); !match.empty() && take(match);) {
    const auto [begin, end] = match.front();
    match = matcher.find(begin == end ? matcher.next_place(end) : end);
  }
}

}  // namespace ddb::sql
