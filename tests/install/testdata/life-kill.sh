#!/bin/bash
# life-kill.sh COMMAND...: kills the command in each of its steps, and runs it again until it ends by itself.
declare -A seen
step='^(\[[0-9/]+\]|    -) (.*)'
for _ in {1..80}; do
	exec 3< <(exec "$@" 2>&1)
	pid=$! busy=
	while IFS= read -r line <&3; do
		echo "$line"
		[[ $line != *"another hb command is running"* ]] || busy=yes
		if [[ $line =~ $step && -z ${seen[${BASH_REMATCH[2]}]} ]]; then
			seen[${BASH_REMATCH[2]}]=yes
			sleep "0.0$((RANDOM % 5))"
			kill -9 $pid
			break
		fi
	done
	wait $pid 2>/dev/null
	code=$?
	if [ -n "$busy" ]; then # hb-resume.service has the lock.
		sleep 3
		[[ $2 != undo || $(flock -s /run/hb/lock true; hb status) == *interrupted* ]] || exit 0 # It has finished the verb.
		continue
	fi
	[ $code = 137 ] || exit $code
	echo "--- killed"
done
exit 137
