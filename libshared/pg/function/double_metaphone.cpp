#include "pg/function/double_metaphone.hpp"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>

namespace ddb::pg {

namespace {

/// What the word as a whole looks like.
enum class Origin : uint8_t { any, slavic, germanic, sch, scottish, saint, anger, spanish };

/// Of a pattern: where the present letter stands in its first alternative.
constexpr size_t present_place(std::string_view pattern) { return pattern.substr(0, pattern.find('|')).find('<') + 1; }

/// A pattern has alternatives between bars, in which < follows what stands before the present letter. [AB] is one of these, and [!AB] anything
/// else or nothing. v is a vowel, n another byte, and . any byte; ^ is before the word, $ behind it, and _ a space or behind it.
struct MetaphoneRule {
  std::string_view pattern;
  std::string_view codes;  // "primary/alternate", or one for both
  ptrdiff_t taken = 1;
  Origin origin = Origin::any;
  char letter = pattern[present_place(pattern)];  // the same in all alternatives
};

// The first that fits counts. Letters without a rule are silent.
// clang-format off
constexpr MetaphoneRule metaphone_rules[]{
    {"^<GN", ""}, {"^<KN", ""}, {"^<P[NS]", ""}, {"^<WR", ""}, {"^<X", "S"},
    {"^<A", "A"}, {"^<E", "A"}, {"^<I", "A"}, {"^<O", "A"}, {"^<U", "A"}, {"^<Y", "A"},
    {"BB", "P", 2}, {"B", "P"},
    {"nA<CH[!IE]|[BM]A<CHER|CHIA", "K", 2}, {"^<CAESAR", "S", 2}, {".<CHAE", "K/X", 2}, {"^<CHORE", "X", 2},
    {"^<CHARAC|^<CHARIS|^<CHOR|^<CHYM|^<CHEM|OR<CHES|AR<CHIT|OR<CHID|CH[TS]|[AEOU^]<CH[BFHLMNRVW_]", "K", 2},
    {"CH", "K", 2, Origin::germanic}, {"CH", "K", 2, Origin::scottish}, {"^<CH", "X", 2}, {"CH", "X/K", 2},
    {"WI<CZ", "K"}, {"CZ", "S/X", 2}, {"CCIA", "X", 3}, {"^M<CC[EI]", "K"}, {"^M<CC|CCHU", "K", 2},
    {"^A<CC[EHI]|U<CCE[ES]", "KS", 3}, {"CC[EHI]", "X", 3}, {"C[CGKQ]", "K", 2},
    {"CI[AEO]", "S/X", 2}, {"C[EIY]", "S", 2}, {"C [CGQ]", "K", 3}, {"C", "K"},
    {"DG[EIY]", "J", 3}, {"DG", "TK", 2}, {"D[DT]", "T", 2}, {"D", "T"},
    {"FF", "F", 2}, {"F", "F"},
    {"^<GHI", "J", 2}, {"[n^]<GH", "K", 2}, {"[BDH].<GH|[BDH]..<GH|[BH]...<GH|I<GH", "", 2}, {"[CGLRT].U<GH", "F", 2}, {"GH", "K", 2},
    {"GN", "KN", 2, Origin::slavic}, {"^v<GN", "KN/N", 2}, {"GNEY", "KN", 2}, {"GN", "N/KN", 2},
    {"GLI", "K", 1, Origin::slavic}, {"GLI", "KL/L", 2}, {"^<GY|^<GE[BILPRSY]|^<GI[BELN]", "K/J", 2},
    {"GER|GY", "J/K", 2, Origin::anger}, {"[!EI]<GER|[!EIOR]<GY", "K/J", 2},
    {"G[EIY]|[AO]<GGI", "K", 2, Origin::germanic}, {"GET", "K", 2}, {"GIER_", "J", 2}, {"G[EIY]|[AO]<GGI", "J/K", 2},
    {"GG", "K", 2}, {"G", "K"},
    {"[v^]<Hv", "H", 2},
    {"J", "H", 1, Origin::saint}, {"^<JOSE_", "H"}, {"JOSE", "J/H"}, {"^<JJ", "J/A", 2}, {"^<J", "J/A"},
    {"v<J[AO]", "J", 1, Origin::slavic}, {"v<J[AO]", "J/H"}, {"J$", "J/"}, {"[KLS]<JJ", "", 2}, {"[KLS]<J|J[BKLMNSTZ]", ""},
    {"JJ", "J", 2}, {"J", "J"},
    {"KK", "K", 2}, {"K", "K"},
    {"I<LL[AO]$|A<LLE$", "L/", 2}, {"A<LLE", "L/", 2, Origin::spanish}, {"LL", "L", 2}, {"L", "L"},
    {"U<MB$|U<MBER|MM", "M", 2}, {"M", "M"},
    {"NN", "N", 2}, {"N", "N"},
    {"PH", "F", 2}, {"P[BP]", "P", 2}, {"P", "P"},
    {"QQ", "K", 2}, {"Q", "K"},
    {"IE<R$", "R", 1, Origin::slavic}, {"M[AE]IE<R$", "R"}, {"IE<R$", "/R"}, {"RR", "R", 2}, {"R", "R"},
    {"[IY]<SL", ""}, {"^<SUGAR", "X/S"}, {"SHEIM|SHOEK|SHOL[MZ]", "S", 2}, {"SH", "X", 2},
    {"SI[AO]", "S", 3, Origin::slavic}, {"SI[AO]", "S/X", 3}, {"SZ", "S/X", 2}, {"^<S[LMNW]", "S/X"},
    {"SCHE[NR]", "X/SK", 3}, {"SCHE[DM]|SCHOO|SCHUY", "SK", 3}, {"^<SCH[!vW]", "X/S", 3}, {"SCH", "X", 3},
    {"SC[EIY]", "S", 3}, {"SC", "SK", 3}, {"[AO]I<S$", "/S"}, {"SS", "S", 2}, {"S", "S"},
    {"TION|TIA|TCH", "X", 3}, {"TH[AO]M", "T", 2}, {"TH|TTH", "T", 2, Origin::germanic}, {"TH|TTH", "0/T", 2},
    {"T[DT]", "T", 2}, {"T", "T"},
    {"VV", "F", 2}, {"V", "F"},
    {"WR", "R", 2}, {"^<WI[CT]Z", "ATS/FFX", 4}, {"^<Wv", "A/F"}, {"^<WH", "A"}, {"v<W$|[EO]<WSK[IY]", "/F"},
    {"W", "/F", 1, Origin::sch}, {"WI[CT]Z", "TS/FX", 4},
    {"[AO]U<X$", ""}, {"X[CX]", "KS", 2}, {"X", "KS"},
    {"ZH", "J", 2}, {"ZZ[AIO]", "S/TS", 2}, {"[!T^]<ZZ", "S/TS", 2, Origin::slavic}, {"[!T^]<Z", "S/TS", 1, Origin::slavic},
    {"ZZ", "S", 2}, {"Z", "S"},
    {"\xC7", "S"}, {"\xD1", "N"}};  // PostgreSQL takes these bytes for Latin-1's C with cedilla and N with tilde, in any encoding
// clang-format on

class SpokenWord {
 public:
  explicit SpokenWord(std::string_view text) : text_{absl::AsciiStrToUpper(std::string{text})} {}

  bool fits(const MetaphoneRule& rule, ptrdiff_t at) const {
    return rule.letter == text_[static_cast<size_t>(at)] && fits(rule.pattern, at) && has(rule.origin);
  }

 private:
  bool has(Origin origin) const {
    switch (origin) {
      case Origin::any: return true;
      case Origin::slavic: return is_slavic_;
      case Origin::germanic: return fits("V[AO]N_|SCH", 0);
      case Origin::sch: return fits("SCH", 0);
      case Origin::scottish: return fits("MC", 0);
      case Origin::saint: return fits("SAN_", 0);
      case Origin::anger: return fits("[DMR]ANGER", 0);
      case Origin::spanish: return fits("[AO]<$|[AO]S<$", std::ssize(text_));
    }
    return false;
  }

  bool fits(std::string_view pattern, ptrdiff_t at) const {
    for (std::string_view rest = pattern; !rest.empty();) {
      const std::string_view one = rest.substr(0, rest.find('|'));
      rest.remove_prefix(std::min(rest.size(), one.size() + 1));
      const size_t present = present_place(one);
      if (fits_from(one.substr(present), at) && (present == 0 || fits_before(one.substr(0, present - 1), at))) return true;
    }
    return false;
  }

  bool fits_from(std::string_view pattern, ptrdiff_t at) const {
    while (!pattern.empty())
      if (!fits_class(take_class(pattern), at++)) return false;
    return true;
  }

  bool fits_before(std::string_view pattern, ptrdiff_t at) const {
    for (std::string_view rest = pattern; !rest.empty(); --at) take_class(rest);
    return fits_from(pattern, at);
  }

  static std::string_view take_class(std::string_view& pattern) {
    const size_t size = pattern.starts_with('[') ? pattern.find(']') + 1 : 1;
    const std::string_view members = size == 1 ? pattern.substr(0, 1) : pattern.substr(1, size - 2);
    pattern.remove_prefix(size);
    return members;
  }

  bool fits_class(std::string_view members, ptrdiff_t at) const {
    if (members.starts_with('!')) return !fits_class(members.substr(1), at);
    if (at < 0) return members.contains('^');
    if (at >= std::ssize(text_)) return members.contains('$') || members.contains('_');
    const char byte = text_[static_cast<size_t>(at)];
    const bool is_vowel = std::string_view{"AEIOUY"}.contains(byte);
    return std::ranges::any_of(members, [&](char one) {
      if (one == 'v' || one == 'n') return is_vowel == (one == 'v');
      return one == '.' || (one != '^' && one != '$' && byte == (one == '_' ? ' ' : one));
    });
  }

  const std::string text_;
  const bool is_slavic_ = text_.contains('W') || text_.contains('K') || text_.contains("CZ");
};

}  // namespace

MetaphoneCodes double_metaphone(std::string_view text) {
  constexpr size_t code_size = 4;
  const SpokenWord word{text};
  MetaphoneCodes out;
  for (ptrdiff_t at = 0; at < std::ssize(text) && std::min(out.primary.size(), out.alternate.size()) < code_size;) {
    const auto* const rule = std::ranges::find_if(metaphone_rules, [&](const MetaphoneRule& one) { return word.fits(one, at); });
    if (rule == std::end(metaphone_rules)) {
      ++at;
      continue;
    }
    const size_t slash = rule->codes.find('/');
    out.primary += rule->codes.substr(0, slash);
    out.alternate += rule->codes.substr(slash + 1);
    at += rule->taken;
  }
  return {out.primary.substr(0, code_size), out.alternate.substr(0, code_size)};
}

}  // namespace ddb::pg
