#!/bin/sh
# make deb: what the packages hold, and that the units' command lines serve and say so, without systemd and its sandbox.
test_seconds=900
test_ci_only=yes
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

command -v dh >/dev/null || test_skip_all 'no debhelper'

root=$trash/root

# unit NAME PATH: its command line with the options of /etc/ddb, as instance 1 (%i), below $root.
unit() {
	file=$root/lib/systemd/system/$2
	command=$(sed -n 's/^ExecStart=//p' "$file" | sed "s|%i|1|; s|%S|$root/var/lib|; s|^/usr|$root/usr|")
	(
		set -a
		for options in $(sed -n 's/^EnvironmentFile=-\{0,1\}//p' "$file" | sed 's/%i/1/'); do
			# shellcheck disable=SC1090
			[ ! -e "$root$options" ] || . "$root$options"
		done
		NOTIFY_SOCKET=$trash/notify-$1
		eval "exec $command" >"$1.log" 2>&1
	) &
	echo $! >"$1.pid"
}
# What a service tells its manager.
listen() {
	perl -MIO::Socket::UNIX -e '$| = 1; my $in = IO::Socket::UNIX->new(Type => SOCK_DGRAM, Local => $ARGV[0]) or die; print "$_\n" while defined $in->recv($_, 99)' \
		"$trash/notify-$1" >"$1.told" &
	echo $! >"$1-listener.pid" && test_within 10 test -S "$trash/notify-$1"
}

test_expect_success 'packages are built, and hold programs, pages and units' '
	DPKG_DEB_COMPRESSOR_TYPE=none make -s -C "$top" -o all BUILD="$trash/build" deb >deb.log 2>&1 || { tail deb.log; return 1; }
	for package in build/*.deb; do dpkg-deb -x "$package" root || return; done && ls build/*.deb | wc -l | grep -x 2 &&
	root/usr/bin/ddb-node --version && test -e root/usr/share/man/man7/ddb.7.gz && test -e root/usr/share/bash-completion/completions/ddb-route &&
	test -s root/usr/lib/libddb-sqlite.so && grep -x prefix=/usr root/usr/lib/pkgconfig/ddb-sqlite.pc
'

test_expect_success 'an upgrade neither stops nor restarts a service' '
	dpkg-deb --control build/ddb-server_*.deb control && test -s control/postinst && ! grep deb-systemd-invoke control/*inst
'

test_expect_success 'systemd knows all that the units say' '
	mkdir root/bin && cp /bin/sh root/bin && if command -v systemd-analyze >/dev/null; then
		systemd-analyze --root="$root" verify ddb-oracle@1.service ddb-node@1.service ddb-route@1.service ddb-auto.service ddb-backup.service ddb-console.service ddb.target 2>said
		cat said && ! grep -i "unknown\|ignoring\|not executable" said
	fi &&
	for unit in root/lib/systemd/system/ddb-*.service; do
		sed "/^\[Service\]/q" "$unit" | grep -x StartLimitIntervalSec=0 && grep -x Restart=on-failure "$unit" && grep "^ExecReload=.*kill -HUP" "$unit" || return
	done
'

test_expect_success 'servers have a directory for sockets, which outlives each of them' '
	for unit in root/lib/systemd/system/ddb-*@.service; do
		grep -x RuntimeDirectory=ddb "$unit" && grep -x RuntimeDirectoryPreserve=yes "$unit" || return
	done
'

test_expect_success 'no service opens the directory of the data to all users' '
	grep -lx StateDirectory=ddb root/lib/systemd/system/ddb-*.service >with-state && test -s with-state &&
	xargs grep -lx StateDirectoryMode=0750 <with-state >closed && test_cmp with-state closed
'

test_expect_success 'an oracle, a node and a gateway of these units serve, and say so' '
	base=$(cluster_free_base) && printf "DDB_ORACLE=127.0.0.1:%s\n" $((base + 1)) >root/etc/ddb/client &&
	echo "OPTIONS=\"--listen 127.0.0.1:$((base + 1)) --replicas 1\"" >root/etc/ddb/oracle && echo "OPTIONS=\"--listen 127.0.0.1:$((base + 21))\"" >root/etc/ddb/node-1 &&
	echo "OPTIONS=\"--listen 127.0.0.1:$((base + 41))\"" >root/etc/ddb/route &&
	mkdir -p root/var/lib/ddb && for one in oracle node route; do
		listen $one && unit $one "ddb-$one@.service" && test_within 30 grep -q READY=1 $one.told || { cat $one.log; return 1; }
	done
'

test_expect_success 'programs find the cluster by ~/.ddbrc, and the environment comes first' '
	{ echo "# mine"; echo "export DDB_ORACLE='\''127.0.0.1:$((base + 1))'\''"; } >.ddbrc &&
	test_within 30 env HOME="$trash" root/usr/bin/ddb-route -c "CREATE TABLE IF NOT EXISTS t (a)" &&
	test_expect_code 69 env HOME="$trash" DDB_ORACLE=127.0.0.1:1 root/usr/bin/ddb-route --timeout 1s -c "SELECT 1"
'

test_expect_success 'a stop is told, and leaves the data' '
	for one in route node oracle; do
		kill "$(cat $one.pid)" && test_within 30 test_gone "$(cat $one.pid)" && grep STOPPING=1 $one.told || return
	done; test -e root/var/lib/ddb/node-1
'

test_done
