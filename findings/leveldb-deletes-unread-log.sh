#!/usr/bin/env bash
# The question: what does LevelDB do if one read of its log fails at a start?
# The guess: it refuses to start, and has all its data once the disk works again.
# What happens: it takes the error for the end of the log, and deletes the log with its synced writes. The option
# `paranoid_checks` would prevent that, but the binding classic-level 3.0.0 does not offer it. Needs Node.js and strace.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm install --silent --no-save --ignore-scripts --prefix . classic-level@3.0.0

cat > store.mjs <<'PROGRAM'
import { ClassicLevel } from "classic-level";

const database = new ClassicLevel("data");
if (process.argv[2] === "write") await database.put("key", "synced", { sync: true });
console.log(await database.get("key"));
await database.close();
PROGRAM

node store.mjs write > /dev/null
strace -f -o calls.txt -P "$work"/data/*.log -e inject=read:error=EIO:when=1 node store.mjs > /dev/null
grep -q INJECTED calls.txt || { echo "changed: no read of the log has failed"; exit 1; }

value=$(node store.mjs)
[ "$value" = undefined ] || { echo "changed: the value is $value"; exit 1; }
echo "still so: the synced write is gone"
