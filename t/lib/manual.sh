# The examples of the manual, as its readers see them. Source it after tap.sh.
#
#   manual_render                 a filter: lines of mdoc, rendered without indentation or wrapping
#   manual_blocks PAGE HEADING    writes the literal blocks from that heading on into part-1, part-2 and so on
# shellcheck shell=sh

manual_render() {
	{ printf '.Dd January 1, 2000\n.Dt X 1\n.Os\n.Sh X\n' && sed 's/^\([.]Bd -literal\).*/\1/'; } | mandoc -T utf8 -O width=1000,indent=1 |
		sed "s/.$(printf '\b')//g; 1,3d; \$d; s/^ //"
}

manual_blocks() {
	sed -n "/^[.]S[hs] $2\$/,\$p" "$top/man/$1" | sed -n '/^[.]Bd/,/^[.]Ed/p' | sed '/^[.]Bd/a NEXT BLOCK' | manual_render |
		awk '$0 == "NEXT BLOCK" { ++n; next } NF { print >("part-" n) }'
}
