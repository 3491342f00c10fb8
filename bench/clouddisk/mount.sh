#!/usr/bin/env bash
# Formats the FUSE file IMAGE and mounts it at DIR until the end of the input, which also comes if the caller is killed.
#   mount.sh IMAGE DIR
# The kernel releases the loop device and the FUSE connection when the last open file on the disk is closed.
set -euo pipefail
trap '' HUP INT TERM PIPE
trap 'umount --lazy "$2" "$1" 2>/dev/null || true' EXIT
mkfs.ext4 -q -F -E lazy_itable_init=1,lazy_journal_init=1,nodiscard "$1"
mount -o loop,noinit_itable,discard "$1" "$2"
umount --lazy "$1"
echo "done"
read -r || true
