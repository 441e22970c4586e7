#!/bin/sh
# Fails unless this user may write to the folder $1, and read the files that follow it.
[ -w "$1" ] || { echo "user $(id -u) cannot reach $1"; exit 1; }
shift
for file; do [ -r "$file" ] || { echo "user $(id -u) may not read $file"; exit 1; }; done
