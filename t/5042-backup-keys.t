#!/bin/sh
# Encrypted backups in directories and pipes: only a private key reads them, and no change passes (J26).
. t/lib/tap.sh

sql() {
	ddb-route --data db --no-header -c "$1"
}
save() {
	ddb-backup "$@" --rate 0 --data db
}
restores() { # ARGUMENTS...
	rm -rf copy && ddb-backup restore --data copy "$@" && ddb-dump --data db >expected && ddb-dump --data copy | test_cmp expected -
}
refused() { # STATUS PATTERN ARGUMENTS...
	status=$1 pattern=$2 && shift 2 && test_expect_code "$status" ddb-backup restore --data untouched "$@" 2>err &&
		cat err && grep "$pattern" err && test "$(wc -l <err)" = 1
}

test_expect_success 'keygen makes a pair, and replaces none' '
	for name in desk safe other; do ddb-backup keygen $name || return; done && test "$(stat -c %a desk)" = 600 &&
	cp desk before && test_expect_code 73 ddb-backup keygen desk && cmp before desk &&
	sql "CREATE TABLE item (id INTEGER PRIMARY KEY, name UNIQUE); INSERT INTO item VALUES (1, randomblob(3000)); CREATE TABLE gone (a)"
'

test_expect_success 'keys that are mistyped or mixed up are refused' '
	test_expect_code 64 save full saved --encrypt-to "$(sed "s/public-0/public-1/; t; s/public-./public-0/" desk.pub)" &&
	test_expect_code 64 save full saved --encrypt-to desk && ! save full saved --encrypt-to "" && test ! -e saved &&
	test_expect_code 64 ddb-backup list . --key desk.pub && test_expect_code 64 ddb-backup list . --key "$(cat desk)" 2>err && ! grep -f desk err
'

test_expect_success 'a chain is written with public keys, and restored with either private one' '
	save full saved --encrypt-to desk.pub --encrypt-to "$(cat safe.pub)" && sql "INSERT INTO item VALUES (2, 2); DROP TABLE gone" &&
	save incr saved --encrypt-to safe.pub --encrypt-to desk.pub && ls saved/*.incr &&
	restores saved --key desk && ddb-backup rehearse saved --key other --key safe --scratch . &&
	ddb-backup history saved --key desk | grep "restore saved --key desk --to .* -t gone"
'

test_expect_success 'without a key it is checked, but not read' '
	ddb-backup verify saved 2>err && grep "only the checksums" err && ddb-backup verify saved --key desk 2>err && test ! -s err &&
	refused 77 "full is encrypted to key .*$(cut -d - -f 4 desk.pub).*--key" saved && test_expect_code 77 ddb-backup history saved &&
	refused 77 "not to $(cut -d - -f 4 other.pub)" saved --key other
'

test_expect_success 'a file that is changed, cut or exchanged is named before anything is restored' '
	cp -r saved bad && full=$(echo bad/*.full) incr=$(echo bad/*.incr) &&
	printf changed | dd of="$full" bs=1 seek=2000 conv=notrunc && refused 65 "$full is damaged" bad --key desk &&
	test_expect_code 65 ddb-backup verify bad &&
	cp saved/* bad && truncate -s -1 "$incr" && refused 65 "$incr is cut off" bad --key desk && test_expect_code 65 ddb-backup verify bad &&
	cp "$full" "$incr" && refused 65 "$incr does not hold the time" bad --key desk &&
	save full - >"$full" && refused 65 "$full is not encrypted" bad --key desk &&
	test "$(ddb-route --data untouched --no-header -c "SELECT count(*) FROM sqlite_schema")" = 0
'

test_expect_success 'a forgotten --encrypt-to writes nothing, even after a damaged file' '
	ls saved >before && test_expect_code 77 save incr saved 2>err && grep "are encrypted to key .*--encrypt-to" err && ls saved | test_cmp before - &&
	cp saved/* bad && : >"$incr" && test_expect_code 77 save full bad
'

test_expect_success 'another key begins another chain, and pruning needs none' '
	save incr saved --encrypt-to other.pub 2>err && grep "not encrypted to these keys: taking a full backup" err &&
	ddb-backup prune --keep 0 saved && test "$(ls saved | wc -l)" = 1 && ddb-backup verify saved --key other
'

test_expect_success 'the same holds for pipes' '
	save incr - --encrypt-to desk.pub >./0 2>err && grep "taking a full backup" err && sql "DELETE FROM item WHERE id = 1" &&
	test_expect_code 77 save incr - >./1 && test ! -s 1 && save incr - --encrypt-to desk.pub >./1 && cat 0 1 | restores - --key desk
'

test_done
