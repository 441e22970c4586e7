#!/bin/sh -e
# The arguments are the data directory, the cluster's id, the configuration file, and the command that starts Java.
cd "$1"
cluster=$2 configuration=$3
shift 3
[ -e log/meta.properties ] || "$@" kafka.tools.StorageTool format --cluster-id="$cluster" --config "$configuration"
exec "$@" kafka.Kafka "$configuration"
