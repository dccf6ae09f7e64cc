#!/bin/sh
# The manual steps of ddb-deploy(7), on fresh Debian machines: each has a network namespace and a file system of its own. What they lack is systemd as
# their first process, so units are started by their own command lines.
test_seconds=1500
# Whatever is mounted goes with the last process.
if [ -z "${DDB_TEST_APART-}" ] && unshare --mount true 2>/dev/null; then
	DDB_TEST_APART=1 exec unshare --mount --propagation private /bin/sh "$0" "$@"
fi
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

[ -n "${DDB_TEST_LONG-}" ] || test_skip_all 'it installs Debian: run scripts/check --long large'
command -v dh >/dev/null || test_skip_all 'no debhelper'
command -v debootstrap >/dev/null || test_skip_all 'no debootstrap'
net=ddbd$$
if ! ip netns add "$net-a" 2>/dev/null; then
	test_skip_all 'making network namespaces takes root'
fi
ip netns del "$net-a"
# The release that this machine has, for the programs are linked with its libraries, from where it has its own packages.
codename=$(. /etc/os-release && echo "${VERSION_CODENAME-}")
# shellcheck disable=SC2016  # apt's words
mirror=$(apt-get indextargets --format '$(ORIGIN) $(COMPONENT) $(CODENAME) $(REPO_URI)' 'Created-By: Packages' 2>/dev/null |
	awk -v wanted="Debian main $codename" '$1 " " $2 " " $3 == wanted { print $4; exit }')
[ -n "$mirror" ] || test_skip_all 'apt has no packages of a Debian release'
eval "$(apt-config shell http_proxy Acquire::http::Proxy)"
export http_proxy="${http_proxy-}"

# part FILE DIR [COMMAND...]: runs a part of the page as root of the machine in DIR.
part() {
	part_file=$1 part_root=$2
	shift 2
	cp "$part_file" "$part_root/root/part" && "$@" chroot "$part_root" /usr/bin/env -i HOME=/root PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin \
		DEBIAN_FRONTEND=noninteractive http_proxy="$http_proxy" sh -euc 'cd /root && . ./part'
}
on() {
	part "$2" "$1" nsenter --net="/run/netns/$net-$1"
}
# machine NAME ADDRESS: a copy of the one that has the packages.
machine() {
	mkdir -p "$1" "$1.disk" "fresh/$1/upper" "fresh/$1/work" && mount -t overlay -o "lowerdir=fresh/root,upperdir=fresh/$1/upper,workdir=fresh/$1/work" overlay "$1" &&
		mount -t proc proc "$1/proc" && mkdir -p "$1/var/lib/ddb" && chown --reference="$1/etc/ddb/certs" "$1.disk" && mount --bind "$1.disk" "$1/var/lib/ddb" &&
		ip netns add "$net-$1" && ip link add "$net$1" type veth peer name eth0 netns "$net-$1" && ip link set "$net$1" master "$net" up &&
		ip -n "$net-$1" addr add "$2/24" dev eth0 && ip -n "$net-$1" link set eth0 up && ip -n "$net-$1" link set lo up && echo "$2" >"$1.address"
}
cleanup() {
	test_end_processes
	for one in a b c d; do ip netns pids "$net-$one" | xargs --no-run-if-empty kill -KILL; done 2>/dev/null
	for one in a b c d; do ip netns del "$net-$one" && ip link del "$net$one"; done 2>/dev/null
	ip link del "$net" 2>/dev/null
	cd "$top" || exit 1
	for one in a b c d fresh; do
		mountpoint -q "$trash/$one" || continue
		umount --lazy --recursive "$trash/$one"
	done
}
trap 'test_status=$?; cleanup; (exit $test_status); test_cleanup' EXIT

. "$top/t/lib/manual.sh"
manual_blocks ddb-deploy.7 'BY HAND'

mkdir shims
# scp FILE... root@ADDRESS:DIR
cat >shims/scp <<'END'
#!/bin/sh
for last; do :; done
address=${last#root@} directory=${address#*:}
machine=$(basename "$(grep -lx "${address%%:*}" "$HERE"/?.address)" .address)
while [ $# -gt 1 ]; do
	cp -p "$1" "$HERE/$machine$directory" || exit
	shift
done
END
# systemctl enable --now [--no-block] UNIT...
cat >shims/systemctl <<'END'
#!/bin/sh
for unit; do
	case $unit in enable | -*) continue ;; esac
	instance=${unit#*@} file=/lib/systemd/system/$(echo "$unit" | sed 's/@.*/@/').service
	user=$(sed -n 's/^User=//p' "$file")
	command=$(sed -n 's/^ExecStart=//p' "$file" | sed "s|%i|$instance|; s|%S|/var/lib|")
	(
		set -a
		for options in $(sed -n 's/^EnvironmentFile=-\{0,1\}//p' "$file" | sed "s/%i/$instance/"); do [ ! -e "$options" ] || . "$options"; done
		eval "exec setsid setpriv --reuid $user --regid $user --init-groups $command" >>"/var/log/$unit.log" 2>&1 </dev/null
	) &
	echo $! >"/run/$unit.pid"
done
END
chmod +x shims/*
HERE=$PWD
PATH=$PWD/shims:$PATH
export HERE PATH

# desk FILE: this machine, which reaches the others, and keeps what was exported.
desk() {
	# shellcheck disable=SC1090
	. "./$1"
}
# A machine may answer SQL before the others have heard of its node.
stores_are() {
	test "$(ddb-oracle stores --no-header | wc -l)" = "$1"
}
answers() {
	psql -X -q -t -A -h "$1" -U ada ddb -c "SELECT count(*) FROM t"
}

test_expect_success 'the packages are installed in a fresh Debian, and it has all that the page goes on with' '
	mkdir fresh && mount -t tmpfs -o size=2g tmpfs fresh && debootstrap --variant=minbase --include=systemd "$codename" fresh/root "$mirror" &&
	DPKG_DEB_COMPRESSOR_TYPE=none make -s -C "$top" -o all BUILD="$trash/build" deb >deb.log 2>&1 || { tail deb.log; return 1; }
	cp build/*.deb fresh/root/root && echo "APT::Get::Assume-Yes yes;" >fresh/root/etc/apt/apt.conf.d/test && part part-1 fresh/root env &&
	test "$(chroot fresh/root stat -c "%U %a" /etc/ddb/certs)" = "ddb 750" && rm fresh/root/root/*.deb || return
	chroot fresh/root systemd-analyze --man=no verify ddb-oracle@1.service ddb-node@1.service ddb-route@1.service ddb-auto.service 2>said; cat said && ! grep ddb- said &&
	cp shims/systemctl fresh/root/usr/local/sbin
'

test_expect_success 'three machines: keys, services, users' '
	ip link add "$net" type bridge && ip addr add 10.0.0.254/24 dev "$net" && ip link set "$net" up && machine a 10.0.0.1 && machine b 10.0.0.2 && machine c 10.0.0.3 &&
	desk part-2 && for one in a b c; do on $one part-3 || return; done && export DDB_CERTS=keys/admin DDB_ORACLE=10.0.0.1:7101 && test_within 20 ddb-route --timeout 5s -c "CREATE TABLE t (a)" &&
	desk part-4 && export PGPASSWORD="change me" && ddb-route -c "GRANT ALL ON t TO ada" && for one in 10.0.0.1 10.0.0.2 10.0.0.3; do test_within 30 answers $one || return; done &&
	test "$(ddb-route -r 10.0.0.2:7141 -U ada --no-header -c "SELECT 1")" = 1 && test "$(PGSSLROOTCERT=keys/ca.crt PGSSLMODE=verify-full answers 10.0.0.3)" = 0 &&
	test_expect_code 69 env -u DDB_CERTS ddb-oracle time --timeout 2s && ! grep -r insecure a/etc/ddb &&
	echo "ddb-status check --gateways 3 --disk 100" >check && test_within 60 on a check
'

test_expect_success 'one more' '
	machine d 10.0.0.4 && desk part-5 && on d part-6 && test_within 60 answers 10.0.0.4 && test_within 60 stores_are 4
'

test_expect_success 'one less, and back' '
	desk part-7 && ddb-split list && answers 10.0.0.3 && ddb-split undrain "$node"
'

test_expect_success 'one that burnt' '
	for pid in b/run/*.pid; do kill -KILL "$(cat "$pid")"; done && ip -n "$net-b" link set eth0 down && test_within 30 answers 10.0.0.1 && desk part-8 && on d part-9 && test_within 30 grep -i "joining\|waits" d/var/log/ddb-oracle@1.log &&
	desk part-10 && test_within 30 sh -c "ddb-oracle members --no-header | grep \"10.0.0.4:7101.*voter\\|10.0.0.4:7101.*leader\"" && answers 10.0.0.4 && ddb-oracle members && ddb-oracle stores && stores_are 3
'

test_expect_success 'purged, the packages take their data along, but for those that a program works with' '
	echo "apt purge ddb-server" >purge && kill "$(cat a/run/ddb-oracle@1.pid)" && test_within 30 test_gone "$(cat a/run/ddb-oracle@1.pid)" && on a purge >said 2>&1 && cat said &&
	grep "leaves /var/lib/ddb/node-1" said && test "$(ls a.disk)" = node-1 && test_within 30 answers 10.0.0.3 && test -e a.disk/node-1/state/data.mdb && test -e a/etc/ddb/certs/a.key &&
	on b purge && test -z "$(ls b.disk)" && test ! -e b/etc/ddb/certs
'

test_done
