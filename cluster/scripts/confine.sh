#!/bin/sh -e
# confine.sh DIRECTORY USER [STEP FROM TO]... -- COMMAND...
# Prepares the files that a node sees, and then becomes its command. USER may be empty.
# The steps come from cluster/local/view.ts, and need a mount namespace of their own.

# Minos writes files before each start.
[ -z "$2" ] || chown -hR "$2:$2" "$1/data/."
[ -z "$2" ] || [ ! -d "$1/assertions" ] || chown -h "$2:$2" "$1/assertions"
[ "$3" = -- ] || (
  shift 2
  umask 022
  # A new namespace copies all mounts. These copies would hold the disks of runs on docker.
  # shellcheck disable=SC2013 # The kernel escapes the spaces in this table.
  for disk in $(grep -o '[^ ]*/volumes/minos-[^ ]*-disk/_data' /proc/self/mounts); do
    umount -nl "$disk" 2>/dev/null || :
  done
  while [ "$1" != -- ]; do
    case $1 in
      cover)
        # The working directory stays below the new mount, and so still leads to the covered files.
        cd "$3"
        mount -n -t tmpfs -o "mode=$2" minos "$3"
        ;;
      link)
        mkdir -p "${3%/*}"
        ln -s -- "$2" "$3"
        ;;
      file)
        mkdir -p "${3%/*}"
        : >"$3"
        mount -n --no-canonicalize --rbind "$2" "$3"
        ;;
      folder)
        mkdir -p "$3"
        mount -n --no-canonicalize --rbind "$2" "$3"
        ;;
    esac
    shift 3
  done
)
cd "$1"
shift 2
while [ "$1" != -- ]; do shift 3; done
shift
exec "$@"
