// Random nested queries and changes over the shop of statements.hpp, the same for the same seed.
//
// Each has one right answer, whatever the plan. So no expression can fail, since the plan decides what is computed; and whatever is
// sorted, grouped or cut off by LIMIT has a firm type, one whose equal values look alike. 1.0 and 1.00, 0 and -0, '1 day' and
// '24 hours' do not: the other, loose types are only compared, converted, and shown in rows that a key sorts.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace ddb::pg {

/// A type is a letter. Firm: i integer, l bigint, m numeric with two decimals, t text, b boolean, d date, s timestamp, a integer[].
/// Loose: n numeric, f double precision, v interval, j jsonb.
///
/// In a pattern, $i is an expression of type i, and {x;y} is x or y. No C++ expression here has two random calls,
/// because compilers differ in their order.
class NestedQueries {
 public:
  explicit NestedQueries(uint64_t seed) : state_{seed * 2 + 1} {}

  /// One line, short enough to be read when it fails.
  std::string next() {
    for (;;) {
      aliases_ = 0;
      with_.clear();
      std::string out = statement(3 + static_cast<int>(below(2)));
      if (out.size() >= shortest && out.size() <= longest) return out;
    }
  }

 private:
  static constexpr size_t shortest = 190, longest = 460;
  static constexpr std::string_view firm = "iiilmmttbdsa", any_type = "ilmmnnnffttbbdsvaj";

  struct Column {
    std::string text;
    char type;
    bool local = false;  ///< an aggregate or the like, which subqueries cannot use
  };
  using Scope = std::vector<Column>;
  /// What FROM has.
  struct Source {
    std::string text;
    Scope columns;
    std::string key{};  ///< what sorts its rows without ties, if anything does
  };
  struct Query {
    std::string text;
    bool sorted = false;  ///< it has its ORDER BY
    bool combined = false;
  };
  struct Forms {
    std::string constant;
    std::vector<std::string> patterns;
  };

  static const Forms& forms_of(char type) {
    static const std::map<char, Forms> forms{
        {'i',
         {"{0;1;2;3;7;(-2)}",
          {"($i {+;-} $i)", "($i {+;-} $i * {2;-3})", "($i {/;%} {2;3;-2})", "($i / nullif($i, 0))", "(- $i)", "abs($i)",
           "length($t)", "($i + '1')", "coalesce($i, '4')", "$b::int", "($m % 1000)::int", "($d - $d)", "cardinality($a)",
           "($a)[{1;2}]", "strpos($t, 'o')", "($j ->> 'n')::int"}}},
        {'l',
         {"{2::int8;3000000000}", {"($l {+;-} $i)", "($l {/;%} {2;7})", "$i::int8", "coalesce($l, $i)", "($i * 3000000000)"}}},
        {'m',
         {"{0.10;9.50;(-1.25)}",
          {"($m {+;-} {$m;$i})", "($m * {2;-3})", "{round;trunc}($n, 2)", "{$n;$i;$l}::numeric(20,2)", "abs($m)", "(- $m)",
           "($m % 3)"}}},
        {'n',
         {"{1.5;0.125;10.0}",
          {"({$n;$m} {+;-;*} {$n;$m;$i})", "({$n;$m} / {3;0.7})", "($i / {2.0;3.0})", "($m / nullif($m, 0))",
           "coalesce($m, {$i;$n})", "CASE WHEN $b THEN $i ELSE $m END", "{ceil;floor;round;sign}({$n;$m})",
           "extract({year;month;dow} FROM {$d;$s})", "extract(epoch FROM $v)", "{greatest;least}($i, $m)"}}},
        {'f',
         {"{0.5;2}::float8",
          {"($f {+;-;*} {$f;$i;$m})", "($f / {4;3})", "{$i;$m}::float8", "{floor;round;abs}($f)", "coalesce($f, {$i;$m})",
           "date_part('day', $s)"}}},
        {'t',
         {"{'a';'N';'uk';'';'10'}",
          {"($t || {$t;$i;$m;$d;'-'})", "{lower;upper;reverse}($t)", "{left;right}($t, {1;2;-1})",
           "{$i;$m;$n;$b;$d;$s;$v;$a;$j}::text", "concat($t, {$i;$b;$m})", "concat_ws('-', $t, $i)", "substring($t FROM 2 FOR 2)",
           "replace($t, 'o', $t)", "($j ->> {'n';'l';'o'})", "array_to_string($a, '+')", "to_char($s, 'YY-MM')",
           "ROW($i, {$m;$b;$d})::text", "jsonb_typeof($j)"}}},
        {'b',
         {"{true;true;false;NULL::bool}",
          {"($i {=;<>;<;>=} {$i;$l;$m;'2'})", "({$m;$n;$f} {<;>;<=;=} {$m;$i;'9.5'})", "($t {=;<;>=;<>} $t)",
           "({$d;$s} {<;>=} {$d;$s;'2021-01-01'})", "($b {AND;OR} $b)", "($b OR {;NOT }$b AND $b)", "(NOT $b)",
           "({$i;$t;$m;$d;$a;$j} IS {;NOT }NULL)", "($b IS {;NOT }{TRUE;FALSE;UNKNOWN})", "($i IS {;NOT }DISTINCT FROM $i)",
           "($i {;NOT }IN ($i, {1;NULL;2.0}))", "({$i;$m} {;NOT }BETWEEN {;SYMMETRIC }$i AND {3;10})",
           "($t {;NOT }{LIKE;ILIKE} {'a%';'%o%';'_'})", "($i {=;<;<>} {ANY;ALL} ($a))", "(($i, $t) {=;<;>=;<>} ($i, $t))",
           "($a {@>;&&;=;<} $a)", "($j ? 'l')", "($v > '1 day')"}}},
        {'d',
         {"date '{2024-01-02;2020-02-29}'", {"($d {+;-} $i % 40)", "$s::date", "($d + $v)::date", "coalesce($d, '2000-01-01')"}}},
        {'s',
         {"timestamp '2020-01-31 12:00'",
          {"({$s;$d} {+;-} $v)", "date_trunc('{month;day;year}', $s)", "$d::timestamp", "coalesce($s, $d)"}}},
        {'v',
         {"interval '{1 day;1 mon;90 min}'",
          {"($s - $s)", "($v {+;-} $v)", "($i % 9 * interval '1 hour')", "($v * 2)", "(- $v)"}}},
        {'a',
         {"{ARRAY[1,2];ARRAY[3,NULL]}",
          {"ARRAY[$i{;, $i}]::int[]", "($a || {$a;$i})", "($a)[{1:2;2:3}]", "array_remove($a, $i)", "array_append($a, $i)"}}},
        {'j',
         {"{'[1, 2]';'null'}::jsonb",
          {"to_jsonb({$i;$m;$b;$d;$a})", "jsonb_build_object('n', $i, 'o', {$t;$m;$b;$j})",
           "jsonb_build_array({$t;$j;$a}, {$b;$n})", "($j -> {'l';'o';0})"}}},
    };
    return forms.at(type);
  }

  size_t below(size_t limit) {
    state_ = state_ * 6364136223846793005U + 1442695040888963407U;
    return (state_ >> 33) % limit;
  }
  bool one_in(size_t count) { return below(count) == 0; }
  template <class List>
  typename List::value_type pick(const List& from) {
    return from[below(from.size())];
  }
  std::string types_from(std::string_view these, size_t most) {
    std::string out;
    for (size_t count = 1 + below(most); count > 0; --count) out += pick(these);
    return out;
  }
  /// Unique in the statement.
  std::string new_alias() {
    const int number = aliases_++;
    return static_cast<char>('p' + number % 7) + (number < 7 ? "" : std::to_string(number / 7));
  }
  static Scope joined(Scope first, const Scope& second) {
    first.insert(first.end(), second.begin(), second.end());
    return first;
  }
  static Scope for_subqueries(Scope scope) {
    std::erase_if(scope, [](const Column& one) { return one.local; });
    return scope;
  }
  static Scope of_types(Scope scope, std::string_view types) {
    std::erase_if(scope, [&](const Column& one) { return !types.contains(one.type); });
    return scope;
  }

  // Expressions.

  /// The pattern with its choices made, `same` for $$, and expressions of up to `depth`.
  std::string fill(std::string_view pattern, const Scope& scope = {}, int depth = 0, char same = 'i') {
    std::string out;
    for (size_t at = 0; at < pattern.size(); ++at) {
      if (pattern[at] == '$') {
        const char type = pattern[++at];
        out += value(type == '$' ? same : type, scope, depth);
      } else if (pattern[at] == '{') {
        std::vector<std::string_view> choices;
        do {
          const size_t end = pattern.find_first_of(";}", ++at);
          choices.push_back(pattern.substr(at, end - at));
          at = end;
        } while (pattern[at] == ';');
        out += fill(pick(choices), scope, depth, same);
      } else {
        out += pattern[at];
      }
    }
    return out;
  }

  std::string value(char type, const Scope& scope, int depth) {
    if (depth <= 0 || one_in(4)) return leaf(type, scope);
    if (depth >= 2 && one_in(type == 'b' ? 2 : 4)) return subquery(type, for_subqueries(scope), depth - 1);
    if (!one_in(5)) return fill(pick(forms_of(type).patterns), scope, depth - 1);
    static const std::vector<std::string> for_all{"coalesce($$, $$)", "CASE WHEN $b THEN $${; ELSE $$} END", "nullif($$, $$)",
                                                  "CASE $i WHEN 1 THEN $$ ELSE $$ END", "{greatest;least}($$, $$)"};
    return fill(for_all[below(firm.contains(type) ? for_all.size() : 2)], scope, depth - 1, type);
  }

  /// Columns rather than constants, and the scope's last, innermost ones rather than its first.
  std::string leaf(char type, const Scope& scope) {
    const Scope fitting = of_types(scope, std::string(1, type));
    if (!fitting.empty() && !one_in(6)) {
      const size_t one = below(fitting.size());
      return fitting[std::max(one, below(fitting.size()))].text;
    }
    static const std::map<char, std::string> from_others{{'b', "($i {>;<;<>} {1;2})"}, {'l', "$i::int8"}, {'m', "($i * 0.25)"},
                                                         {'n', "{$m;($i * 0.5)}"},     {'t', "$i::text"}, {'a', "ARRAY[$i + 0]"},
                                                         {'j', "to_jsonb($i)"}};
    if (from_others.contains(type) && !of_types(scope, "i").empty() && !one_in(4)) return fill(from_others.at(type), scope);
    return fill(forms_of(type).constant);
  }

  std::string subquery(char type, const Scope& outer, int depth) {
    if (type == 'b') return test_of_subquery(outer, depth);
    if (type == 'a') return "ARRAY(" + sorted(query("i", outer, depth), 1) + ")::int[]";
    if (firm.contains(type) && one_in(2)) return "(" + first_row(std::string(1, type), outer, depth) + ")";
    const Source from = source(outer, depth - 1);
    if (type == 'j' && !from.key.empty() && one_in(2)) {
      const std::string row = new_alias();
      const std::string list = values_of(types_from("imtbda", 2), from.columns, depth - 1, true);
      return "(SELECT to_jsonb(" + row + ") FROM (SELECT " + list + " FROM " + from.text + " ORDER BY " + from.key +
             " LIMIT 1) " + row + ")";
    }
    const std::string result = aggregate(type, from.columns, depth - 1);
    return "(SELECT " + result + " FROM " + from.text + where(outer, from.columns, depth) + ")";
  }

  std::string test_of_subquery(const Scope& outer, int depth) {
    const std::string types = types_from("iimt", one_in(3) ? 2 : 1);
    if (one_in(3)) {
      const std::string start = fill("({;NOT }EXISTS (");
      return start + query(types, outer, depth).text + "))";
    }
    std::string left = values_of(types, outer, 0, false);
    if (types.size() > 1) left = "(" + left + ")";
    left += fill(one_in(2) ? " {;NOT }IN (" : " {=;<>;<;<=;>;>=} {ANY;ALL} (");
    return "(" + left + query(types, outer, depth).text + "))";
  }

  /// Of the columns of its own query alone: with outer ones it might belong to the outer query.
  std::string aggregate(char type, const Scope& own, int depth) {
    if (type == 't' || type == 'a' || type == 'j') {
      const std::string one = "(" + value(type == 't' ? 't' : 'i', own, depth) + (type == 't' ? " || '')" : " + 0)");
      const std::string name = type == 't' ? "string_agg(" : type == 'a' ? "array_agg(" : "jsonb_agg(";
      const std::string start = name + fill("{;;DISTINCT }") + one + (type == 't' ? ", ','" : "") + " ORDER BY " + one;
      return start + fill("{; DESC})");
    }
    static const std::map<char, std::string> calls{
        {'i', "{min;max}($i)"},
        {'l', "{count(*);count($t);count(DISTINCT $i);sum($i);sum(DISTINCT $i)}"},
        {'m', "{sum;min;max}($m)"},
        {'n', "{avg($i);avg($m);sum($l)}"},
        {'f', "percentile_cont({0.5;0.25}) WITHIN GROUP (ORDER BY $i)"},
        {'b', "{bool_and;bool_or}($b)"},
        {'d', "{min;max}($d)"},
        {'s', "{min;max}($s)"},
        {'v', "sum($v)"},
    };
    const std::string call = fill(calls.at(type), own, depth);
    return one_in(4) ? call + fill(" FILTER (WHERE $b)", own, depth) : call;
  }

  /// Over a source with a key.
  Column window(char type, const Source& from) {
    const std::string over = fill(" OVER ({;;PARTITION BY $b }ORDER BY ", of_types(from.columns, "ib"));
    if (type == 'l' && one_in(2)) {
      const std::string name = fill("{rank();dense_rank();count(*)}");
      const std::string by = pick(of_types(from.columns, firm)).text;
      return {name + over + by + direction() + ")", type, true};
    }
    if (type == 'l' && one_in(2)) return {"row_number()" + over + from.key + ")", type, true};
    std::string call =
        fill(type == 't' ? "{lag;lead}($t::text)" : "{lag;lead;first_value;last_value}($$)", from.columns, 0, type);
    if (std::string_view{"ilmn"}.contains(type) && !one_in(3))
      call = fill(type == 'l'   ? "{sum;count}($i)"
                  : type == 'n' ? "avg({$i;$m})"
                  : type == 'm' ? "sum($m)"
                                : "max($i)",
                  from.columns);
    call += over + from.key;
    if (one_in(2))
      call += fill(
          " {ROWS;GROUPS} BETWEEN {1 PRECEDING;UNBOUNDED PRECEDING;CURRENT ROW} AND {1 FOLLOWING;CURRENT ROW}{;;; EXCLUDE "
          "CURRENT ROW}");
    return {call + ")", type, true};
  }

  std::string values_of(const std::string& types, const Scope& scope, int depth, bool named) {
    std::string out;
    for (size_t i = 0; i < types.size(); ++i) {
      out += (i == 0 ? "" : ", ") + value(types[i], scope, depth);
      if (named) out += " AS c" + std::to_string(i + 1);
    }
    return out;
  }

  // FROM and WHERE.

  Source table() {
    static const std::vector<Source> tables{
        {"author", {{"name", 't'}, {"born", 'd'}, {"mentor", 'i'}, {"active", 'b'}, {"meta", 'j'}, {"id", 'i'}}, "id"},
        {"book",
         {{"title", 't'}, {"price", 'm'}, {"stars", 'f'}, {"issued", 's'}, {"marks", 'a'}, {"author_id", 'i'}, {"id", 'i'}},
         "id"},
        {"sale", {{"id", 'l'}, {"area", 't'}, {"paid", 'm'}, {"sold", 'd'}, {"qty", 'i'}, {"book_id", 'i'}}, "id"}};
    Source out = !with_.empty() && !one_in(3) ? pick(with_) : pick(tables);
    const std::string name = new_alias();
    out.text += " " + name;
    for (Column& column : out.columns) column.text = name + "." + column.text;
    if (!out.key.empty()) out.key = name + "." + out.key;
    return out;
  }

  /// `text` under a new name, with the columns c1, c2 and so on.
  Source renamed(const std::string& text, const std::string& types) {
    const std::string name = new_alias();
    Source out{text + " " + name + "(", {}};
    for (size_t i = 0; i < types.size(); ++i) {
      out.text += (i == 0 ? "c" : ", c") + std::to_string(i + 1);
      out.columns.push_back({name + ".c" + std::to_string(i + 1), types[i]});
    }
    out.text += ")";
    return out;
  }

  /// Every source has an integer column, to be joined by.
  Source item(const Scope& outer, int depth) {
    if (depth <= 0 || one_in(3)) return table();
    if (one_in(8)) return renamed(fill("generate_series({1;0}, $i % 4)", outer), "i");
    if (one_in(8)) return renamed(fill("unnest($a) WITH ORDINALITY", outer), "il");
    const std::string types = one_in(4) ? "i" : "i" + types_from(firm, 1);
    return renamed("(" + query(types, outer, depth).text + ")", types);
  }

  Source source(const Scope& outer, int depth) {
    Source left = item(outer, depth);
    while (depth > 0 && one_in(3)) left = join(left, outer, depth--);
    return left;
  }

  Source join(const Source& left, const Scope& outer, int depth) {
    if (one_in(4)) {
      const Source right = item(joined(outer, left.columns), depth);
      const bool keeps = one_in(2);
      const bool is_table = !right.text.contains('(');
      return {left.text + (keeps ? " LEFT JOIN " : " CROSS JOIN ") + (is_table ? "" : "LATERAL ") + right.text +
                  (keeps ? " ON true" : ""),
              joined(left.columns, right.columns)};
    }
    Source right = item(outer, depth - 1);
    if (one_in(6)) {
      right = join(right, outer, 0);
      right.text = "(" + right.text + ")";
    }
    Source out{left.text + fill(" {;LEFT ;LEFT ;RIGHT ;FULL }JOIN ") + right.text, joined(left.columns, right.columns)};
    if (!left.key.empty() && !right.key.empty()) out.key = left.key + ", " + right.key;
    const bool two_tables = !out.key.empty() && std::ranges::count(out.key, ',') == 1;
    if (two_tables && one_in(3)) {
      out.text += " USING (id)";
      return out;
    }
    out.text += " ON " + pick(of_types(left.columns, "i")).text;
    out.text += " = " + pick(of_types(right.columns, "i")).text;
    if (one_in(4)) out.text += fill(" AND $b", out.columns, 1);
    return out;
  }

  std::string where(const Scope& outer, const Scope& own, int depth) {
    const Scope numbers = of_types(outer, "i");
    if (numbers.empty() || one_in(3)) return one_in(2) ? "" : fill(" WHERE $b", joined(outer, own), depth);
    std::string out = " WHERE " + pick(of_types(own, "i")).text;
    out += fill(" {=;=;<;>=;<>} ");
    return out + pick(numbers).text;
  }

  // Queries. Their types are firm, and their rows have no order unless `sorted` gives them one.

  std::string direction() { return fill("{;;; DESC; DESC; NULLS FIRST; DESC NULLS LAST}"); }
  std::string all_positions(size_t count) {
    std::string out;
    const size_t first = below(count);
    for (size_t i = 0; i < count; ++i) out += (i == 0 ? "" : ", ") + std::to_string((first + i) % count + 1) + direction();
    return out;
  }
  std::string sorted(const Query& rows, size_t columns) {
    return rows.sorted ? rows.text : rows.text + " ORDER BY " + all_positions(columns);
  }
  std::string first_row(const std::string& types, const Scope& outer, int depth) {
    const Query rows = one_in(4) ? combination(types, outer, depth) : selection(types, outer, depth);
    const std::string text = sorted(rows, types.size());
    return text + fill(" LIMIT 1{;; OFFSET 1}");
  }

  Query query(const std::string& types, const Scope& outer, int depth) {
    const size_t kind = below(depth > 0 ? 13 : 5);
    if (kind == 5) return distinct_on(types, outer, depth);
    Query out = kind <= 6    ? selection(types, outer, depth)
                : kind <= 8  ? grouping(types, outer, depth)
                : kind <= 11 ? combination(types, outer, depth)
                             : rows_of_values(types, outer, depth);
    if (!one_in(5)) return out;
    out.text = sorted(out, types.size());
    return {out.text + fill(" {LIMIT 2;LIMIT 3;OFFSET 1;LIMIT 2 OFFSET 1;FETCH FIRST ROW ONLY}"), true};
  }

  Query selection(const std::string& types, const Scope& outer, int depth) {
    const Source from = source(outer, depth - 1);
    std::string out = one_in(7) ? "SELECT DISTINCT " : "SELECT ";
    out += list_with_windows(types, from, outer, depth);
    return {out + " FROM " + from.text + where(outer, from.columns, depth)};
  }

  std::string list_with_windows(const std::string& types, const Source& from, const Scope& outer, int depth) {
    std::string out;
    for (const char type : types) {
      if (!out.empty()) out += ", ";
      if (from.key.empty() || depth <= 0 || !one_in(6)) out += value(type, joined(outer, from.columns), depth);
      else if (const Column call = window(type, from); one_in(3)) out += value(type, {call}, 1);
      else out += call.text;
    }
    return out;
  }

  Query distinct_on(const std::string& types, const Scope& outer, int depth) {
    const Source from = source(outer, depth - 1);
    const std::string on = pick(of_types(from.columns, firm)).text;
    std::string out = "SELECT DISTINCT ON (" + on + ") " + values_of(types, joined(outer, from.columns), depth - 1, false);
    out += " FROM " + from.text + " ORDER BY " + on;
    out += direction();
    return {out + ", " + all_positions(types.size()), true};
  }

  Query grouping(const std::string& types, const Scope& outer, int depth) {
    const Source from = source(outer, depth - 1);
    const Scope candidates = of_types(from.columns, firm);
    const Scope keys{pick(candidates), pick(candidates)};  // braces are evaluated in order
    const std::string both = keys[0].text + ", " + keys[1].text;
    const std::vector<std::string> clauses{both,
                                           both,
                                           "ROLLUP (" + both + ")",
                                           "CUBE (" + both + ")",
                                           "GROUPING SETS (" + both + ", ())",
                                           keys[0].text + ", ROLLUP (" + keys[1].text + ")"};
    const bool one_key = one_in(2);
    const Scope grouped = one_key ? Scope{keys[0]} : keys;
    std::string out;
    for (const char type : types) {
      Scope scope = grouped;
      if (type == 'i' && !one_key && one_in(3)) scope = {{"GROUPING(" + both + ")", 'i', true}};
      else if (of_types(grouped, std::string(1, type)).empty() || one_in(2))
        scope.push_back({aggregate(type, from.columns, depth - 2), type, true});
      out += (out.empty() ? "SELECT " : ", ") + value(type, scope, one_in(3) ? depth : 0);
    }
    out += " FROM " + from.text + (one_in(2) ? where(outer, from.columns, depth - 1) : "");
    out += " GROUP BY " + (one_key ? keys[0].text : pick(clauses));
    if (one_in(4)) out += " HAVING " + aggregate('l', from.columns, 0) + " > 1";
    return {out};
  }

  Query combination(const std::string& types, const Scope& outer, int depth) {
    std::string out;
    for (size_t arms = one_in(4) ? 3 : 2; arms > 0; --arms) {
      std::string own = types;
      if (!out.empty()) {
        out += fill(" {UNION;UNION;UNION ALL;UNION ALL;EXCEPT;INTERSECT} ");
        std::ranges::replace(own, 'l', 'i');
      }
      const Query arm = query(own, outer, depth - 1);
      out += arm.sorted || arm.combined || one_in(4) ? "(" + arm.text + ")" : arm.text;
    }
    return {out, false, true};
  }

  Query rows_of_values(const std::string& types, const Scope& outer, int depth) {
    const std::string first = values_of(types, outer, depth - 1, false);
    return {"VALUES (" + first + "), (" + values_of(types, outer, 0, false) + ")"};
  }

  // Statements.

  std::string statement(int depth) {
    const std::string start = one_in(6) ? with(depth - 1) : "";
    switch (below(12)) {
      case 0: return start + change(depth);
      case 1: return start + mixed_union(depth);
      case 2:
      case 3:
      case 4: return start + rows_by_key(depth);
      default: {
        const std::string types = types_from(firm, 3);
        return start + sorted(query(types, {}, depth), types.size());
      }
    }
  }

  /// Makes the table w known to the rest of the statement.
  std::string with(int depth) {
    const std::string types = "i" + types_from(firm, 1);
    const Scope columns{{"c1", 'i'}, {"c2", types[1]}};
    std::string out;
    if (types[1] != 'm' && one_in(2)) {  // both terms of a recursion need the same precision
      out = fill("WITH RECURSIVE w(c1, c2) AS (SELECT 1, $$ UNION{; ALL} SELECT c1 + 1, ", {}, 0, types[1]);
      out += value(types[1], columns, 1) + " FROM w WHERE c1 < 3) ";
    } else {
      out = fill("WITH w(c1, c2) AS {;;MATERIALIZED }(");
      out += query(types, {}, depth).text + ") ";
    }
    with_.push_back({"w", columns});
    return out;
  }

  Source source_with_key(int depth) {
    for (;;)
      if (Source from = source({}, depth); !from.key.empty()) return from;
  }

  std::string rows_by_key(int depth) {
    const Source from = source_with_key(1);
    std::string out = "SELECT " + list_with_windows(types_from(any_type, 2), from, {}, depth);
    out += " FROM " + from.text + where({}, from.columns, depth) + " ORDER BY ";
    if (one_in(3)) {
      out += fill("{$i + 0;$m + 0;$t || ''}", from.columns, depth - 1);
      out += direction() + ", ";
    }
    return out + from.key + fill("{;; LIMIT 3}");
  }

  /// One row from each arm, in types that have to find a common one.
  std::string mixed_union(int depth) {
    const std::string_view family = one_in(4) ? "ds" : "ilmnf";
    std::string out;
    for (const char* start : {"(SELECT 1, ", " UNION ALL (SELECT 2, "}) {
      const Source from = source_with_key(0);
      out += start + value(pick(family), from.columns, depth - 1) + " FROM " + from.text + " ORDER BY ";
      out += pick(of_types(from.columns, firm)).text;
      out += direction() + ", " + from.key + " LIMIT 1)";
    }
    return out + " ORDER BY 1";
  }

  std::string change(int depth) {
    static const Scope sale{{"sale.area", 't'}, {"sale.paid", 'm'}, {"sale.sold", 'd'}, {"sale.qty", 'i'}, {"sale.book_id", 'i'}};
    if (one_in(3)) return "INSERT INTO journal (n, what, sum) " + query("itm", {}, depth - 1).text;
    std::string out = one_in(3)
                          ? "DELETE FROM sale"
                          : fill("UPDATE sale SET {area = $t;book_id = $i;sold = $s;(book_id, area) = ($i, $t)}", sale, depth);
    out += fill(" WHERE sale.id < 4 AND $b", sale, depth);
    return one_in(2) ? out : out + " RETURNING " + values_of(types_from(any_type, 2), sale, 1, false);
  }

  uint64_t state_;
  int aliases_ = 0;
  std::vector<Source> with_;
};

}  // namespace ddb::pg
