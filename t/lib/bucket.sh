# For tests of buckets: made-up credentials in place of the user's, and a server on loopback. Source it after tap.sh.
#
#   bucket_mock NAME [CERTIFICATE]   starts s3_mock.py in the folder NAME; $bucket_address is its host and port
#   bucket_holds DIR ARGUMENTS...    a restore with these arguments has what the database in DIR has; DIR empty: the cluster
# shellcheck shell=sh disable=SC2034,SC2154  # variables of tap.sh and of the test

for bucket_variable in $(env | sed -n 's/^\(AWS_[A-Za-z0-9_]*\)=.*/\1/p'); do unset "$bucket_variable"; done
export AWS_CONFIG_FILE="$trash/aws-config" AWS_SHARED_CREDENTIALS_FILE="$trash/aws-credentials"
export AWS_ACCESS_KEY_ID=MADEUP AWS_SECRET_ACCESS_KEY=made/up+secret

bucket_mock() {
	test_start "$1" python3 -B "$top/t/lib/s3_mock.py" "$@" && test_within 30 test -s "$1/port" && bucket_address=127.0.0.1:$(cat "$1/port")
}

bucket_holds() {
	ddb-dump ${1:+--data "$1"} >expected && shift && rm -rf restored && ddb-backup restore --data restored "$@" &&
		ddb-dump --data restored >actual && cmp expected actual
}
