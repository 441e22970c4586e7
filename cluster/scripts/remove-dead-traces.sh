#!/bin/sh
# Removes the instances of the kernel's tracer that killed disk holders have left, and prints the name of each.
# cluster/real/dead-traces.ts runs this in a mount namespace of its own, so that a mount of tracefs does not stay.
#
# The arguments are TRACEFS and the folder of sysfs that lists the block devices by their numbers.
tracefs=$1
devices=$2

[ -d "$tracefs/instances" ] || mount -n -t tracefs tracefs "$tracefs" || exit 0

for folder in "$tracefs"/instances/minos-flushes-* "$tracefs"/instances/minos-names-*; do
  # The name ends with the kernel's number of a loop device, which is MAJOR << 20 | MINOR (kernel-trace.pl).
  number=${folder##*-}
  case $number in "" | *[!0-9]*) continue ;; esac

  # A device that still has an image may belong to a living run.
  [ -d "$devices/$((number >> 20)):$((number & 0xfffff))/loop" ] && continue
  rmdir "$folder" && echo "${folder##*/}"
done
exit 0
