#!/usr/bin/env bash
# Runs the worker of scripts/e2e torture, and removes its namespaces, bridge and mount even if the
# worker crashes or is killed.
#   cleanup.sh PROGRAM DIR BINARY [FLAG...]
set -uo pipefail
program=$1 out=$2 binary=$3 tag=odt$$ pid=
clean() {
  code=$?
  trap - EXIT; trap '' INT TERM
  if [ -n "$pid" ]; then
    kill -TERM "$pid" 2>/dev/null; timeout 20 tail --pid="$pid" -f /dev/null
    pkill -KILL -P "$pid"; kill -KILL "$pid" 2>/dev/null
  fi
  for i in 1 2 3; do
    if [ -e "/run/netns/$tag-$i" ]; then
      ip netns pids "$tag-$i" | xargs -r kill -9
      ip netns del "$tag-$i"
    fi
  done
  ip link del "$tag" 2>/dev/null
  if mountpoint -q "$out/disk"; then umount --lazy "$out/disk"; fi
  exit "$code"
}
trap clean EXIT; trap 'exit 130' INT TERM
mkdir "$out/tmp" # a relay that is killed leaves its temporary directory behind
TMPDIR=$out/tmp "$program" torture-worker "$binary" "$out" "$tag" "10.$((64 + $$ / 256 % 128)).$(($$ % 256))" "${@:4}" &
pid=$!
wait "$pid"; code=$?
pid=
[ "$code" -ne 2 ] || code=1 # a Go panic, not a usage error: keep the directory
exit "$code"
