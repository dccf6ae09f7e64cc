#!/bin/sh
# The shape of the code: layers include only what stands above them, and the cores know no clock, thread, socket or file.
. t/lib/tap.sh

# The order is the Makefile's.
list() {
	sed -n "s/^$1 *:= *//p" "$top/Makefile"
}
core_dirs=$(list CORE_DIRS)
all_dirs="$core_dirs $(list SHELL_DIRS)"

# "FILE: LAYER" for every include of a folder that is not above the including one, or is unknown.
misplaced_includes() {
	above=
	for dir in $all_dirs; do
		above="$above $dir"
		[ ! -d "$1/$dir" ] || find "$1/$dir" -maxdepth 1 -name '*.[ch]pp' -exec awk -F '"' -v above="$above " '/^ *# *include *"/ {
			room = $2
			sub("/[^/]*$", "", room)
			if (!index(above, " " room " ")) print FILENAME " includes \"" $2 "\""
		}' {} +
	done
}

test_expect_success 'the Makefile names the layers' '
	test -n "$core_dirs" && test -n "$(list SHELL_DIRS)"
'

test_expect_success 'every folder of libshared is a layer' '
	(cd "$top/libshared" && find . -name "*.[ch]pp" | sed "s|^[.]/||; s|/[^/]*$||" | sort -u) | while read -r dir; do
		case " $all_dirs " in
		*" $dir "*) ;;
		*) echo "$dir" ;;
		esac
	done >unknown &&
	test_cmp /dev/null unknown
'

test_expect_success 'a folder includes only folders above it' '
	misplaced_includes "$top/libshared" >misplaced &&
	test_cmp /dev/null misplaced
'

test_expect_success 'an include of a folder below is noticed' '
	mkdir -p libshared/base && echo "#include \"sql/session.hpp\"" >libshared/base/x.hpp &&
	misplaced_includes libshared >misplaced &&
	grep "libshared/base/x.hpp includes \"sql/session.hpp\"" misplaced
'

test_expect_success 'of the PostgreSQL layer, only the protocol sees wire messages' '
	(cd "$top/libshared/pg" && grep -rl "^#include \"pg/wire/" .) >found && ! grep -vE "^[.]/(wire|protocol)/" found
'

# The exceptions write comments into statements that are run or shown, and never stored.
test_expect_success 'only one file spells the marks of stored definitions' '
	(cd "$top/libshared" && grep -rlE --include="*pp" "^[^\"/]*(\"[^\"]*\"[^\"/]*)*\"[^\"]*/[*] " .) | LC_ALL=C sort >found &&
	printf "./%s\n" shell/commands_database.cpp sql/schema/legacy_alter.hpp \
		sql/schema_text/marks.hpp sql/row/sqlite_versions.cpp | LC_ALL=C sort >wanted &&
	test_cmp wanted found
'

test_expect_success 'only sql/schema_text sees those marks' '
	(cd "$top" && grep -rl "^#include \"sql/schema_text/marks.hpp" libshared tools) >all && test -s all &&
	sed "\\|^libshared/sql/schema_text/.*cpp$|d" all >found &&
	test_cmp /dev/null found
'

# A module is a header with its source file.
test_expect_success 'the modules of a session include each other in no circle' '
	(cd "$top/libshared" && grep "^#include \"" pg/*pp pg/session/* pg/execute/* pg/definer/* pg/protocol/* sql/execute/*pp sql/session/*pp) |
		sed "s/[.].pp:#include \"/ /; s/[.]hpp\".*//" >edges &&
	test -s edges && tsort edges >/dev/null
'

test_expect_success 'each class of a PostgreSQL session has one header and one source file' '
	for source in "$top"/libshared/pg/*.cpp "$top"/libshared/pg/session/*.cpp "$top"/libshared/pg/execute/*.cpp \
		"$top"/libshared/pg/definer/*.cpp "$top"/libshared/pg/protocol/*.cpp; do
		test -f "${source%.cpp}.hpp" || echo "$source"
	done >found &&
	test_cmp /dev/null found
'

test_expect_success 'in transactions, reads, the catalog, the executor, sessions and the stages of a query, no class is spread over source files' '
	for room in txn sql/catalog sql/read sql/execute sql/session sqlite \
		pg/query pg/query/tree pg/query/bind pg/query/rewrite pg/query/print pg/protocol; do
		grep -oE "^([A-Za-z][^(]* )?[A-Z][A-Za-z]*::[A-Za-z_]*[(]" "$top/libshared/$room"/*.cpp | sed "s/:.* /:/; s/::.*//" | sort -u |
			cut -d: -f2 | sort | uniq -d
	done >found &&
	test_cmp /dev/null found
'

# Lines of the sources below the folder $1 that match the pattern $2, in files whose paths do not match $3. Comments do not count.
lines_outside() {
	(cd "$1" && grep -rnE --include='*.[ch]pp' -e "$2" libshared tools) | sed -E "\\,^libshared/($3),d; \\,^[^ ]* *//,d"
}

# is_noticed CHECK FILE LINE...: the check complains of each of these lines, if it stands in that file of libshared.
is_noticed() {
	check=$1 file=sample/libshared/$2
	shift 2
	for line; do
		rm -rf sample && mkdir -p sample/tools "${file%/*}" && printf '%s\n' "$line" >"$file" &&
			"$check" sample | grep -q . && continue
		echo "not noticed: $line"
		return 1
	done
}

search='(\.|->)(contains|r?find|starts_with|ends_with)\('
# sql/schema_text is the parser of stored definitions, and has the module for the old ones. statement_shape is a lexer for both
# dialects, which makes the fingerprints of the statistics.
parsers='(sql/parse|sql/rewrite|pg/parse|sql/schema_text)/|sql/bind/(sources|relation_names|effects|database_names|upsert|comparison_traits)[.]|gateway/statement_shape'

# A search in anything for a piece of SQL, or a search for anything but one character in what is named as SQL.
searches_in_sql() {
	keyword='SELECT|INSERT|UPDATE|DELETE|CREATE|ALTER|DROP|ADD|RENAME|FROM|WHERE|JOIN|USING|ON|AS|IN|IS|BY|AND|OR|NOT|NULL|CASE|CAST'
	keyword="$keyword|WITH|VALUES|UNION|DISTINCT|LIMIT|OVER|EXISTS|COLLATE|RETURNING|CONFLICT|TABLE|VIEW|INDEX|TRIGGER|COLUMN"
	keyword="$keyword|CONSTRAINT|DEFAULT|CHECK|UNIQUE|PRIMARY|FOREIGN|REFERENCES|CURRENT_[A-Z]*"
	piece="(fmt::format\\()?\"(([^\"]*[ (])?($keyword)[ (\"]|[^\"]*([a-z_}]\\(|[?][0-9]))"
	text='(sql|where|statement|definition|condition|(\<s_?|reading|statement|script)(\.|->)text)_?(\(\))?[)}]?'
	lines_outside "$1" "$search$piece|contains\\([a-z_:]*_(mark|guard|call)\\)|$text${search}[^']|\\<regex_search\\(|instr\\(sql" "$parsers"
}

test_expect_success 'only the parsers search SQL text' '
	searches_in_sql "$top" >found &&
	test_cmp /dev/null found
'

# Searches for words by an algorithm, or by the lexer's list of possible names. The functions of ltree search their arguments.
searches_for_words() {
	lines_outside "$1" '\<((std|ranges)::(search|find_end|contains_subrange)|for_each_name)\(' "$parsers|pg/function/functions_ltree"
}

# A word too many costs these only time. The list is exact, and should only get shorter.
test_expect_success 'only the known places search for words' '
	searches_for_words "$top" | cut -d: -f1 | LC_ALL=C sort >found &&
	printf "libshared/%s.cpp\n" pg/session/schema_view sql/access/authorizer sql/access/owners sql/optimize/plan_variants \
		sql/read/declared_relations sql/schema/placeholders sql/schema/schema_part sql/session/outdated_statement >wanted &&
	test_cmp wanted found
'

test_expect_success 'a search for a word is noticed' '
	is_noticed searches_for_words pg/query/bind/x.cpp "std::ranges::search(text, word)" "std::search(a, b, c, d)" \
		"sql::for_each_name(text, visit);"
'

# Moving code into a parser's folder satisfies the searches, but not these counts. t/unit/pg/parse_counts.txt has the ceilings.
if [ -x "$test_build/unit-pg" ]; then
	test_expect_success 'no statement is parsed more often than its ceiling' '
		{ (cd "$top" && "$test_build/unit-pg" --test-case="parse counts*") >out || ! cat out; } &&
		grep "test cases: *2 |" out
	'
else
	test_skip 'no statement is parsed more often than its ceiling' 'make build/unit-pg'
fi

files_that_edit_text() {
	lines_outside "$1" '\<Edits\>' 'sql/parse/edits[.]' | cut -d: -f1 | sort -u
}

# The ceiling should only fall.
test_expect_success 'no more files edit SQL by offsets, and no pass over a query or a change does' '
	files_that_edit_text "$top" >found &&
	test "$(wc -l <found)" -le 21 &&
	! grep -E "^libshared/sql/(tree|bind|split|rewrite|condition|access|read|optimize|report|execute)/" found
'

test_expect_success 'such a file is noticed' '
	is_noticed files_that_edit_text sql/optimize/x.cpp "Edits edits{s.text};" "void add(sql::Edits& edits);"
'

# Whoever follows a name to its query has to climb the scopes, or to match a qualifier with the labels of sources.
test_expect_success 'only the resolver finds the scope of a name' '
	lines_outside "$top" "\<scopes_around\(" "sql/bind/" >found &&
	lines_outside "$top" "\<(label_of|qualifier_of|source_named_at)\(" "sql/(parse|bind)/" |
		sed -En "\,^libshared/sql/(split|optimize|report|read)/,p" >>found &&
	test_cmp /dev/null found
'

test_expect_success 'a search in SQL text is noticed' '
	is_noticed searches_in_sql pg/query/bind/x.cpp "x.contains(\"pg_call(\")" "x->starts_with(\"SELECT \")" "x.rfind(\" AS \")" \
		"view.sql.contains(mark)" "to_lower(one.sql()).find(name)" "s.text.ends_with(word)"
'

# Besides the parsers, sql/schema may cut a definition into tokens, and so may the tools that read scripts. The single files read
# literals, and no statements.
runs_of_lexers() {
	readers='(sql/schema|shell|migrate|move)/'
	literals='sql/(optimize/key_queries|row/key_literal|text/text_query)'
	lines_outside "$1" '\<(Lexer\>|(tokenize|pg::scan)\()' "$parsers|$readers|$literals|pg/" | sed -E '\,^tools/ddb-(migrate|bench)/,d'
	lines_outside "$1" 'sql::(Lexer|tokenize)|[^._>[:alnum:]]scan\(' "$parsers" | sed -n '\,^libshared/pg/,p'
}

test_expect_success 'what binds, plans or runs a statement runs no lexer' '
	runs_of_lexers "$top" >found &&
	test_cmp /dev/null found
'

test_expect_success 'a loop over tokens is noticed' '
	is_noticed runs_of_lexers pg/execute/x.cpp "for (auto token : scan(text))" "sql::Lexer lexer{text};" "sql::tokenize(text)"
'

# These read scripts, also in the dialects of other databases.
readers_of_scripts='(libshared/(shell|migrate|move)|tools/ddb-(migrate|bench))/'

# Facts and places come from trees, layouts and descriptors. sql/tree/statement_writer.cpp makes tokens in place of the lexer, and reads none.
walks_over_tokens() {
	loop='(for|while) \(.*(tokens(\(\)|_)?\.(size|last|is|is_any)\(|(Token|auto)&? [a-z_]* : [a-z_.]*tokens(\(\)|_)?\)|< [a-z_.]*[.]last;|next_outside|\<s_?\.(is|is_any|symbol)\([^.>,]*,|\.word\()'
	searches='ranges::(find|count|search|any_of|all_of|none_of)[a-z_]*\([a-z_.]*tokens(\(\)|_)?,|\<(find_word|SourceCursor|TokenCursor)\>|\<tokenize\(|\<s_?[.](contains|find)\([^"]*, [{"]|[.]contains\([a-z_]*[.]all\('
	lines_outside "$1" "$loop|$searches" "$parsers|sql/tree/statement_writer[.]cpp" | sed -E "\\,^$readers_of_scripts,d"
}

test_expect_success 'only the parsers walk over tokens' '
	walks_over_tokens "$top" >found &&
	test_cmp /dev/null found
'

test_expect_success 'a walk is noticed, also in a reader of definitions and over a parsed statement' '
	for place in pg/define/x.cpp sql/access/x.cpp; do
		is_noticed walks_over_tokens $place "for (size_t i = 1; i < s.tokens.size(); ++i)" "for (const Token& token : tokens) {" \
			"while (!s.is(i, word)) ++i;" "std::ranges::count(text.tokens(), word)" "SourceCursor cursor{text};" \
			"find_word(s, span, word)" "s.contains(s.all(), word)" || return 1
	done
'

guesses_from_text() {
	{
		lines_outside "$1" '\<may_(have_)?name\(' "$parsers"
		lines_outside "$1" "${search}[a-z_:]*_mark\\)" "$parsers" | sed -En '\,^libshared/(pg|sql/access)/,p' # others mark keys, plans and values
		lines_outside "$1" "default_sql$search|quote_text\\((sql::)?unquote\\(.*\\) ==|[!=]= \"CHECK \\(" "$parsers"
	} | sed -E "\\,^$readers_of_scripts,d"
}

test_expect_success 'no fact is guessed from a word, a mark or the shape of a text' '
	guesses_from_text "$top" >found &&
	test_cmp /dev/null found
'

test_expect_success 'such a guess is noticed' '
	is_noticed guesses_from_text pg/routine/x.cpp "asks = sql::may_name(body, word);" "rest.starts_with(locked_mark)" \
		"column.default_sql.starts_with(quote)" "sql::quote_text(sql::unquote(x)) == x" "one.text != \"CHECK (\" + shown"
'

# twin_names resolves the names that clients type, and SQLite keeps temporary triggers without records.
derived_identities() {
	lines_outside "$1" '\<(implied_(place|schema|kind|identity)|twin_marks)\>' \
		'sql/(schema_text/(identities|stored_names|old_definitions|object_descriptor)|schema/twin_names|write/program_triggers)[.]'
}

test_expect_success 'only the readers of stored definitions derive an identity from a name' '
	derived_identities "$top" >found &&
	test_cmp /dev/null found
'

test_expect_success 'a derived identity is noticed' '
	is_noticed derived_identities pg/define/x.cpp "sql::implied_place(schema, name)"
'

# The messages of SCRAM are no errors, and a node only avoids naming a directory twice.
reads_of_messages() {
	words='(message|hint|\.what\(\)|errmsg\([a-z_]*\))[)}]?'
	lines_outside "$1" "$words${search}[^']|$words [!=]= \"|(error|error\\(\\))(\\.|->)(message|hint) [!=]= " \
		'sql/parse/foreign_messages|sql/access/scram|server/node_stores'
}

test_expect_success 'only one module reads error messages' '
	reads_of_messages "$top" >found &&
	test_cmp /dev/null found
'

test_expect_success 'a decision by a message is noticed, also in a parser' '
	is_noticed reads_of_messages sql/parse/x.cpp "error.message.contains(words)" "message == \"interrupted\"" \
		"done.error().message != words" "to_lower(error.hint).find(name)"
'

# Code::failed implies no SQLSTATE, and SQLite's own calls lose it.
errors_without_state() {
	lines_outside "$1" 'Code::failed,|sqlite3_result_error\(|sqlite3_errmsg\(|zErrMsg' sql/parse/sqlite_error |
		sed -En '\,^libshared/(sql|pg)/,p'
}

test_expect_success 'errors of SQL are raised with their SQLSTATE' '
	errors_without_state "$top" >found &&
	test_cmp /dev/null found
'

test_expect_success 'an error without a SQLSTATE is noticed' '
	is_noticed errors_without_state sql/row/x.cpp "return fail(Code::failed, why);" "sqlite3_result_error(context, why, -1);"
'

# "MODULE MODULE" for each include in pg/query.
query_includes() {
	(cd "$1/libshared" && grep -r --include='*.[ch]pp' '^#include "' pg/query) | sed 's/[.].pp:#include "/ /; s/[.]hpp".*//'
}

test_expect_success 'the modules of pg/query include each other in no circle' '
	query_includes "$top" >edges && test -s edges && tsort edges >/dev/null
'

test_expect_success 'a circle through source files is noticed' '
	mkdir -p circle/libshared/pg/query/bind &&
	echo "#include \"pg/query/bind/b.hpp\"" >circle/libshared/pg/query/bind/a.cpp &&
	echo "#include \"pg/query/bind/a.hpp\"" >circle/libshared/pg/query/bind/b.cpp &&
	query_includes circle >edges && ! tsort edges
'

# The stages share only the tree, and only the binder sees a parse tree.
crossed_stages() {
	query_includes "$1" | awk '{
		if (split($1, from, "/") < 4) next
		split($2, to, "/")
		if ($2 ~ "^pg/query/" ? to[3] != "tree" && to[3] != from[3] : $2 ~ "^pg/parse/" && from[3] != "bind") print
	}'
}

test_expect_success 'a query passes binder, rewrites and printer, which do not know each other' '
	echo "$all_dirs" | grep -q "pg/query/tree pg/query/bind pg/query/rewrite pg/query/print pg/query " &&
	crossed_stages "$top" >found &&
	test_cmp /dev/null found
'

test_expect_success 'a stage that sees another is noticed' '
	is_noticed crossed_stages pg/query/bind/x.cpp "#include \"pg/query/print/y.hpp\"" "#include \"pg/query/query.hpp\"" &&
	is_noticed crossed_stages pg/query/rewrite/x.cpp "#include \"pg/query/bind/y.hpp\"" "#include \"pg/parse/tree.hpp\"" &&
	is_noticed crossed_stages pg/query/print/x.hpp "#include \"pg/query/rewrite/y.hpp\"" "#include \"pg/parse/tree.hpp\""
'

# What the linker would have to find for a clock, a thread, a socket, a file or chance.
outside='^(mdb_|pthread_create|socket|bind|listen|connect|accept|send|recv|poll|epoll|select$|open|creat$|read$|write$|pread|pwrite|fsync|fdatasync|rename|unlink|mmap|fopen|fread|fwrite$|getenv|getrandom|rand|srand|time$|gettimeofday|clock|nanosleep|usleep|sleep|getpid|system$|fork|exec|std::chrono::|std::thread|std::random_device|std::condition_variable|std::mutex|std::basic_[io]*fstream|std::filesystem)'
archive=$test_build/libddbcore.a

test_expect_success 'the cores ask the linker for nothing outside' '
	test -s "$archive" &&
	nm --undefined-only --demangle "$archive" >symbols &&
	test -s symbols &&
	! sed -n "s/^ *U //p" symbols | sort -u | grep -E "$outside"
'

test_expect_success 'a clock in an archive would be noticed' '
	printf "%s\n" "#include <chrono>" "long now() { return std::chrono::steady_clock::now().time_since_epoch().count(); }" >now.cpp &&
	g++ -c now.cpp && ar rcs now.a now.o &&
	nm --undefined-only --demangle now.a | sed -n "s/^ *U //p" | grep -E "$outside"
'

test_expect_success 'no core throws' '
	for dir in $core_dirs; do
		find "$top/libshared/$dir" -name "*.[ch]pp" -exec grep -nwH throw {} + | grep -vE "^[^:]*:[0-9]+: *//"
	done >found
	test_cmp /dev/null found
'

test_done
