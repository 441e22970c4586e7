#!/bin/sh -e
# confine.sh DIRECTORY USER [STEP FROM TO]... -- COMMAND...
# Prepares the files that a local node sees, and then executes its command in DIRECTORY. If USER is not empty, the
# folder for the node's assertions is given to that user.
#
# The steps come from cluster/local/view.ts. They change mounts, so they need a mount namespace of their own.
#
#   cover MODE FOLDER    hides the content of FOLDER under an empty tmpfs with this mode
#   link TARGET PATH     creates a symbolic link
#   file FROM TO         makes the file FROM visible at TO
#   folder FROM TO       makes the folder FROM visible at TO
#
# The script uses $1 and $2 instead of named variables. A name could clash with a variable in the node's environment,
# and the node would then get the changed value.

if [ -n "$2" ] && [ -d "$1/assertions" ]; then chown -h "$2:$2" "$1/assertions"; fi

# The steps, if there are any, run in a subshell, so that their changes of umask and directory do not affect the node.
[ "$3" = -- ] || (
  shift 2
  umask 022

  # A new namespace has copies of all mounts, including the disks of other runs on Docker. Those copies would keep the
  # disks busy, so they are unmounted.
  # shellcheck disable=SC2013 # The kernel escapes the spaces in this table.
  for disk in $(grep -o '[^ ]*/volumes/minos-[^ ]*-disk/_data' /proc/self/mounts); do
    umount -nl "$disk" 2>/dev/null || :
  done

  while [ "$1" != -- ]; do
    case $1 in
      cover)
        # Enter the folder first. The working directory then stays below the new mount, so that later steps can still
        # reach the hidden files by relative paths.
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

# Skip the arguments up to the command.
cd "$1"
shift 2
while [ "$1" != -- ]; do shift 3; done
shift
exec "$@"
