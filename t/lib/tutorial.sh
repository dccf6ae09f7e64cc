# The README's tutorial as a test. After tap.sh and cluster.sh.
# shellcheck shell=sh

# tutorial_holds DIR: runs each line after `$ ` of DIR/README.md in one shell, in DIR, and compares what it prints. Only the directories
# are others. A block that needs psql, sqlite3, curl or jq is left out where that is missing.
tutorial_holds() {
	absent=none
	for client in psql sqlite3 curl jq; do command -v "$client" >/dev/null || absent="$absent|$client"; done
	awk -v absent="[$|] ($absent) " '
		/^```$/ { if (on && block !~ absent) printf "%s", block; on = 0 }
		on { block = block $0 "\n" }
		/^```console$/ { on = 1; block = "" }' "$1/README.md" | sed "s|/tmp/shop|$trash/shop|g; s|/tmp/notes|$trash/notes|g" >expected
	awk -v quote="'" '
		/^\$ / {
			command = substr($0, 3)
			shown = $0
			gsub(quote, quote "\\" quote quote, shown)
			print "status=$?; printf \"%s\\n\" " quote shown quote "; (exit $status)"  # for a command that asks for $?
			print command
		}' expected >tutorial
	test "$(grep -c '^\$ ' expected)" -gt 30 || return
	(cd "$1" && no_proxy=127.0.0.1 DDB_BASEPORT=$(cluster_free_base) /bin/sh "$trash/tutorial") >actual 2>&1
	test_cmp expected actual
}
