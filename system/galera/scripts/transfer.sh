#!/bin/bash
# MariaDB's transfer by rsync, with two changes. The receiver names its proxy to the sender. And the
# sender skips `sync`, which would flush the disks of all other nodes and runs on this machine.
set -o pipefail
# shellcheck disable=SC2317 # wsrep_sst_rsync calls it.
sync() { :; }
export -f sync
wsrep_sst_rsync "$@" | sed -u "s|^ready [^/]*|ready $TRANSFER_PROXY|"
