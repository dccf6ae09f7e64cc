#!/bin/sh
# Backups in a bucket of a real server: SeaweedFS, on loopback.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/bucket.sh"

command -v weed >/dev/null || test_skip_all 'no weed: put seaweedfs of conda-forge into PATH'

base=$(cluster_free_base)

save() {
	ddb-backup "$1" --rate 0 --data db --encrypt-to key.pub 's3://shop/a b+c'
}

test_set_up 'a server with a bucket' '
	bucket_weed "$base" && export AWS_ENDPOINT_URL="http://$bucket_address" && ddb-backup keygen key
'

test_expect_success 'a backup in parts and its increment are restored' '
	ddb-route --data db -c "CREATE TABLE t (a); INSERT INTO t SELECT randomblob(100000) FROM generate_series(1, 170)" && save full &&
	ddb-route --data db -c "DELETE FROM t WHERE rowid > 3" && save incr && ddb-backup verify "s3://shop/a b+c" | grep ^incr &&
	bucket_holds db "s3://shop/a b+c" --key key
'

test_expect_success 'they are pruned' '
	save full && ddb-backup prune --keep 0 "s3://shop/a b+c" && test "$(ddb-backup list --no-header "s3://shop/a b+c" | cut -f 1)" = full
'

test_expect_success 'a wrong secret is refused' 'test_expect_code 77 env AWS_SECRET_ACCESS_KEY=wrong ddb-backup list s3://shop'

# It has no option for the place of these.
rm -f /tmp/seaweedfs-*-grpc-"${base%0}"[2468].sock

test_done
