#!/usr/bin/env bash
# Mounts a new ext4 image at DIR, and executes the lines "freeze" and "unfreeze" of its input. It prints "ok" after each
# step. At the end of the input, which also comes if the caller is killed, it thaws the file system.
# Run it in a private mount namespace, whose end removes the mount and the loop device.
#   volume.sh DIR
set -euo pipefail
trap '' HUP INT TERM PIPE
mkdir -p "$1"
truncate -s 4G "$1.img"
mkfs.ext4 -q -E lazy_journal_init=1 "$1.img"
mount -o loop,noinit_itable "$1.img" "$1"
cd "$1" # from here on, "." is the image, whatever happens to the path
rm "$1.img"
trap 'fsfreeze --unfreeze . 2>/dev/null' EXIT
echo ok
while read -r action; do
  fsfreeze "--$action" .
  echo ok
done
