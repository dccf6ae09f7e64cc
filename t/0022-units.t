#!/bin/sh
# scripts/compile-units: which units an edit, a new file and a deleted one make stale. scripts/build: how far a build is.
. t/lib/tap.sh

# rewritten [SINGLY]: prints the units that the script writes, then dates all files as a finished build would.
rewritten() {
	compile-units out "${1-edited}" >objects &&
		find out -name '*.cpp' -newermt 2001-01-01 | sed 's|.*/||; s|[.]cpp$||' | sort | xargs &&
		find . -name '*.cpp' -exec touch -d 2000-01-01 {} + &&
		xargs touch -d 2000-01-02 <objects &&
		sed 's/o$/cpp/' objects | xargs cat | cut -d '"' -f 2 | sort >included &&
		find libshared tools t -name '*.cpp' | sort | diff - included
}

test_expect_success 'each folder is a unit, and the subfolders of unit tests share one' '
	mkdir -p libshared/sql/read tools/ddb-x t/unit/sql/read t/unit/sql/row &&
	(cd libshared/sql/read && touch a.cpp b.cpp c.cpp d.cpp e.cpp f.cpp) &&
	touch libshared/sql/session.cpp tools/ddb-x/main.cpp t/unit/main.cpp t/unit/sql/read/a.cpp t/unit/sql/row/a.cpp &&
	test "$(rewritten)" = "ddb-x.top sql.below sql.read sql.top unit.top" &&
	test "$(rewritten)" = ""
'

test_expect_success 'an edited file leaves its unit once, and stays out of it' '
	touch libshared/sql/read/b.cpp && test "$(rewritten)" = "sql.read sql.read.b" &&
	touch libshared/sql/read/b.cpp && test "$(rewritten)" = "" && grep sql.read.b.o objects
'

test_expect_success 'a new file changes no other unit' '
	touch libshared/sql/read/added.cpp && test "$(rewritten)" = sql.read.added
'

test_expect_success 'its deletion makes its folder stale, so that programs lose its code' '
	rm libshared/sql/read/added.cpp && test "$(rewritten)" = sql.read && test "$(rewritten)" = ""
'

test_expect_success 'with five edited files, the folder is one unit again' '
	touch libshared/sql/read/[c-f].cpp && test "$(rewritten)" = sql.read && test "$(wc -l <objects)" = 5
'

test_expect_success 'all files can be compiled singly, or none' '
	rewritten all && test "$(sort -u objects | wc -l)" = 11 &&
	touch libshared/sql/read/a.cpp && rewritten none && test "$(wc -l <objects)" = 5 &&
	test_expect_code 64 compile-units out some
'

test_expect_success 'a build counts the units that it has to compile, and fails when make does' '
	mkdir counted && sed -n "/^say =/p" "$top/Makefile" >counted/Makefile &&
	printf "%s\n\t%s\n" "%.o:" "\$(call say,CXX,\$@) touch \$@" "broken: a.o" "@echo linking && false" >>counted/Makefile && touch counted/b.o &&
	(cd counted && env -u MAKEFLAGS -u MAKELEVEL "$top/scripts/build" a.o b.o c.o) >said && test "$(grep -o "^[0-9]* of [0-9]*" said | xargs)" = "1 of 2 2 of 2" &&
	(cd counted && test_expect_code 2 "$top/scripts/build" broken) >said && grep -x linking said
'

test_expect_success 'the demo compiles only a part of what make does, into the same objects' '
	for goal in demo all; do make -C "$top" --dry-run BUILD="$trash/fresh" $goal | grep -o " -c -o [^ ]*" | sort >$goal.objects || return; done &&
	grep ddb-route demo.objects && ! grep -E "bench|move|bucket|migrate|sqlite" demo.objects &&
	comm -23 demo.objects all.objects >own && test_cmp /dev/null own
'

test_done
