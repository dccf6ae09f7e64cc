# Installs the unpacked bundle that it is part of, and starts the services. unpack.sh lists the options.
# shellcheck shell=sh disable=SC1091,SC2034,SC2154  # it shares variables with the plan and checks.sh
set -eu
umask 022
bundle=${0%/*}
. "$bundle/plan"
. "$bundle/common.sh"
. "$bundle/checks.sh"

force='' dry_run='' force_restart=''
while getopts :fnr option; do
	case $option in
	f) force=yes ;;
	n) dry_run=yes ;;
	r) force_restart=yes ;;
	*) fail 64 "-$OPTARG is unknown: try --help" ;;
	esac
done
[ $OPTIND -gt $# ] || fail 64 'a bundle takes only options: try --help'

patience_seconds=180
stale=/run/ddb-setup # has a file for each service that has yet to be restarted, also after an interruption
if [ -n "$dry_run" ]; then
	[ ! -d $stale ] || cp -R $stale "$bundle/stale"
	stale=$bundle/stale
fi
services="ddb-node@1 ddb-route@1 ddb-auto ddb-console${backup:+ ddb-backup}"
! is_among "$address" "$oracles" || services="ddb-oracle@1 $services"
DDB_ORACLE=$(with_port 7101 "$oracles")
export DDB_ORACLE DDB_CERTS=/etc/ddb/certs PATH="$bundle/programs/bin:$PATH:/usr/sbin:/sbin"

# change DESCRIPTION [SERVICES]: announces a change after which these need a restart. False in a dry run.
change() {
	mkdir -p "$stale"
	for service in ${2-}; do : >"$stale/$service"; done
	[ -z "$dry_run" ] || { echo "would $1" && return 1; }
}

# put FILE OWNER MODE [SERVICES]: the standard input becomes the file, at once, if it differs.
put() {
	cat >"$bundle/content"
	[ ! -e "$1" ] || [ "$(sha256sum <"$1")" != "$(sha256sum <"$bundle/content")" ] || return 0
	change "write $1" "${4-}" || return 0
	install -D -o "$2" -m "$3" "$bundle/content" "${1%/*}/.new"
	sync "${1%/*}/.new"
	mv "${1%/*}/.new" "$1"
}

# Each build has its own directory, because running programs load some libraries late.
install_programs() {
	bin=/opt/ddb/current/bin
	build=${release#* }-$(cd "$bundle/programs" && cksum bin/* lib/ddb/*.so* | cksum | cut -d ' ' -f 1)
	[ "$(readlink /opt/ddb/current)" != "$build" ] || return 0
	change "install the programs in /opt/ddb/$build" "$services" || return 0
	mkdir -p /opt/ddb /usr/local/bin
	if [ ! -d "/opt/ddb/$build" ]; then
		rm -rf /opt/ddb/.new
		cp -dR "$bundle/programs" /opt/ddb/.new
		chmod -R go=rX /opt/ddb/.new
		sync --file-system /opt/ddb
		mv /opt/ddb/.new "/opt/ddb/$build"
	fi
	for program in "$bundle"/programs/bin/*; do ln -sf "$bin/${program##*/}" /usr/local/bin; done
	ln -sfn "$build" /opt/ddb/current
}

install_keys() {
	if ! id ddb >/dev/null 2>&1 && change 'create the user ddb'; then
		useradd --system --user-group --home-dir /var/lib/ddb --shell /usr/sbin/nologin ddb
	fi
	[ -n "$dry_run" ] || install -d -m 750 -o ddb -g ddb /etc/ddb/certs /var/lib/ddb
	for file in /etc/ddb/certs/*; do
		if [ -z "$is_installed" ] && [ -e "$file" ] && change "move $file to /etc/ddb/certs.old"; then
			install -d -m 700 /etc/ddb/certs.old
			mv "$file" /etc/ddb/certs.old
		fi
	done
	put /etc/ddb/certs/required ddb 600 </dev/null
	for file in "$bundle"/certs/*; do put "/etc/ddb/certs/${file##*/}" ddb 600 <"$file"; done
}

# options OPTION...: prints a file of options.
options() {
	echo '# Written by ddb-setup(1), which overwrites changes.'
	echo "OPTIONS='--certs /etc/ddb/certs${*:+ $*}'"
}

# share PERCENT: of the memory, which differs a little from one boot to the next.
share() {
	tenths_of_gigabytes=$(($(memory_megabytes) / 100))
	echo "$((tenths_of_gigabytes * $1))MB"
}

install_options() {
	printf '%s\n' "machine=$cluster/$address" "written=$written" | put /etc/ddb/setup root 644
	echo "$version" | put /etc/ddb/release root 644 "$services"
	printf '%s\n' "DDB_ORACLE=$DDB_ORACLE" "DDB_RPC=$address:7141" "DDB_CERTS=$DDB_CERTS" | put /etc/ddb/client root 644
	if is_among "$address" "$oracles"; then
		[ -n "$founders" ] && others="--peers $DDB_ORACLE" || others="--join $(with_port 7101 "$(without "$address" "$oracles")")"
		options --listen "$address:7101" "$others" --replace --metrics "$address:9101" --memory "$(share 10)" | put /etc/ddb/oracle root 644 ddb-oracle@1
	fi
	options --listen "$address:7121" --metrics "$address:9102" --memory "$(share 50)" | put /etc/ddb/node root 644 ddb-node@1
	options --listen "$address:7141" --pg "$address:$pg_port" --http "$address:7181" --auth password --activity-port 7161 \
		--metrics "$address:9103" --memory "$(share 35)" | put /etc/ddb/route root 644 ddb-route@1
	options | put /etc/ddb/auto root 644 ddb-auto
	options --listen "$address:7100" ${backup:+--backup-age 1h} | put /etc/ddb/console root 644 ddb-console
}

install_backup() {
	put /etc/ddb/backup.pub root 644 ddb-backup <"$bundle/backup.key.pub"
	if [ -e "$bundle/bucket.crt" ]; then
		put /etc/ddb/bucket.crt root 644 ddb-backup <"$bundle/bucket.crt"
		echo AWS_CA_BUNDLE=/etc/ddb/bucket.crt >>"$bundle/bucket"
	fi
	options --encrypt-to /etc/ddb/backup.pub ${keep:+--keep "$keep"} "$backup" | cat - "$bundle/bucket" | put /etc/ddb/backup root 600 ddb-backup
}

install_units() {
	if [ "$bin" != /usr/bin ] || [ ! -e /lib/systemd/system/ddb.target ]; then
		for unit in "$bundle"/units/*; do
			sed "s,=/usr/bin/,=$bin/," "$unit" | put "/etc/systemd/system/${unit##*/}" root 644 "$services"
		done
	fi
	# shellcheck disable=SC2086  # words on purpose
	{ echo '[Unit]' && printf 'Wants=%s.service\n' $services; } | put /etc/systemd/system/ddb.target.d/services.conf root 644
}

# stop_if_spare ADDRESS SERVICE...: the lock keeps bundles that run at the same time from counting on each other's servers.
stop_if_spare() {
	ddb-status can-stop "$1" || {
		# A cluster that is down has nothing to lose, but a slow one looks the same, as does one behind a broken link.
		[ $? = 69 ] && [ "$(for one in $oracles; do probe "$one" 7101; done | grep -c closed)" -ge 2 ]
		return
	}
	# shellcheck disable=SC2016  # for the inner shell
	[ -n "$dry_run" ] || ddb-oracle lock --ttl 60s setup/restart sh -ec 'ddb-status can-stop "$0"; for one; do systemctl stop "$one"; done' "$@"
}

# Stops the node and the oracle that need a restart, or fails if that would cost a majority.
stop_voters() {
	[ -n "$is_installed" ] && [ -z "$force_restart" ] || return 0
	voters='' at=''
	for voter in ddb-node@1:7121 ddb-oracle@1:7101; do
		if [ ! -e "$stale/${voter%:*}" ] || ! listens "${voter#*:}"; then continue; fi
		[ -z "$voters" ] && at=$address:${voter#*:} || at=$address
		voters="$voters ${voter%:*}"
	done
	# shellcheck disable=SC2086  # words on purpose
	if [ -z "$voters" ] || within 5 stop_if_spare "$at" $voters; then return 0; fi
	[ -n "$dry_run" ] || systemctl start --no-block ddb.target
	note "${said##*ddb-status: }"
	fail 75 'the restart has to wait: run this bundle again later, or with -r, which accepts an outage'
}

# Nodes and gateways do not finish starting before the other machines are there, so systemctl must not wait for them.
start_services() {
	systemctl enable --quiet ddb.target
	for service in $services; do
		[ -e "$stale/$service" ] || continue
		systemctl stop "$service"
		[ -z "$is_installed" ] || systemctl start --no-block "$service"
		rm "$stale/$service"
	done
	systemctl start --no-block ddb.target
}

# await SERVICE COMMAND...
await() {
	awaited=$1
	shift
	within $patience_seconds "$@" || fail 69 "$awaited does not work yet${said:+ ($(echo "$said" | tail -n 1))}: see journalctl -u $awaited"
}

listens() {
	[ "$(probe "$address" "$1")" = open ]
}

absent_founders() {
	for founder in $founders; do [ "$(probe "$founder" 7101)" = open ] || echo "$founder"; done | paste -s -d ' '
}

# Whether the cluster has formed, or is about to. Three oracles found it, and two keep it running.
is_founded() {
	case $(absent_founders) in
	'') ;;
	*' '*) return 1 ;;
	*) ddb-oracle time --certs "$bundle/certs" --timeout 2s >/dev/null 2>&1 ;;
	esac
}

# Once in the life of a cluster: its owner may drop the role.
create_admin() {
	marked=$(ddb-oracle get --no-header --prefix setup/admin) || [ $? = 1 ] || return
	[ -z "$marked" ] || return 0
	answer=$(echo "CREATE ROLE admin SUPERUSER LOGIN PASSWORD '$(cat "$bundle/password")';" | ddb-route 2>&1) ||
		case $answer in *'[42710]'*) ;; *) echo "$answer" && return 1 ;; esac
	ddb-oracle put setup/admin created
}

# A value that the cluster has already is its owner's choice.
make_strict() {
	chosen=$(ddb-oracle get --no-header --prefix config/strict) || [ $? = 1 ] || return
	[ -n "$chosen" ] || ddb-oracle put config/strict on
}

# has_no_problem TOPIC|TOPIC...: else it prints those that ddb-status finds.
has_no_problem() {
	problems=$(ddb-status check --backup-age 1h --no-header --tsv) || [ $? -le 2 ] || return
	! echo "$problems" | awk -F '\t' -v topics="^($1)$" '$2 ~ topics { print $3 }' | grep .
}

# This machine reaches the bucket, and the backups there are this cluster's.
has_backup() {
	(set -a && . /etc/ddb/backup && AWS_MAX_ATTEMPTS=2 ddb-backup list --no-header "$backup") | grep -q ^full && has_no_problem backup
}

retire_predecessors() {
	for succession in $successions; do
		old=${succession#*=}
		if [ "${succession%=*}" != "$address" ] || [ -z "$(ids_at stores "$old:7121")$(ids_at members "$old:7101")" ]; then continue; fi
		! is_running "$old" || fail 75 "$old, which this machine replaces, answers: stop it, or run a newer bundle here"
		echo "Copying the data that $old had."
		drain_machine "$old"
		forget_machine "$old"
	done
}

check_system
grep -sqx "machine=$cluster/$address" /etc/ddb/setup && is_installed=yes || is_installed=''
check_machine
if [ -d "$bundle/programs" ]; then install_programs; else bin=$(dirname "$(readlink -f "$(command -v ddb-node)")"); fi
install_keys
install_options
[ -z "$backup" ] || install_backup
install_units
[ -n "$dry_run" ] || systemctl daemon-reload
stop_voters
change "start ddb.target: $services" || exit 0
start_services

! is_among "$address" "$oracles" || await ddb-oracle@1 listens 7101
if ! is_founded; then
	echo "$address is set up. The cluster starts when these are too: $(absent_founders)"
	exit
fi
[ -z "$strict" ] || await ddb-oracle@1 make_strict
await ddb-node@1 listens 7121
await ddb-route@1 listens "$pg_port"
await ddb-route@1 create_admin
await ddb-console listens 7100
retire_predecessors
within $patience_seconds has_no_problem 'oracle|node|ranges|quorum|leader|lag|replicas' ||
	fail 75 "$address is set up, but $(echo "$said" | head -n 1): restart no other machine while ddb-status says so"
[ -z "$backup" ] || await ddb-backup has_backup
cat <<END
$address is ready. The password of admin and the authority's certificate are at the desk: password, keys/ca.crt.
  database  $(connection_string "$machines" "$pg_port")
  console   https://$address:7100/
  backups   ${backup:-none}
END
