#!/bin/bash
# Wraps MariaDB's state transfer by rsync, which copies all data to a joining node, and changes two things.
# The receiver gives the sender the address of its proxy, so that faults of links affect the transfer.
# The sender skips `sync`, which would flush the disks of all other nodes and runs on this machine.
set -o pipefail
# shellcheck disable=SC2317 # wsrep_sst_rsync calls it.
sync() { :; }
export -f sync
wsrep_sst_rsync "$@" | sed -u "s|^ready [^/]*|ready $TRANSFER_PROXY|"
