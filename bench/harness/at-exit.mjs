// Loaded into a runner with `--import at-exit.mjs?to=FILE`. Writes what the process has used when it
// ends, because /proc forgets that before anyone can read it.
import { readFileSync, writeFileSync } from "node:fs";
import { isMainThread } from "node:worker_threads";

function writeUsage() {
  const { user, system } = process.cpuUsage();
  // `maxRSS` would be at least the size of the process that forked this one.
  const [, peakKib] = /^VmHWM:\s+(\d+)/m.exec(readFileSync("/proc/self/status", "latin1"));
  const usage = { processorS: (user + system) / 1e6, peakBytes: peakKib * 1024 };
  writeFileSync(new URL(import.meta.url).searchParams.get("to"), JSON.stringify(usage));
}

if (isMainThread) process.on("exit", writeUsage);
