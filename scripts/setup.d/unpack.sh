#!/bin/sh
# A bundle of ddb-setup(1). It has this machine's key: keep it secret.
#
#   sh BUNDLE [-f] [-n] [-r]   checks this machine, installs ddb's services, and starts them; run it as root, as often as you like
#
#   -f  go on although a check of network, clock, disk, bucket or memory has failed
#   -n  check, and print what would change
#   -r  restart the oracle and the node although the cluster cannot do without them
set -eu
case ${1-} in -h | --help) exec sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "$0" ;; esac
[ -f "$0" ] || { echo 'ddb-setup: a bundle cannot be read from a pipe: copy it, and run sh BUNDLE' >&2 && exit 64; }
work=$(mktemp -d "${TMPDIR:-/var/tmp}/ddb-setup.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 143' HUP INT TERM
script_lines=$(sed -n '/^exit$/ { =; q; }' "$0")
if ! said=$(tail -n "+$((script_lines + 1))" "$0" | tar --extract --gzip --ignore-zeros --no-same-owner --touch --directory="$work" 2>&1); then
	echo "ddb-setup: cannot unpack $0 in ${work%/*} ($(echo "$said" | grep -m 1 .)): copy it again, or set TMPDIR" >&2
	exit 65
fi
sh "$work/install.sh" "$@"
exit
