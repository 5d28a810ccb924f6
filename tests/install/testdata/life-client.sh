#!/bin/bash
# life-client.sh NAME CLIENT...: commits five rows a second in one connection of a database's client, until /run/stop exists.
# /root/NAME gets the ID of each acknowledged row, which is its time in microseconds, and "lost" for each failed connection.
name=$1
shift
trap '' PIPE
while [ ! -e /run/stop ]; do
	coproc "$@" 2>>"/root/$name.errors"
	pid=$!
	while [ ! -e /run/stop ]; do
		id=${EPOCHREALTIME/./}
		echo "INSERT INTO orders VALUES ($id); SELECT 1;" >&"${COPROC[1]}" || break
		read -r -t 20 _ <&"${COPROC[0]}" || break
		echo "$id" >>"/root/$name"
		sleep 0.2
	done
	kill -9 $pid
	wait
	echo lost >>"/root/$name"
	sleep 0.5
done 2>/dev/null
