#!/usr/bin/env bash
# The question: what does LevelDB do if it cannot open its log at a start?
# The guess: it refuses to start.
# What happens: it ignores the error, and deletes the log with its synced writes. The option `paranoid_checks` would
# prevent that, but the binding classic-level 3.0.0 does not offer it.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm install --silent --no-save --ignore-scripts --prefix . classic-level@3.0.0
chmod 777 .

node --input-type=module <<'PROGRAM'
import { chmodSync, globSync } from "node:fs";
import { ClassicLevel } from "classic-level";

// Root could open the log in spite of its mode.
if (process.geteuid() === 0) process.seteuid(65_534);

const database = new ClassicLevel("data");
await database.put("key", "synced", { sync: true });
await database.close();

for (const log of globSync("data/*.log")) chmodSync(log, 0);
await database.open();
const value = await database.get("key");
await database.close();

console.log(value === undefined ? "still so: the synced write is gone" : `changed: the value is ${value}`);
process.exitCode = value === undefined ? 0 : 1;
PROGRAM
