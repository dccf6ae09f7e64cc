# What a bundle checks before it changes anything.
# shellcheck shell=sh disable=SC2154  # the variables of the plan and of install.sh

memory_megabytes_min=900 # what a machine of 1 GB reports
disk_megabytes_min=2000
clock_error_seconds_max=30 # each new leader of the oracle may begin some seconds ahead

# problem MESSAGE: stops the installation when all checks have run, unless -f was given.
problem() {
	note "$1"
	has_problems=yes
}

check_system() {
	[ "$(id -u)" = 0 ] || fail 77 'a bundle installs services: run it as root'
	[ -d /run/systemd/system ] || fail 69 'systemd does not run this machine: see ddb-container(7), or start the programs yourself'
	command -v ddb-node >/dev/null || fail 69 "this bundle has no programs: install ddb's packages here, or run ddb-setup from the archive"
	version=$(ddb-node --version 2>&1) || fail 69 "the programs do not run here ($(echo "$version" | head -n 1)): see ddb-install(7)"
	[ "$(echo "$version" | head -n 1)" = "$release" ] ||
		fail 69 "the bundle is for release ${release#* }: install that here, or run ddb-setup update of this machine's release"
}

check_identity() {
	case $address in
	*[!0-9.]*) ip=$(getent ahostsv4 "$address" | awk '{ print $1; exit }') ;;
	*) ip=$address ;;
	esac
	case $ip in '' | 127.*) fail 78 "$address means ${ip:-nothing} here, which others cannot reach: correct DNS or /etc/hosts" ;; esac
	awk -v ip="$ip" '/32 host LOCAL/ && last == ip { found = 1 } { last = $2 } END { exit !found }' /proc/net/fib_trie ||
		fail 78 "this bundle is for $address, which is no address of this machine: run its own"
	if [ -z "$is_installed" ] && [ -n "$(find /var/lib/ddb/ -maxdepth 3 -name lock 2>/dev/null)" ]; then
		fail 73 '/var/lib/ddb has the data of another cluster or machine: stop its services, and move the data away'
	fi
	if [ -n "$is_installed" ] && [ "$written" -lt "$(sed -n 's/^written=//p' /etc/ddb/setup)" ]; then
		problem 'a newer bundle is installed, and this one would bring back old keys and settings: run ddb-setup update'
	fi
}

check_ports() {
	own=$([ -z "$is_installed" ] || id -u ddb)
	# The kernel prints the bytes of an address in reverse.
	hex=$(echo "$ip" | awk -F . '{ printf "%02X%02X%02X%02X", $4, $3, $2, $1 }')
	for port in "$pg_port" $(fixed_ports); do
		cat /proc/net/tcp* | awk -v bound="(^0+|$hex):$(printf %04X "$port")" -v own="${own:--1}" '$4 == "0A" && $2 ~ bound && $8 != own { exit 1 }' ||
			problem "port $port is in use: stop the program that has it$([ "$port" != "$pg_port" ] || echo ', or choose another with ddb-setup -p PORT update')"
	done
}

check_network() {
	for other in $(without "$address" "$machines"); do
		for port in 7121 $(! is_among "$other" "$oracles" || echo 7101); do
			[ "$(probe "$other" "$port")" = unreachable ] || continue
			problem "cannot reach port $port of $other: start that machine, or open the firewall"
			break
		done
	done
}

check_clock() {
	remedy='set the clocks, as by timedatectl set-ntp true'
	before=$(date +%s)
	[ $((written - before)) -le 60 ] || problem "the clock is at least $((written - before)) seconds behind that of the desk: $remedy"
	if is_founded && timestamp=$(ddb-oracle time --certs "$bundle/certs" --timeout 2s --no-header --tsv 2>/dev/null); then
		seconds=$((${timestamp%%[!0-9]*} / 65536 / 1000))
		if [ $((before - seconds)) -gt $clock_error_seconds_max ] || [ $((seconds - $(date +%s))) -gt $clock_error_seconds_max ]; then
			problem "the clock differs from the cluster's by $((before - seconds)) seconds: $remedy"
		fi
	fi
	[ "$(timedatectl show --property=NTPSynchronized --value 2>/dev/null)" != no ] || note "nothing synchronizes the clock: $remedy"
}

check_disk() {
	[ -d /var/lib/ddb ] && data=/var/lib/ddb/ || data=/var/lib
	free=$(df -P -m "$data" | awk 'END { print $4 }')
	[ "$free" -ge $disk_megabytes_min ] || problem "$data has $free MB free, less than $disk_megabytes_min: mount a larger disk at /var/lib/ddb"
	kind=$(stat --file-system --format=%T "$data")
	case $kind in tmpfs | ramfs | nfs* | cifs | smb*) problem "$data is on $kind: mount a local disk at /var/lib/ddb" ;; esac
}

check_backup() {
	said=$(probe_saved_bucket "$bundle" "$backup" 2>&1) || problem "this machine cannot write backups: ${said##*ddb-backup: }"
}

# Of the machine, or of its container.
memory_megabytes() {
	{
		awk '/^MemTotal/ { print int($2 * 1024 / 1000000) }' /proc/meminfo
		[ ! -e /sys/fs/cgroup/memory.max ] || awk '/^[0-9]/ { print int($1 / 1000000) }' /sys/fs/cgroup/memory.max
	} | sort -n | head -n 1
}

check_machine() {
	has_problems=''
	check_identity
	check_ports
	check_network
	check_clock
	check_disk
	[ -z "$backup" ] || check_backup
	[ "$(memory_megabytes)" -ge $memory_megabytes_min ] || problem "the machine has $(memory_megabytes) MB of memory: give it 1 GB or more"
	[ -z "$has_problems" ] || [ -n "$force" ] || fail 78 'nothing was changed; -f goes on regardless'
}
