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
	printf "./%s\n" pg/query/locking.cpp shell/commands_database.cpp sql/schema/legacy_alter.hpp sql/schema_text/row_security.hpp \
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

test_expect_success 'in the executor, the SQL session and the query writers, no class is spread over source files' '
	for room in sql/execute sql/session pg/query; do
		grep -oE "^([A-Za-z][^(]* )?[A-Z][A-Za-z]*::[A-Za-z_]*[(]" "$top/libshared/$room"/*.cpp | sed "s/:.* /:/; s/::.*//" | sort -u |
			cut -d: -f2 | sort | uniq -d
	done >found &&
	test_cmp /dev/null found
'

# The scanner of PostgreSQL's dialect is built on the lexer too. The three files read literals with it, and no statements.
test_expect_success 'only the parser, the shell and the code that edits stored DDL run the lexer' '
	(cd "$top/libshared" && grep -rlE --include="*pp" "\<(Lexer\>|tokenize[(])" .) |
		grep -vE "^[.]/(sql/(parse|schema|schema_text)/|shell/|migrate/|backup/history_rows|pg/)" | LC_ALL=C sort >found &&
	printf "./sql/%s.cpp\n" optimize/key_queries row/key_literal text/text_query >wanted && test_cmp wanted found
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
