#!/bin/sh
# The map of the code, libshared/README.md, and the rules that the code argues by: each code means one thing, and each rule is kept.
#
# A code is a capital letter and one or two digits, perhaps with a small letter, as a word of its own; or two capitals, where some rule
# begins with these. It counts in comments, in names of tests and in DDB_KEEPS.
. t/lib/tap.sh

LC_ALL=C # grep and sed are several times as fast
shape='[A-Z][A-Z]?[0-9][0-9]?[a-z]?'

# "CODE FILE" for each definition: "- **CODE** ..." in a README, "// CODE. ..." at the head of a header.
definitions() {
	find "$1" -name README.md -exec awk -v shape="^- [*][*]${shape}[*][*] " '
		$0 ~ shape { gsub(/[*]/, "", $2); print $2, FILENAME }' {} +
	find "$1" -name '*.hpp' -exec awk -v shape="^// +${shape}[.] " '
		FNR == 1 { head = 1 }
		/^#/ { head = 0 }
		head && $0 ~ shape { sub(/[.]$/, "", $2); print $2, FILENAME }' {} +
}

# The codes in a text, one a line; options of programs, as -O2, are none.
codes() {
	grep '[A-Z][0-9]' | sed -E 's/(^|[ (`])-[A-Za-z0-9]+//g' | grep -owE "$shape" | sort -u | awk -v families="$(cut -d ' ' -f 1 defined | tr -d '0-9a-z' | sort -u | tr '\n' ' ')" '
		{ family = $0; gsub(/[0-9a-z]/, "", family) }
		length(family) == 1 || index(" " families, " " family " ")'
}

# What DIR says of rules: comments and names of tests.
said() {
	find "$@" -name '*.[ch]pp' -exec grep -hoE '//.*|(TEST_CASE|TEST_CASE_FIXTURE|SUBCASE)[(].*|DDB_KEEPS[(]"[^"]*"' {} +
	find "$@" \( -name '*.t' -o -name '*.sh' -o -name '*.txt' \) -exec grep -hE "^[[:space:]]*#|^test_expect_success '" {} +
	find "$@" -name README.md -exec cat {} +
}

definitions "$top/libshared" | sort >defined

test_expect_success 'rules are defined beside the code, each code once' '
	test "$(wc -l <defined)" -gt 50 &&
	cut -d " " -f 1 defined | uniq -d >twice &&
	test_cmp /dev/null twice
'

test_expect_success 'what is cited is defined' '
	said "$top/libshared" "$top/tools" "$top/t" | codes >cited &&
	test -s cited &&
	cut -d " " -f 1 defined | sort -u | comm -13 - cited >unknown &&
	test_cmp /dev/null unknown
'

test_expect_success 'what is defined is kept: code other than the definition names it' '
	find "$top/libshared" "$top/tools" -name "*.[ch]pp" -exec grep -hE "$shape" {} + | sed -E "s|^// +${shape}[.] ||" | codes >kept &&
	cut -d " " -f 1 defined | sort -u | comm -23 - kept >idle &&
	test_cmp /dev/null idle
'

test_expect_success 'a code that is defined twice, or nowhere, would be noticed' '
	mkdir -p room &&
	printf "%s\n" "- **P3** A rule." >room/README.md &&
	printf "%s\n" "// A head." "//   P3. Another one." "#pragma once" "int x;  // P4" >room/x.hpp &&
	definitions room | cut -d " " -f 1 | sort | uniq -d | grep P3 &&
	said room | codes | grep P4
'

# matches_a_line PATTERN FILE: with the wildcards of doctest, * and ?.
matches_a_line() {
	grep -qx -e "$(printf '%s\n' "$1" | sed 's/\\//g; s/[].^$[]/\\&/g; s/?/./g; s/[*]/.*/g')" "$2"
}

# Finds a renamed case without a build; t/0013-mutants.t runs them.
test_expect_success 'the tests that notice dropped rules are there' '
	while read -r rule by layer name; do
		[ "$by" = unit ] || continue
		[ -s "names-$layer" ] || grep -rhoE "TEST_CASE(_FIXTURE)?[(].*" "$top/t/unit/$layer" | sed "s/^[^\"]*\"//; s/\")[^\"]*\$//" >"names-$layer"
		matches_a_line "$name" "names-$layer" || echo "$rule: no test of $layer is called $name"
	done <"$top/t/sim/mutants.txt" >missing &&
	test_cmp /dev/null missing
'

# The lines of the map's section on rooms.
map_of_rooms() {
	sed -n '/^## Rooms/,/^## Rules/p' "$top/libshared/README.md"
}

test_expect_success 'the map names every room once, and marks the cores' '
	sed -nE "s/^(CORE|SHELL)_DIRS *:= *//p" "$top/Makefile" | tr " " "\n" >rooms &&
	map_of_rooms | sed -n "s/^| \`\([a-z_/]*\)\` .*/\1/p" | sort >mapped &&
	sort rooms | test_cmp - mapped &&
	map_of_rooms | sed -n "s/^| \`\([a-z_/]*\)\` (core) .*/\1/p" | sort >marked &&
	sed -n "s/^CORE_DIRS *:= *//p" "$top/Makefile" | tr " " "\n" | sort | test_cmp - marked
'

test_expect_success 'the list of layers and each table of the map are in the order of the Makefile' '
	map_of_rooms | sed -nE "s/^    +(cores: *|shells: *)?//p" | tr " " "\n" >listed &&
	sed "s,/.*,/*," rooms | uniq | test_cmp - listed &&
	map_of_rooms | awk -F "\`" "NR == FNR { place[\$0] = NR; next }
		!/^[|] \`/ { last = 0; next }
		{ if (place[\$2] <= last) print \$2; last = place[\$2] }" rooms - >misplaced &&
	test_cmp /dev/null misplaced
'

test_expect_success 'files that the map and the rules name are there' '
	find "$top/libshared" -name README.md | while read -r page; do
		grep -ohE "\`[a-z_/]+[.][ch]pp\`" "$page" | tr -d "\`" | while read -r file; do
			[ -e "$top/libshared/$file" ] || [ -e "$(dirname "$page")/$file" ] || echo "$page: $file"
		done
	done >gone &&
	test_cmp /dev/null gone
'

test_expect_success 'documents that are named are here' '
	find "$top" -name "*.md" | sed "s|.*/||" | sort -u >documents &&
	grep -rhIF .md "$top/README.md" "$top/Makefile" "$top/libshared" "$top/tools" "$top/t" "$top/scripts" "$top/man" |
		grep -oE "[A-Za-z:/._-]+[.]md\\>" | sort -u >named &&
	while read -r name; do
		case $name in https:*) continue ;; esac
		grep -qx "${name##*/}" documents || echo "$name"
	done <named >absent &&
	test_cmp /dev/null absent
'

test_done
