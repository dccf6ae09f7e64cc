# A desk at 10.0.0.254, from which ssh and scp reach the machines of t/lib/machine. The network exists only for this test.
# Source it instead of tap.sh.
# shellcheck shell=sh

if [ -z "${DDB_TEST_APART-}" ] && unshare --mount --net --pid --cgroup --fork true 2>/dev/null; then
	DDB_TEST_APART=1 exec unshare --mount --net --pid --kill-child --mount-proc /bin/sh -c '/bin/sh "$0"; exit' "$0"
fi
. t/lib/tap.sh
. "$top/t/lib/manual.sh"
[ -n "${DDB_TEST_APART-}" ] || test_skip_all 'making namespaces takes root'
command -v psql >/dev/null || test_skip_all 'psql is missing'

export MACHINES="$trash" PATH="$top/t/lib/desk:$PATH"
mount -t tmpfs run /run && ip -batch - <<END || exit
link set lo up
link add hub type bridge
link set hub address 02:00:00:00:00:01 up
addr add 10.0.0.254/24 dev hub
END

# machines boot|kill NUMBER...
machines() {
	machines_command=$1
	shift
	for machines_number; do "$top/t/lib/machine" "$machines_command" "10.0.0.$machines_number" || return; done
}
trap 'machines_status=$?; machines kill $(ip netns list | sed "s/ .*//; s/.*[.]//"); (exit $machines_status); test_cleanup' EXIT
