# Completion for bash: options and commands as each program's --help tells them, so that this file never lags behind.
# shellcheck shell=bash

_ddb() {
	local tool=$1 word=$2 before=$3 command='' i
	case $before in
	--data | --log | --history | --file | --sqlite | --schema | -d) # a path: bash knows better
		return
		;;
	esac
	for ((i = 1; i < COMP_CWORD; i++)); do
		if [[ ${COMP_WORDS[i]} == [a-z]* ]]; then
			command=${COMP_WORDS[i]}
			break
		fi
	done

	local help words
	help=$("$tool" ${command:+"$command"} --help 2>/dev/null) || help=$("$tool" --help 2>/dev/null) || return
	if [[ $before == --format ]]; then
		words=$(sed -n 's/^ *--format NAME .*; \(.*\) or /\1 /p' <<<"$help" | tr -d ,)
	elif [[ $word == -* ]]; then
		words=$(grep -oE -e '(^|[ ,])--?[a-z][a-z-]*' <<<"$help" | tr -d ' ,')
	elif [[ -z $command ]]; then
		words=$(sed -n '/^Subcommands:/,$s/^  \([a-z][a-z-]*\) .*/\1/p' <<<"$help")
	fi
	mapfile -t COMPREPLY < <(compgen -W "${words-}" -- "$word")
}

_ddb_script() {
	local options=''
	case $1 in
	*ddb-up) options='-a -A -F -j -N -n -m -g -t -p -s --regions --strict' ;;
	*ddb-keys)
		options='-d -t'
		[[ $2 == -* ]] || mapfile -t COMPREPLY < <(compgen -W 'authority member gateway operator user renew revoke forget list' -- "$2")
		;;
	*ddb-setup)
		options='-b -d -k -n -p -s --keep --strict'
		[[ $2 == -* ]] || mapfile -t COMPREPLY < <(compgen -W 'new add replace remove update rehearse' -- "$2")
		;;
	*ddb-slt) options='-s' ;;
	*ddb-chaos)
		options='--duration --calm --down --kinds --members --seed'
		[[ $2 == -* || -z $2 ]] || mapfile -t COMPREPLY < <(compgen -W 'inject heal' -- "$2")
		;;
	esac
	[[ $2 == -* ]] && mapfile -t COMPREPLY < <(compgen -W "$options" -- "$2")
}

complete -o default -F _ddb ddb-oracle ddb-node ddb-route ddb-dump ddb-migrate ddb-move ddb-bench ddb-split ddb-sqlite ddb-status ddb-console ddb-backup ddb-changes
complete -o dirnames -F _ddb_script ddb-up ddb-down ddb-chaos ddb-slt ddb-keys ddb-setup
