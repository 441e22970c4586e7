#!/bin/sh
# check-access.sh FOLDER FILE...
# Runs as the user of a local node before the node starts, so that a missing permission gets a clear message.
# Fails unless this user may write to FOLDER and read each FILE.
folder=$1
shift

if [ ! -w "$folder" ]; then
  echo "user $(id -u) cannot reach $folder"
  exit 1
fi

for file; do
  if [ ! -r "$file" ]; then
    echo "user $(id -u) may not read $file"
    exit 1
  fi
done
