#!/bin/sh
# Data, backups and logs are private, unless their directory was opened to a group. Programs warn of one that is open to all.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

umask 022
chmod 755 .

# none FIND-ARGUMENTS...: no file or directory matches.
none() {
	find "$@" ! -type l ! -type s >found && test_cmp /dev/null found
}
# The warnings need that all users can reach this directory.
is_reachable() {
	(cd -P . && until [ "$PWD" = / ]; do [ -n "$(find . -prune -perm -o+x)" ] && cd .. || exit; done)
}

test_set_up 'a cluster' 'cluster_up -n 1 -m 1 2>said && ddb-route -c "CREATE TABLE card (no TEXT); INSERT INTO card VALUES (4242)"'

test_expect_success 'what ddb-up, a backup and a restore create is private, and causes no warning' '
	ddb-backup full saved >out && ddb-backup restore saved --data restored >out 2>>said &&
	none "$cluster" saved restored -perm /077 && ! grep "open to all" said "$cluster"/*/log
'

test_expect_success 'so are the files of servers that are started by hand, also in a directory that is open to all' '
	mkdir open && test_start oracle ddb-oracle serve --data open --listen "unix:$trash/oracle" --log oracle.log &&
	test_start node ddb-node serve --data new --listen "unix:$trash/node" -o "unix:$trash/oracle" --log node.log &&
	test_within 30 grep -q event=started node.log && test_within 30 test -s new/events && test_stop node && test_stop oracle &&
	none open/* new oracle.log node.log -perm /077 && test "$(stat -c %a open)" = 755 && ! grep "open to all" node.log
'

test_expect_success 'so is a database in one directory, but not the parents that it needs' '
	ddb-route --data deep/in/db/ -c "CREATE TABLE t (a)" && none deep/in/db -perm /077 && test "$(stat -c %a deep/in)" = 755 &&
	sqlite3 app.db "CREATE TABLE t (a)" && ddb-sqlite adopt --data adopted app.db && none adopted -perm /077
'

test_expect_success 'a group to which a directory was opened can read all that is new in it' '
	mkdir -m 750 shared shared-backups shared-cluster && ddb-route --data shared -c "CREATE TABLE t (a)" &&
	ddb-backup full shared-backups >out && cluster_down && cluster=$trash/shared-cluster && cluster_up -n 1 -m 1 && cluster_down &&
	none shared shared-backups shared-cluster -perm /007 && none shared shared-backups/* shared-cluster ! -perm -g+r
'

test_expect_success 'a dump does not open the private file that it replaces' '
	sqlite3 copy.db "CREATE TABLE t (a)" && chmod 600 copy.db && ddb-dump --data shared --sqlite copy.db && none copy.db -perm /077
'

if is_reachable; then
	test_expect_success 'programs warn of a directory that is open to all, until it or a parent is closed' '
		grep "open is open to all users of this machine: run chmod o= open" oracle.log &&
		chmod 755 deep/in/db "$cluster" "$cluster/node-1/data" "$cluster/node-1" &&
		ddb-route --data deep/in/db -c "SELECT 1" 2>said && test "$(grep -c "open to all" said)" = 1 &&
		cluster_up 2>said && grep "chmod o= $cluster" said && grep "open to all" "$cluster/node-1/log" &&
		chmod o= deep && ddb-route --data deep/in/db -c "SELECT 1" 2>said && test_cmp /dev/null said
	'
else
	test_skip 'warnings' 'the directory of the test is not open to all users'
fi

test_done
