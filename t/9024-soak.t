#!/bin/sh
# Features that run at the same time lose no row: two minutes of scripts/soak.
test_seconds=1200
. t/lib/tap.sh

/usr/bin/python3 -c 'import psycopg2' 2>/dev/null || test_skip_all 'no psycopg2: install python3-psycopg2'
for program in sqlite3 openssl; do
	command -v $program >/dev/null || test_skip_all "no $program: install $program"
done

programs=$(dirname "$(command -v ddb-route)")
soak() {
	"$top/scripts/soak" --bin "$programs" --seed 1 "$@"
}

# planted PROGRAM SCRIPT: a short run must find a fault if sed edits that program's output so.
planted() {
	mkdir "$1" && ln -s "$programs"/ddb-* "$1" && rm "$1/$1" &&
		printf '#!/bin/bash\nset -o pipefail\n"%s" "$@" | sed -u '\''%s'\''\n' "$programs/$1" "$2" >"$1/$1" && chmod +x "$1/$1" &&
		test_expect_code 1 soak --bin "$1" --dir "$1/run" --only dump --seconds 0 2>err && cat err
}

test_expect_success 'wrong options are refused' '
	test_expect_code 64 soak --only dump,nothing 2>err && grep "no operation \"nothing\"" err &&
	test_expect_code 64 soak --only dump --without dump &&
	test_expect_code 64 soak --all-pairs --at-once 1 &&
	test_expect_code 64 soak --dir . &&
	test_expect_code 69 soak --bin .
'

test_expect_success 'it notices a dump that lacks one row' '
	planted ddb-dump "0,/^INSERT INTO rate/{//d}" && grep "a load of dump.* missing 1 of rate" err
'

test_expect_success 'it notices a feed that skips changes, although the rows come out right' '
	planted ddb-changes "/\"op\":\"update\".*\"table\":\"client\"/{s/update/delete/p;s/delete/copy/}" &&
	grep "JSON feed.* has updates for \[\]" err
'

# shellcheck disable=SC2046  # words on purpose
test_expect_success 'after every operation, the cluster, its backups, feeds and dumps equal the model' '
	soak --seconds 120 --dir run $(test_size --no-disasters "")
'

test_done
