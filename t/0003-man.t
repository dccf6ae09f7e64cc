#!/bin/sh
# Man pages: one for every program, clean, and complete.
. t/lib/tap.sh
. "$top/t/lib/manual.sh"

for page in "$top"/man/*.[1-8]; do
	test_expect_success "$(basename "$page") is clean mdoc" '
		mandoc -T lint -W warning "$page" >lint
		test_cmp /dev/null lint
	'
done

# bad_page NAME: writes a page with the lines of the input, and its faults into NAME.faults.
bad_page() {
	{ printf '.Dd January 1, 2000\n.Dt X 1\n.Os\n.Sh NAME\n.Nm x\n.Nd y\n.Sh DESCRIPTION\n' && cat; } >"$1" && manual_faults "$1" >"$1.faults" && cat "$1.faults"
}

# table ROW...: its first two columns are 4 wide, and 4 apart. The second row is line 10 of a bad page.
table() { echo '.Bl -column abcd abcd' && printf '.It %s\n' 'a Ta b Ta c' "$@" && echo .El; }

# example COLUMNS: a literal block whose line ends in that column, by mandoc.
example() { printf '.Bd -literal\n%s\n.Ed\n' "$(printf "%0$(($1 - 5))d" 0)"; }

if command -v man >/dev/null && command -v groff >/dev/null; then
	for page in "$top"/man/*.[1-8]; do
		test_expect_success "$(basename "$page") fits a terminal of 80 columns" '
			manual_faults "$page" >faults && test_cmp /dev/null faults
		'
	done

	test_expect_success 'a page that just fits has no fault' '
		{ example 78 && table "abcdef Ta Sy abcd Ta c" "\"a Ta b\" Ta \\& Ta c"; } | bad_page good && test_cmp /dev/null good.faults
	'

	test_expect_success 'a warning of groff would be noticed' '
		echo "\\*[unknown]" | bad_page string && grep -q "by man: .*warning: .*unknown" string.faults &&
		printf "%090d\n" 0 | bad_page word && grep -q "by man: .*break line" word.faults
	'

	test_expect_success 'a line of 81 columns would be noticed, by man and by mandoc' '
		example 81 | bad_page long && grep -q "by man: longer than 80" long.faults && grep -q "by mandoc: longer than 78" long.faults
	'

	test_expect_success 'so would one that fits only the margin of groff 1.22' '
		example 79 | bad_page margin && grep -q "by mandoc: longer than 78" margin.faults
	'

	test_expect_success 'cells that touch would be noticed' '
		table "a Ta abcdefghij Ta c" | bad_page touch && grep -q "by man: line 10: a cell touches" touch.faults &&
		table "abcdefg Ta b Ta c" | bad_page close && test "$(grep -c "line 10: a cell touches" close.faults)" = 2
	'

	test_expect_success 'a cell that jumps a column would be noticed' '
		table "abcdefghij Ta b" | bad_page jump && grep -q "by man: line 10: a cell is not in its column" jump.faults
	'
else
	test_skip 'the pages fit a terminal of 80 columns' 'no man with groff'
fi

# The pages that describe the options of a program.
pages_of() {
	echo "$1.1"
	[ "$1" != ddb-route ] || echo ddb-gateway.7 ddb-import.7 ddb-space.7
}

for main in "$top"/tools/*/main.cpp; do
	tool=$(basename "$(dirname "$main")")
	test_expect_success "$tool has a page with the sections every program has" '
		for section in NAME SYNOPSIS DESCRIPTION OPTIONS "EXIT STATUS" ENVIRONMENT EXAMPLES "SEE ALSO"; do
			grep -qx "[.]Sh $section" "$top/man/$tool.1" || echo "no $section"
		done >missing &&
		test_cmp /dev/null missing
	'

	test_expect_success "$tool: its page has every option that its help has" '
		(cd "$top/man" && mandoc -T ascii $(pages_of "$tool")) | sed "s/.$(printf "\b")//g" >page &&
		"$tool" --help >help &&
		sed -n "/^Subcommands:/,\$s/^  \([a-z][a-z-]*\) .*/\1/p" help >commands &&
		while read -r command; do
			"$tool" "$command" --help
		done <commands >>help &&
		grep -oE -e "--[a-z][a-z-]+" help | sort -u >options &&
		while read -r option; do
			grep -qE -e "$option([^a-z-]|\$)" page || echo "$option"
		done <options >undocumented &&
		while read -r command; do
			grep -qw -e "$command" page || echo "$command"
		done <commands >>undocumented &&
		test_cmp /dev/null undocumented
	'
done

test_expect_success 'pages refer to pages that exist here or are the system'\''s' '
	sed -n "s/^[.]Xr \(ddb[a-z-]*\) \([1-8]\).*/\1.\2/p" "$top"/man/*.[1-8] | sort -u | while read -r page; do
		test -e "$top/man/$page" || echo "$page"
	done >missing &&
	test_cmp /dev/null missing
'

test_expect_success 'a reference to a section finds it on the same page' '
	for page in "$top"/man/*.[1-8]; do
		sed -n "s/ [.,;:]\$//; s/^[.]Sx //p" "$page" | while read -r section; do
			grep -qx "[.]S[hs] $section" "$page" || echo "$page: $section"
		done
	done >missing &&
	test_cmp /dev/null missing
'

test_expect_success 'ddb(7) lists every other page once' '
	ls "$top/man" | grep "^ddb-.*[.][1-8]\$" | sort >pages &&
	sed -n "s/^[.]It Xr \([a-z-]*\) \([1-8]\) .*/\1.\2/p" "$top/man/ddb.7" | sort | test_cmp pages -
'

test_expect_success 'make html renders every page, and the index links to it' '
	make -s -C "$top" BUILD="$trash/build" html &&
	while read -r page; do
		grep -q "</html>" "build/html/$page.html" && grep -qF "href=\"$page.html\"" build/html/index.html || echo "$page"
	done <pages >missing &&
	test_cmp /dev/null missing
'

# broken_links DIR: the links of its HTML files that lead to no file, or to no anchor.
broken_links() {
	(cd "$1" && perl -0777 -ne '
		$anchors{"$ARGV#$1"} = 1 while / id="([^"]*)"/g;
		$links{($1 || $ARGV) . $2} = $ARGV while / href="(?!https:)([^"#]*)([^"]*)"/g;
		END { print "$links{$_}: $_\n" for grep { !$anchors{$_} && !-f } sort keys %links }' -- *.html)
}

test_expect_success 'every link of the HTML works, and a broken one would be noticed' '
	broken_links build/html >broken && test_cmp /dev/null broken &&
	echo "<a href=\"gone.html\"><a href=\"index.html#GONE\"><a href=\"#NAME\">" >build/html/bad.html &&
	test "$(broken_links build/html | wc -l)" = 3
'

# examples MODE: the literal blocks, displays and quotations of all pages, as mdoc or as the text that was meant. Lines with a macro are left out.
examples() {
	perl -lne '
		BEGIN { $mdoc = shift eq "mdoc" }
		my $in_block = /^\.Bd -literal/ .. /^\.Ed/;
		next unless $in_block ? /^[^.]/ : /^\.(Dl|Ql) /;
		unless ($in_block) {
			s/( [.,;:)])+$// if /^\.Ql/;
			s/^\.\w+ //;
			next if /(^| )(Ar|Cm|Fl|Li|Ns|Op|Pa) /;
		}
		if ($mdoc) { print $in_block ? ".Bd -literal\n$_\n.Ed" : ".Dl $_"; next }
		s/^"([^"]*)"$/$1/ unless $in_block;
		my %escapes = ("&" => "", e => "\\", "-" => "-", "(dq" => "\x22", "(aq" => "\x27");
		s/\\(\(..|.)/$escapes{$1} \/\/ $&/ge;
		print' "$1" "$top"/man/*.[1-8]
}

# Other tests run examples from the source of a page. mdoc moves lone punctuation, and drops quotation marks and unknown escapes.
test_expect_success 'every example is rendered as it is written' '
	examples text >written && examples mdoc | manual_render >rendered && test "$(wc -l <written)" -gt 300 &&
	for file in written rendered; do awk "NF { \$1 = \$1; print }" $file >$file.words; done && diff written.words rendered.words
'

test_done
