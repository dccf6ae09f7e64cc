# A paced ddb-bench kv in the background, which lasts as long as the test needs it. After tap.sh: `. "$top/t/lib/load.sh"`.
#
#   load_start [options]   starts it, and waits until operations succeed
#   load_stop              interrupts it after further successes; its table is in load.out
# shellcheck shell=sh

load_successes() {
	grep -c '"ok"' load.jsonl
}

load_has_passed() {
	test "$(load_successes)" -gt "$1"
}

load_start() {
	: >load.jsonl && test_start load ddb-bench kv --duration 1h --pause 5ms --history load.jsonl "$@" && test_within 60 load_has_passed 100
}

load_stop() {
	test_within 60 load_has_passed $(($(load_successes) + 100)) && test_stop load INT
}
