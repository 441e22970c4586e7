#!/usr/bin/env bash
# libfaketime 0.9.10 (Debian 12), with an offset of zero and FAKETIME_DONT_FAKE_MONOTONIC=1; Python 3.11 of Debian 12.
#
# Question: what does time.sleep(0.1) do?
# Guess: it sleeps for 0.1 s. No clock is changed, and the monotonic one is expressly left alone.
# What happens: it raises an error. Python sleeps until a deadline on the monotonic clock. The library subtracts the time of day from
# that deadline, which leaves a negative one.
# Seen: "without: slept; with: OSError: [Errno 22] Invalid argument"
source "$(dirname "$0")/common.sh"

debian libfaketime=0.9.10-2.1
library=$(echo "$work"/debian/usr/lib/*/faketime/libfaketimeMT.so.1)
/usr/bin/python3 --version

program='import time; time.sleep(0.1); print("slept")'
without=$(/usr/bin/python3 -c "$program")
with=$(LD_PRELOAD=$library FAKETIME=+0 FAKETIME_DONT_FAKE_MONOTONIC=1 /usr/bin/python3 -c "$program" 2>&1 | tail -n 1) || true
echo "without: $without; with: $with"
[ "$without" = slept ] && [ "$with" = 'OSError: [Errno 22] Invalid argument' ] || changed 'the sleep does not fail like that'
