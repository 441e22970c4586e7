#!/bin/sh
# copy-binds.sh MAX_BYTES PART...
# Copies each /from/NAME into the volume /to/NAME, with its owners, modes and links. A single file is named `file`
# there.
# Each PART is a path below /to that a service mounts on its own. docker/compose/copies.ts runs this script as root.
set -eu
max_bytes=$1
shift

for from in /from/*; do
  [ -e "$from" ] || continue
  name=${from#/from/}
  # Minos has checked the size already, but only of the files that its user may read.
  size=$(du --summarize --block-size=1 "$from")
  [ "${size%%[!0-9]*}" -le "$max_bytes" ] || { echo "$name is too large to copy: it has more than $max_bytes bytes" >&2; exit 1; }
  if [ -d "$from" ]; then cp -aT "$from" "/to/$name"; else cp -a "$from" "/to/$name/file"; fi
done

# The engine mounts these parts, and would follow a link among them out of the copy.
for part; do
  [ "$(realpath -m "$part")" = "$part" ] || { echo "${part#/to/} is behind a link; mount the link's target" >&2; exit 1; }
done
