# The README and ddb-tutorial(7) as tests. After tap.sh and cluster.sh.
# shellcheck shell=sh

# readme_holds DIR: the session in DIR/README.md.
readme_holds() {
	sed -n '/^```console$/,/^```$/p' "$1/README.md" | grep -v '^```' >session
	session_holds "$1" 5
}

# readme_links_hold DIR: each link of DIR/README.md leads to a file.
readme_links_hold() {
	grep -o '[]]([^)]*' "$1/README.md" | cut -c 3- >links && test -s links && (cd "$1" && xargs ls) <links >/dev/null
}

# tutorial_holds DIR FOLDER: the sessions in DIR/FOLDER/ddb-tutorial.7. It reads the source, because a bare system has no mandoc.
# A block that needs psql, sqlite3, curl or jq is left out where that is missing.
tutorial_holds() {
	absent=none
	for client in psql sqlite3 curl jq; do command -v "$client" >/dev/null || absent="$absent|$client"; done
	awk -v absent="[$|] ($absent) " '
		/^[.]Ed$/ { if (on && block !~ absent) printf "%s", block; on = 0 }
		on { block = block $0 "\n" }
		/^[.]Bd -literal/ { on = 1; block = "" }' "$1/$2/ddb-tutorial.7" | sed 's/\\e/\\/g' >session
	session_holds "$1" 30
}

# session_holds DIR COUNT: runs each line after `$ ` of the file "session" in one shell, in DIR, and compares what it prints. There must be
# more than COUNT. A backslash at the end of a line continues the command. The test's directory stands for /tmp.
session_holds() {
	sed "s|/tmp/|$trash/|g" session >expected
	awk -v quote="'" '
		/^\$ / {
			shown = $0
			while (shown ~ /\\$/ && (getline line) > 0) shown = shown "\n" line
			command = substr(shown, 3)
			gsub(quote, quote "\\" quote quote, shown)
			print "status=$?; printf \"%s\\n\" " quote shown quote "; (exit $status)"  # for a command that asks for $?
			print command
		}' expected >tutorial
	test "$(grep -c '^\$ ' expected)" -gt "$2" || return
	(cd "$1" && no_proxy=127.0.0.1 DDB_BASEPORT=$(cluster_free_base) /bin/sh "$trash/tutorial") >actual 2>&1
	test_cmp expected actual
}
