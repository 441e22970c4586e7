#!/usr/bin/env bash
# libfaketime 0.9.10 (Debian 12), with an offset of zero and FAKETIME_DONT_FAKE_MONOTONIC=1; Java 17.
#
# Question: how long does Object.wait(1000) take, if no thread notifies?
# Guess: one second. No clock is changed, and the monotonic one is expressly left alone.
# What happens: it returns at once. On newer C libraries, libfaketime turns on a "monotonic fix" by itself, which moves the deadline
# into the past. FAKETIME_FORCE_MONOTONIC_FIX=0 turns that off.
# Seen: "by default: 0 ms; without the fix: 1000 ms"
source "$(dirname "$0")/common.sh"

debian libfaketime=0.9.10-2.1
library=$(echo "$work"/debian/usr/lib/*/faketime/libfaketimeMT.so.1)
java --version | head -n 1

cat >"$work/Wait.java" <<'JAVA'
public class Wait {
  public static void main(String[] args) throws Exception {
    long began = System.nanoTime();
    synchronized (args) {
      args.wait(1000);
    }
    System.out.println((System.nanoTime() - began) / 1_000_000);
  }
}
JAVA
javac -d "$work" "$work/Wait.java"
waited() { env LD_PRELOAD="$library" FAKETIME=+0 FAKETIME_DONT_FAKE_MONOTONIC=1 "$@" java -cp "$work" Wait; }
usual=$(waited)
unfixed=$(waited FAKETIME_FORCE_MONOTONIC_FIX=0)
echo "by default: $usual ms; without the fix: $unfixed ms"
[ "$usual" -lt 500 ] && [ "$unfixed" -ge 1000 ] || changed 'the wait is right by default, or wrong without the fix'
