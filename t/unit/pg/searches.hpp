// Random texts and queries for PostgreSQL's text search, the same for the same seed.
#pragma once

#include <initializer_list>
#include <random>
#include <string>
#include <string_view>

#include "sql/parse/lexer.hpp"

namespace ddb::pg {

class Searches {
 public:
  explicit Searches(uint64_t seed) : random_{seed} {}

  std::string word() {
    return one_of({"cat", "cats", "Cat", "dog", "fat", "rat", "ran", "running", "run", "the", "a", "of", "on", "supernovae",
                   "stars", "up-to-date", "42", "Größe", "category"});
  }

  std::string prose(size_t words_max) {
    std::string out;
    for (size_t left = below(words_max + 1); left > 0; --left) {
      out +=
          below(3) > 0 ? word() : one_of({"lorem", "ipsum", "sit", "et", "3.5", "example.com/a", "<i>", "&amp;", "consectetur"});
      out += one_of({" ", " ", " ", " ", ", ", ". "});
    }
    return out;
  }

  /// In tsquery's syntax.
  std::string operators(size_t depth) {
    // No word is also a prefix: ts_rank() counts only one of the two, and PostgreSQL leaves it to its sort which.
    if (depth == 0 && below(5) == 0) return one_of({"ca:*", "r:*a", "up-to:*", "supern:*"});
    if (depth == 0 || below(5) == 0) return word().append(one_of({"", "", "", "", "", ":A", ":BD"}));
    std::string left = operators(depth - 1);
    if (below(6) == 0) return "!" + left;
    left += one_of({" & ", " & ", " | ", " | ", " <-> ", " <-> ", " <2> ", "<0>"});
    left += operators(depth - 1);
    return below(2) == 0 ? "(" + left + ")" : left;
  }

  std::string statement() {
    std::string out = "SELECT ";
    for (const std::string& part : parts()) out += part;
    return out;
  }

 private:
  using Parts = std::vector<std::string>;  // whose elements are made in order, unlike the operands of +

  size_t below(size_t limit) { return random_() % limit; }
  std::string one_of(std::initializer_list<std::string_view> all) { return std::string{all.begin()[below(all.size())]}; }
  std::string several(size_t most, std::initializer_list<std::string_view> all) {
    std::string out;
    for (size_t left = 1 + below(most); left > 0; --left) out += one_of(all);
    return sql::quote_text(out);
  }

  std::string config() { return one_of({"'simple', ", "'english', "}); }
  std::string noise() {
    if (below(4) == 0)  // PostgreSQL loses a text that ends within a tag's quotes with \x, so there is a word behind it
      return several(14, {"<",     "<a",        "</", "<b ",  ">",   ">", "/>",       " ",         "'",       "\"",
                          "\\",    "=",         "x",  "<!--", "-->", "-", "<script>", "</script>", "<STYLE ", "</style>",
                          "<?xml", "<!DOCTYPE", "&",  "#",    ";",   "1", "é",        "_",         ":"})
          .insert(0, "(")
          .append(" || ' z')");
    return several(14, {"a",      "ab", "com", "Running", "the", "e", "E", "1", "23", "é",      "Ж",      "日本", "\u0301",
                        "\u093f", "٣",  ".",   ".",       ".",   "-", "-", "_", "@",  "/",      "/",      ":",    "://",
                        "~",      "+",  " ",   " ",       "..",  "?", "&", ";", "'",  "\u00a0", "\u200d", "İ"});
  }
  std::string query() { return "to_tsquery('english', " + sql::quote_text(operators(3)) + ")"; }
  std::string vector() {
    std::string out;
    for (const char* const change : {"setweight(", below(4) == 0 ? "strip(" : "("}) {
      out += (out.empty() ? "" : ", 'A') || ") + (change + ("to_tsvector('english', " + sql::quote_text(prose(14)) + ")"));
    }
    return out + ")";
  }
  std::string headline_options() {
    return one_of({"''", "'MaxWords=6, MinWords=3'", "'MaxWords=4 MinWords=1 ShortWord=0'",
                   "'MaxFragments=2, MaxWords=5, MinWords=2'", "'MaxFragments=3'", "'MaxFragments=9, MaxWords=2, MinWords=1'",
                   "'HighlightAll=true, StartSel=[, StopSel=\"] \"'"});
  }

  Parts parts() {
    switch (below(10)) {
      case 0:
      case 1:
        return {"to_tsvector(", config(), "t), ts_headline(t, 'ab | com'::tsquery, 'MinWords=2') FROM (SELECT ", noise(),
                "::text t) s"};
      case 2: return {query(), ", phraseto_tsquery(", sql::quote_text(prose(6)), "), plainto_tsquery(", config(), noise(), ")"};
      case 3:
        return {"websearch_to_tsquery(", config(), several(10, {"cat", "dogs", "the", " ", " ", " ", "or", " OR ", "-", "\"", "(",
                                                                ")",   "!",    "&",   ":", "<", "'", "\\", "_",    "1", "*"}),
                ")"};
      case 4:
        return {several(7, {"a", "b", "'c d'", "'", " ", " ", "&", "|", "!", "(", ")", "<->", "<2>", "<", ":", ":*", ":A", "\\"}),
                "::tsquery"};
      case 5:
        return {several(7, {"a", "b", "'c d'", "'", " ", " ", ":1", ":2B", ",3", ",1a", ":", ":99999", "\\", "é"}), "::tsvector"};
      case 6:
      case 7:
        return {"v @@ q, ts_rank(v, q, n), ts_rank_cd(v, q, n), ts_rank('{0.3,0.2,0.1,0.7}', v, q) FROM (SELECT ",
                vector(),
                " AS v, ",
                query(),
                " AS q, ",
                std::to_string(below(2) == 0 ? 0 : below(64)),
                " AS n) s"};
      case 8: return {"ts_headline(", sql::quote_text(prose(45)), ", ", query(), ", ", headline_options(), ")"};
      default:
        return {"show_trgm(a), similarity(a, b), a % b, a <-> b FROM (SELECT ", noise(), "::text a, ", noise(), "::text b) s"};
    }
  }

  std::mt19937_64 random_;
};

}  // namespace ddb::pg
