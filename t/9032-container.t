#!/bin/sh
# ddb-container(7): the image is built, and runs alone and with the command lines of both manifests. Each container is process 1 of its own
# namespaces, on a network that exists only in this test.
#
#   DDB_TEST_ARCHIVE=$PWD/build/ddb-...tar.gz DDB_TEST_ROOT=/a/debootstrap/root prove t/9032-container.t
test_seconds=900
if [ -z "${DDB_TEST_APART-}" ] && unshare --mount --net true 2>/dev/null; then
	# A container that has changed its user outlives its parent, but not this namespace of processes.
	DDB_TEST_APART=1 exec unshare --mount --net --pid --kill-child --mount-proc /bin/sh "$0" "$@"
fi
. t/lib/tap.sh
. "$top/t/lib/pg.sh"

[ -f "${DDB_TEST_ARCHIVE-}" ] && [ -d "${DDB_TEST_ROOT-}" ] || test_skip_all 'set DDB_TEST_ARCHIVE and DDB_TEST_ROOT'
[ -n "${DDB_TEST_APART-}" ] || test_skip_all 'making namespaces takes root'
command -v buildah >/dev/null && /usr/bin/python3 -c 'import yaml' || test_skip_all 'install buildah and python3-yaml'

export PGUSER=ddb PGPASSWORD="it's secret" PGSSLMODE=require
addresses=1

images() {
	buildah --root "$trash/storage" --runroot "$trash/run" --storage-driver vfs "$@"
}
commands() {
	/usr/bin/python3 "$top/t/container/commands.py" image.json ${1:+"$top/scripts/container/$1"}
}
# plug HOST: a network namespace, with an address that the host has not had before.
plug() {
	addresses=$((addresses + 1))
	[ ! -e "/run/netns/$1" ] || ip netns del "$1"
	ip netns add "$1" && ip link add "to$addresses" type veth peer name eth0 netns "$1" && ip link set "to$addresses" master hub up &&
		ip -n "$1" addr add "198.18.0.$addresses/24" dev eth0 && ip -n "$1" link set eth0 up && ip -n "$1" link set lo up &&
		{ grep -v " $1\$" etc/hosts; echo "198.18.0.$addresses $1"; } >hosts && cat hosts >etc/hosts
}
# run HOST/CONTAINER [COMMAND...]
run() {
	run_script=$1.sh
	shift
	nsenter --net="/run/netns/${run_script%/*}" unshare --mount --pid --kill-child sh "$run_script" "$@"
}
start() {
	for host; do
		plug "$host" || return
		for script in "$host"/*.sh; do
			test_start "${script%.sh}" nsenter --net="/run/netns/$host" unshare --mount --pid --kill-child sh "$script"
		done
	done
}
# stop HOST...: SIGTERM to each process 1, which must exit with 0.
stop() {
	for host; do
		for file in "$host"/*.pid; do
			pid=$(cat "$file") && kill "$(pgrep -P "$pid")" && wait "$pid" && rm "$file" && continue
			tail -v "${file%.pid}.err"
			return 1
		done
	done
}
ready() {
	for host; do
		curl --silent --insecure --fail --noproxy '*' --max-time 2 "$(cat "$host/probe")" || return
	done
}
has_rows() {
	test "$(answer "SELECT count(*) FROM t")" = "$1"
}
# first_use HOST/CONTAINER: of a gateway.
first_use() {
	PGHOST=${1%/*}
	test_within 60 grep -q event=started "$1.err" && run "$1" ddb-route -c "CREATE ROLE ddb SUPERUSER LOGIN PASSWORD 'it''s secret'" &&
		test_within 30 answer "CREATE TABLE t (id int PRIMARY KEY)" && answer "INSERT INTO t SELECT generate_series(1, 100)"
}

test_expect_success 'the image is built on a bare root' '
	base=$(images from scratch) && images add -q "$base" "$DDB_TEST_ROOT" / && images commit -q --rm "$base" base &&
	mkdir -p source/build source/scripts && cp "$DDB_TEST_ARCHIVE" source/build && cp -r "$top/scripts/container" source/scripts &&
	(cd source && images build --isolation chroot --pull-never --build-arg BASE=localhost/base -t ddb -f scripts/container/Containerfile .) &&
	images inspect --type image ddb >image.json && image_root=$(images mount "$(images from --pull-never localhost/ddb)") && export image_root
'
[ -n "${image_root-}" ] || test_done

test_expect_success 'a network, with names in /etc/hosts' '
	mkdir volumes && cp -a "$image_root/etc" etc && echo "127.0.0.1 localhost" >etc/hosts && echo "hosts: files" >etc/nsswitch.conf &&
	mount --bind etc/hosts /etc/hosts && mount -t tmpfs run /run &&
	ip link add hub type bridge && ip link set hub address 02:00:00:00:00:01 up && ip addr add 198.18.0.1/24 dev hub
'

test_expect_success 'alone, it asks for a password, serves with TLS, and keeps its rows' '
	commands && plug single && test "$(run single/main id -un)" = ddb &&
	test_expect_code 64 run single/main 2>err && grep "set DDB_PASSWORD" err &&
	export DDB_PASSWORD="$PGPASSWORD" PGHOST=single && start single && unset DDB_PASSWORD &&
	test_within 30 answer "CREATE TABLE t AS SELECT 1 AS id" && (PGPASSWORD=wrong && ! has_rows 1) &&
	stop single && start single && test_within 30 has_rows 1 && stop single
'

test_expect_success 'compose: the cluster serves, also after all have got new addresses' '
	services="gateway upkeep node-1 node-2 node-3 oracle-1 oracle-2 oracle-3" &&
	commands compose.yaml && plug keys && run keys/main && start $services && first_use gateway/main && stop $services &&
	run keys/main && start $services && test_within 60 has_rows 100 &&
	test_expect_code 69 run oracle-1/main env -u DDB_CERTS ddb-oracle time -o 127.0.0.1:7101 --timeout 1s &&
	(export PGSSLMODE=verify-full PGSSLROOTCERT=volumes/certs/ca.crt && has_rows 100) && stop $services
'

test_expect_success 'kubernetes: all pods become ready, with keys as a Secret has them' '
	run keys/main ddb-keys member server ddb && mkdir -p volumes/ddb-certs/..data &&
	: >volumes/authority/required && for file in ca.crt server.crt server.key required; do
		install -m 440 -g 7100 volumes/authority/$file volumes/ddb-certs/..data && ln -s ..data/$file volumes/ddb-certs || return
	done &&
	commands kubernetes.yaml && start ddb-* && test_within 60 ready ddb-* && first_use ddb-gateway-0/gateway &&
	run ddb-gateway-0/gateway ddb-status >out && cat out && ! grep -F 0.0.0.0 out
'

test_expect_success 'kubernetes: every volume is lost, each when the pod before is ready, and no row is' '
	for i in 0 1 2; do
		set -- ddb-node-$i.ddb-node ddb-oracle-$i.ddb-oracle &&
		stop "$@" && rm -r "volumes/$1" "volumes/$2" && start "$@" && test_within 90 ready "$@" &&
		test_within 30 answer "INSERT INTO t VALUES (200 + $i) ON CONFLICT DO NOTHING" || return
	done &&
	PGHOST=ddb-gateway-1 && has_rows 103 && stop ddb-*
'

test_done
