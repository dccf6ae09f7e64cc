# scripts/speed --backup: writers beside full backups, and alone.
# shellcheck shell=sh disable=SC2034,SC2154  # variables of scripts/speed

# Rows of about 230 bytes, which compress to a third.
prepare_backup() {
	input=$work/rows rows=$((scale * 100000))
	awk -v rows="$rows" 'BEGIN {
		split("lamp chair desk shelf oak steel white black small large folding with and for the of", word)
		for (i = 1; i <= rows; i++) {
			for (text = ""; length(text) < 180; ) text = text word[1 + int(rand() * 16)] " "
			printf "%d\t0\t%08x%08x\t%s\n", i, rand() * 2^31, rand() * 2^31, text
		}
	}' >"$input"
	client ddb psql --no-psqlrc --quiet --set=ON_ERROR_STOP=1 \
		--command='CREATE TABLE item (id bigint PRIMARY KEY, sold int, code text, description text)' --command='\copy item FROM pstdin'
	input=''
	printf '%s\n' "\\set id random(1, $rows)" 'UPDATE item SET sold = sold + 1 WHERE id = :id' >"$work/update.sql"
	# This waits until the nodes have turned the locks of the load into rows.
	back_up >/dev/null
	other=alone
}

back_up() {
	"$top/bin/ddb-backup" full --oracle "$oracle_ddb" -
}
# plain_bytes FILE SIZE: of the blocks that begin in its first bytes, see ddb-backup(5).
plain_bytes() {
	perl -e '$end = shift; while (tell(STDIN) < $end && read STDIN, $_, 24) { ($stored, $plain) = unpack "x8 V V"; $sum += $plain; seek STDIN, $stored, 1 }
		print $sum + 0' "$2" <"$1"
}

write_rows() { # SIDE CLIENTS
	run_pgbench ddb "$2" "--file=$work/update.sql"
	result update "$2" per_second "$1" "$tps" "$failed" "$p99"
	result update-p99 "$2" us "$1" "$p99"
}
# Only what is saved while the clients write counts.
write_rows_beside_backups() { # CLIENTS
	: >"$work/busy"
	began=$(date +%s%3N)
	while [ -e "$work/busy" ]; do back_up; done >"$work/backups" &
	backups=$!
	write_rows ddb "$1"
	size=$(wc -c <"$work/backups") milliseconds=$(($(date +%s%3N) - began))
	rm "$work/busy"
	wait "$backups" || fail 69 'ddb-backup failed'
	result backup-MB "$1" per_second ddb $(($(plain_bytes "$work/backups" "$size") / 1000 / milliseconds))
	rm "$work/backups"
}
measure_backup() {
	for count in 1 8; do
		wanted "update:$count" || wanted "update-p99:$count" || wanted "backup-MB:$count" || continue
		for side in $(sides); do
			if [ "$side" = ddb ]; then write_rows_beside_backups "$count"; else write_rows alone "$count"; fi
		done
	done
}
