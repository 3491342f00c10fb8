#!/usr/bin/env bash
# Mounts the file systems of scripts/e2e power-loss, runs the check, and unmounts them.
# DIR/x is an XFS with reflinks. Its file disk.img holds a file system of the type FS, mounted at DIR/x/disk.
#   mounts.sh PROGRAM DIR BINARY COPIES FS
set -euo pipefail
# A private mount namespace keeps other checks from copying the mounts into theirs, where they would stay busy.
if [ -z "${POWER_LOSS_UNSHARED:-}" ]; then POWER_LOSS_UNSHARED=1 exec unshare --mount bash "$0" "$@"; fi
program=$1 work=$2 binary=$3 copies=$4 fs=$5 pid=
clean() {
  if [ -n "$pid" ]; then kill "$pid" 2>/dev/null || true; wait "$pid" || true; fi
  for at in x/copy x/disk x; do
    for _ in {1..50}; do
      if ! mountpoint -q "$work/$at" || umount "$work/$at" 2>/dev/null; then break; fi
      sleep 0.1
    done
  done
}
trap clean EXIT; trap 'exit 130' INT TERM
truncate -s 6G "$work/outer.img"; mkfs.xfs -q -m reflink=1 "$work/outer.img"
mkdir "$work/x"; mount -o loop "$work/outer.img" "$work/x"
truncate -s 2G "$work/x/disk.img"; "mkfs.$fs" -q "$work/x/disk.img"
mkdir "$work/x/disk" "$work/x/copy"; mount -o loop "$work/x/disk.img" "$work/x/disk"
"$program" power-loss-worker "$binary" "$work/x" "$copies" "$fs" & pid=$!
code=0; wait "$pid" || code=$?
pid=
exit "$code"
