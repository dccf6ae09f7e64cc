#include "pg/type/identifier.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

namespace {

// PostgreSQL 15's keywords, each with a space behind it.
constexpr std::string_view unreserved_words =
    "abort absolute access action add admin after aggregate also alter always asensitive assertion assignment at atomic attach "
    "attribute backward before begin breadth by cache call called cascade cascaded catalog chain characteristics checkpoint "
    "class close cluster columns comment comments commit committed compression configuration conflict connection constraints "
    "content continue conversion copy cost csv cube current cursor cycle data database day deallocate declare defaults deferred "
    "definer delete delimiter delimiters depends depth detach dictionary disable discard document domain double drop each "
    "enable encoding encrypted enum escape event exclude excluding exclusive execute explain expression extension external "
    "family filter finalize first following force forward function functions generated global granted groups handler header "
    "hold hour identity if immediate immutable implicit import include including increment index indexes inherit inherits "
    "inline input insensitive insert instead invoker isolation key label language large last leakproof level listen load local "
    "location lock locked logged mapping match matched materialized maxvalue merge method minute minvalue mode month move name "
    "names new next nfc nfd nfkc nfkd no normalized nothing notify nowait nulls object of off oids old operator option options "
    "ordinality others over overriding owned owner parallel parameter parser partial partition passing password plans policy "
    "preceding prepare prepared preserve prior privileges procedural procedure procedures program publication quote range read "
    "reassign recheck recursive ref referencing refresh reindex relative release rename repeatable replace replica reset "
    "restart restrict return returns revoke role rollback rollup routine routines rows rule savepoint schema schemas scroll "
    "search second security sequence sequences serializable server session set sets share show simple skip snapshot sql stable "
    "standalone start statement statistics stdin stdout storage stored strict strip subscription support sysid system tables "
    "tablespace temp template temporary text ties transaction transform trigger truncate trusted type types uescape unbounded "
    "uncommitted unencrypted unknown unlisten unlogged until update vacuum valid validate validator value varying version view "
    "views volatile whitespace within without work wrapper write xml year yes zone ";
constexpr std::string_view column_words =
    "between bigint bit boolean char character coalesce dec decimal exists extract float greatest grouping inout int integer "
    "interval least national nchar none normalize nullif numeric out overlay position precision real row setof smallint "
    "substring time timestamp treat trim values varchar xmlattributes xmlconcat xmlelement xmlexists xmlforest xmlnamespaces "
    "xmlparse xmlpi xmlroot xmlserialize xmltable ";
constexpr std::string_view type_and_function_words =
    "authorization binary collation concurrently cross current_schema freeze full ilike inner is isnull join left like natural "
    "notnull outer overlaps right similar tablesample verbose ";
constexpr std::string_view reserved_words =
    "all analyse analyze and any array as asc asymmetric both case cast check collate column constraint create current_catalog "
    "current_date current_role current_time current_timestamp current_user default deferrable desc distinct do else end except "
    "false fetch for foreign from grant group having in initially intersect into lateral leading limit localtime localtimestamp "
    "not null offset on only or order placing primary references returning select session_user some symmetric table then to "
    "trailing true union unique user using variadic when where window with ";
constexpr std::string_view words_behind_as =
    "array as char character create day except fetch filter for from grant group having hour intersect into isnull limit minute "
    "month notnull offset on order over overlaps precision returning second to union varying where window with within without "
    "year ";

std::vector<Keyword> sorted_keywords() {
  std::vector<Keyword> out;
  const std::string labels = " " + std::string{words_behind_as};
  for (auto [words, category] :
       {std::pair{unreserved_words, 'U'}, {column_words, 'C'}, {type_and_function_words, 'T'}, {reserved_words, 'R'}}) {
    for (; !words.empty(); words.remove_prefix(out.back().word.size() + 1)) {
      const std::string_view word = words.substr(0, words.find(' '));
      out.push_back({word, category, !labels.contains(" " + std::string{word} + " ")});
    }
  }
  std::ranges::sort(out, {}, &Keyword::word);
  return out;
}

bool is_reserved(std::string_view name) {
  const auto found = std::ranges::lower_bound(keywords(), name, {}, &Keyword::word);
  return found != keywords().end() && found->word == name && found->category != 'U';
}

}  // namespace

const std::vector<Keyword>& keywords() {
  static const std::vector<Keyword> all = sorted_keywords();
  return all;
}

std::string shown_identifier(std::string_view name) {
  const bool plain = !name.empty() && !sql::is_digit(name.front()) &&
                     name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == name.npos;
  return plain && !is_reserved(name) ? std::string{name} : sql::quote_name(name);
}

size_t quoted_size(std::string_view value) {
  size_t size = 0;
  while (value.substr(size).starts_with('"')) {  // again behind the first of two quotes
    const size_t close = value.find('"', size + 1);
    if (close == std::string_view::npos) return 0;
    size = close + 1;
  }
  return size;
}

std::string shown_literal(std::string_view text) {
  std::string out = sql::quote_text(text);
  if (!text.contains('\\')) return out;
  for (size_t at = out.find('\\'); at != out.npos; at = out.find('\\', at + 2)) out.insert(at, 1, '\\');
  return "E" + out;
}

}  // namespace ddb::pg
