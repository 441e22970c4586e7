#!/bin/sh
# copy-binds.sh MAX_BYTES PART...
# Copies each /from/NAME into the volume /to/NAME, with its owners, modes and links. If /from/NAME is a single file, its
# copy is /to/NAME/file. Each PART is a path within a copy that a service mounts by itself, without the rest of the
# copy. docker/compose/copies.ts runs this script as root.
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

# The engine would follow a link in the path of a PART, perhaps out of the copy. So such a path is refused.
for part; do
  [ "$(realpath -m "$part")" = "$part" ] || { echo "${part#/to/} is behind a link; mount the link's target" >&2; exit 1; }
done
