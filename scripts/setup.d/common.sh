# What ddb-setup and its bundles share. A list is one argument, with words between spaces.
# shellcheck shell=sh

note() {
	echo "ddb-setup: $1" >&2
}

# fail STATUS MESSAGE
fail() {
	note "$2"
	exit "$1"
}

# is_among WORD LIST
is_among() {
	case " $2 " in *" $1 "*) ;; *) return 1 ;; esac
}

# without WORD LIST
without() {
	for word in $2; do [ "$word" = "$1" ] || echo "$word"; done | paste -s -d ' '
}

# with_port PORT LIST: prints a:PORT,b:PORT.
with_port() {
	for word in $2; do echo "$word:$1"; done | paste -s -d ,
}

# random_hex BYTES
random_hex() {
	od -A n -N "$1" -t x1 /dev/urandom | tr -d ' '
}

# All that a machine listens on, but for PostgreSQL's. ddb-setup(1) says what each is for.
fixed_ports() {
	echo 7100 7101 7121 7141 7161 7181 9101 9102 9103
}

# connection_string MACHINES PORT: keepalives notice a lost gateway while the client waits, and the user timeout while it sends.
connection_string() {
	timeouts='connect_timeout=5&keepalives_idle=5&keepalives_interval=1&tcp_user_timeout=10000'
	echo "postgresql://admin@$(with_port "$2" "$1")/ddb?sslmode=verify-full&$timeouts"
}

# probe HOST PORT: prints open, closed or unreachable. Bare systems have no nc, but all have bash.
probe() {
	# shellcheck disable=SC2016  # for the inner shell
	case $(LC_ALL=C timeout 5 bash -c ': <"/dev/tcp/$0/$1" && echo connected' "$1" "$2" 2>&1) in
	connected) echo open ;;
	*refused*) echo closed ;;
	*) echo unreachable ;;
	esac
}

# is_running HOST: its node or its oracle answers.
is_running() {
	case $(probe "$1" 7121) in
	closed) [ "$(probe "$1" 7101)" = open ] ;;
	unreachable) return 1 ;;
	esac
}

# within SECONDS COMMAND...: repeats the command until it succeeds. $said has its last output.
within() {
	deadline=$(($(date +%s) + $1))
	shift
	until said=$("$@" 2>&1); do
		[ "$(date +%s)" -lt "$deadline" ] || return 1
		sleep 1
	done
}

# backup_as_machine ARGUMENT...: runs ddb-backup with what the machines have: no profile, and no token.
backup_as_machine() {
	env -u AWS_PROFILE -u DDB_BACKUP_KEY AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null AWS_MAX_ATTEMPTS=3 ddb-backup "$@"
}

# probe_saved_bucket DIRECTORY DESTINATION: tries a write, with only the settings in that directory.
probe_saved_bucket() (
	unset AWS_SESSION_TOKEN AWS_REGION AWS_DEFAULT_REGION AWS_ENDPOINT_URL AWS_ENDPOINT_URL_S3 AWS_CA_BUNDLE
	set -a
	# shellcheck source=/dev/null
	. "$1/bucket"
	[ ! -e "$1/bucket.crt" ] || export AWS_CA_BUNDLE="$1/bucket.crt"
	backup_as_machine probe "$2" >/dev/null
)

# ids_at stores|members HOST:PORT
ids_at() {
	listed=$(ddb-oracle "$1" --tsv --no-header) || exit
	echo "$listed" | awk -F '\t' -v address="$2" '{ for (i = 2; i <= NF; i++) if ($i == address) print $1 }'
}

# drain_machine HOST
drain_machine() {
	ids=$(ids_at stores "$1:7121")
	for id in $ids; do within 60 ddb-split drain "$id" || fail 69 "cannot move the data of $1: ${said##*ddb-split: }"; done
}

# forget_machine HOST: one that is drained and stopped. The cluster believes that only when its leases have ended.
forget_machine() {
	ids=$(ids_at members "$1:7101")
	for id in $ids; do within 60 ddb-oracle remove "$id" || fail 69 "cannot remove the oracle of $1: $said"; done
	ids=$(ids_at stores "$1:7121")
	for id in $ids; do within 60 ddb-split forget "$id" || fail 69 "cannot forget the node of $1: $said"; done
}
