#!/bin/sh
# The packages under a real systemd: an upgrade from an earlier release, a reboot, and ddb-setup. The root has what they depend on.
#
#   DDB_TEST_ROOT=/a/debootstrap/root DDB_TEST_PACKAGES=$PWD/build DDB_TEST_OLD_PACKAGES=/that/release/build prove t/9063-systemd.t
test_seconds=900
. t/lib/machines.sh

[ -d "${DDB_TEST_ROOT-}" ] && [ -d "${DDB_TEST_PACKAGES-}" ] && [ -d "${DDB_TEST_OLD_PACKAGES-}" ] ||
	test_skip_all 'set DDB_TEST_ROOT, DDB_TEST_PACKAGES and DDB_TEST_OLD_PACKAGES'
all='10.0.0.1 10.0.0.2 10.0.0.3'
manual_blocks ddb-deploy.7 'BY HAND'

# install_packages HOST DIR
install_packages() {
	scp "$2"/*.deb "$1:" && ssh "$1" sh -e <part-1 && ssh "$1" 'rm ./*.deb'
}
node_process() {
	ssh "$1" systemctl show --property=MainPID ddb-node@1
}
is_well() {
	test_within 90 ssh "$1" 'sleep 1; ddb-status check --gateways 3 --disk 100'
}

test_set_up 'the earlier release, set up by hand' '
	machines boot 1 2 3 && for host in $all; do install_packages $host "$DDB_TEST_OLD_PACKAGES" || return; done && . ./part-2 &&
	for host in $all; do ssh $host sh -e <part-3 || return; done && is_well 10.0.0.1 && ssh 10.0.0.1 "ddb-route -c \"CREATE TABLE t (a); INSERT INTO t VALUES (0)\""
'

test_expect_success 'the new packages restart nothing; the command of the page does' '
	restart=$(grep "^[.]Dl .*systemctl" "$top/man/ddb-upgrade.7" | manual_render) && for host in $all; do
		node_process $host >before && install_packages $host "$DDB_TEST_PACKAGES" && node_process $host | cmp before - &&
		test_within 60 ssh $host "address=$host && $restart" && ! node_process $host | cmp before - && is_well $host && ssh $host "ddb-route -c \"INSERT INTO t VALUES (1)\"" || return
	done && test_within 60 ssh 10.0.0.1 ddb-oracle upgrade
'

test_expect_success 'all machines shut down, and come back' '
	for host in $all; do ssh $host systemctl reboot; test_within 120 test_gone "$(cat $host/parent)" || return; done && machines kill 1 2 3 && machines boot 1 2 3 &&
	is_well 10.0.0.2 && test "$(ssh 10.0.0.2 "ddb-route --no-header -c \"SELECT count(*) FROM t\"")" = 4
'

test_expect_success 'ddb-setup uses the programs and units of the packages, and a purge removes what it has written' '
	machines kill 1 2 3 && rm -r $all && machines boot 1 2 3 && for host in $all; do install_packages $host "$DDB_TEST_PACKAGES" || return; done &&
	ssh 10.0.0.1 ddb-setup new $all && for host in $all; do scp 10.0.0.1/root/cluster/$host.bundle $host: && ssh $host sh $host.bundle || return; done &&
	is_well 10.0.0.3 && ssh 10.0.0.3 "test ! -e /opt/ddb -a ! -e /etc/systemd/system/ddb.target && dpkg --purge ddb-server" &&
	ssh 10.0.0.3 "find /etc /var/lib/ddb/ -mindepth 1 -path \"*ddb*\"" >left && printf "%s\n" /etc/ddb /etc/ddb/client | test_cmp - left
'

test_done
