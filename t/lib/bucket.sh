# For tests of buckets: made-up credentials in place of the user's, and a server on loopback. Source it after tap.sh.
#
#   bucket_mock NAME [CERTIFICATE]   starts s3_mock.py in the folder NAME; $bucket_address is its host and port
#   bucket_weed PORT                 the same with SeaweedFS, on the eight ports after this one
#   bucket_holds DIR ARGUMENTS...    a restore with these arguments has what the database in DIR has; DIR empty: the cluster
# shellcheck shell=sh disable=SC2034,SC2154  # variables of tap.sh and of the test

for bucket_variable in $(env | sed -n 's/^\(AWS_[A-Za-z0-9_]*\)=.*/\1/p'); do unset "$bucket_variable"; done
export AWS_CONFIG_FILE="$trash/aws-config" AWS_SHARED_CREDENTIALS_FILE="$trash/aws-credentials"
export AWS_ACCESS_KEY_ID=MADEUP AWS_SECRET_ACCESS_KEY=made/up+secret
bucket_host=127.0.0.1

bucket_mock() {
	test_start "$1" env S3_MOCK_HOST="$bucket_host" python3 -B "$top/t/lib/s3_mock.py" "$@" && test_within 30 test -s "$1/port" &&
		bucket_address=$bucket_host:$(cat "$1/port")
}

bucket_weed() {
	bucket_address=$bucket_host:$(($1 + 7))
	cat >users.json <<-END
		{"identities": [{"name": "test", "credentials": [{"accessKey": "$AWS_ACCESS_KEY_ID", "secretKey": "$AWS_SECRET_ACCESS_KEY"}], "actions": ["Admin"]}]}
	END
	mkdir volumes && test_start weed env -i HOME="$trash" "$(command -v weed)" -logtostderr server -dir=volumes -ip="$bucket_host" -ip.bind="$bucket_host" \
		-master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=30 -master.port=$(($1 + 1)) -master.port.grpc=$(($1 + 2)) \
		-volume.port=$(($1 + 3)) -volume.port.grpc=$(($1 + 4)) -filer.port=$(($1 + 5)) -filer.port.grpc=$(($1 + 6)) \
		-filer.localSocket=filer.sock -s3 -s3.config=users.json -s3.port=$(($1 + 7)) -s3.port.grpc=$(($1 + 8)) -s3.port.iceberg=0 -s3.localSocket=s3.sock &&
		test_within 60 curl -q --fail --silent --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
			-X PUT "http://$bucket_address/shop"
}

bucket_holds() {
	ddb-dump ${1:+--data "$1"} >expected && shift && rm -rf restored && ddb-backup restore --data restored "$@" &&
		ddb-dump --data restored >actual && cmp expected actual
}
