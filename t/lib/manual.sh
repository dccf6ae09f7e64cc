# The examples of the manual, as its readers see them. Source it after tap.sh.
#
#   manual_render                 a filter: lines of mdoc, rendered without indentation or wrapping
#   manual_blocks PAGE HEADING    writes the literal blocks from that heading on into part-1, part-2 and so on
#   manual_faults FILE            prints what is wrong with a page at 80 columns, by man and by mandoc: warnings, long lines, misplaced cells
# shellcheck shell=sh

manual_render() {
	{ printf '.Dd January 1, 2000\n.Dt X 1\n.Os\n.Sh X\n' && sed 's/^\([.]Bd -literal\).*/\1/'; } | mandoc -T utf8 -O width=1000,indent=1 |
		sed "s/.$(printf '\b')//g; 1,3d; \$d; s/^ //"
}

manual_blocks() {
	sed -n "/^[.]S[hs] $2\$/,\$p" "$top/man/$1" | sed -n '/^[.]Bd/,/^[.]Ed/p' | sed '/^[.]Bd/a NEXT BLOCK' | manual_render |
		awk '$0 == "NEXT BLOCK" { ++n; next } NF { print >("part-" n) }'
}

# manual_show man|mandoc: a filter from a page to plain text, as in a terminal of 80 columns.
manual_show() {
	case $1 in
	man) env -u MANOPT -u MANROFFOPT -u MAN_KEEP_FORMATTING LC_ALL=C.UTF-8 MANWIDTH=80 man --warnings -l - ;;
	mandoc) mandoc -T utf8 -K utf-8 ;;
	esac | perl -CS -pe 's/.\x08//g; END { print STDERR "no output\n" unless $. }'
}

# manual_probes FILE: a page that shows where the cells of its tables begin. Each row is repeated for every cell but the first, with @LINE in place of
# that cell and the following ones. Before it, an empty row with @0 shows where the column begins.
manual_probes() {
	perl -lne '
		BEGIN { print ".Dd January 1, 2000\n.Dt X 1\n.Os\n.Sh NAME\n.Nm x\n.Nd x\n.Sh X\nx" }
		if (/^\.Bl /) { push @lists, $_; print }
		if (/^\.El\b/) { pop @lists; print }
		next unless /^\.It\b/;
		print(/^\.It ./ ? ".It x\nx" : ".It\nx"), next unless $lists[-1] =~ / -column\b/;
		my $cells = 0;
		while (/"[^"]*"|( Ta\b|\t)/g) {
			print ".It", " \\& Ta" x ++$cells, " \@0\n", substr($_, 0, $-[0]), " Ta \@$." if $1;
		}' "$1"
}

manual_faults() {
	for manual_by in man mandoc; do
		# groff 1.23 indents by two more columns than 1.22 and mandoc. With this limit, a page that passes with one groff fits with the other.
		[ $manual_by = man ] && manual_columns=80 || manual_columns=78
		{
			manual_show $manual_by <"$1" | perl -CS -slne 'print "longer than $most columns: $_" if length > $most' -- -most=$manual_columns
			# The page itself has given the warnings of its tables.
			! grep -q '^[.]Bl .*-column' "$1" || manual_probes "$1" | manual_show $manual_by 2>/dev/null | perl -CS -lne '
				my ($before, $line) = /^(.*)@(\d+)$/ or next;
				$column = length $before, next unless $line;
				my $fault = $before !~ /  $/ ? "touches the one before it" : length $before != $column ? "is not in its column" : next;
				print "line $line: a cell $fault" unless $reported{$line}++'
		} 2>&1 | sed "s|^|${1##*/}, by $manual_by: |"
	done
}
