// Shows that nothing of a node outlives it, even a process with its own session and no environment.
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { readProcess, sendSignal } from "../cluster/index.js";
import { until } from "../cluster/testing/until.js";
import { isolateCleaning, minos, lenientPlan, processesWith, startMinos, temporaryFolder } from "./testing/minos.js";

/** Starts a run of one program with a stray child. `strays` lists those that live. */
function runWithStray(fields: Readonly<Record<string, unknown>>) {
  isolateCleaning();
  const cwd = temporaryFolder();
  const name = randomUUID();
  const script = `#!/bin/sh
(env -i setsid /bin/sh -c 'while sleep 1; do :; done' ${name} </dev/null >/dev/null 2>&1 &)
exec "${process.execPath}" "${resolve("examples/maelstrom/node.js")}"`;
  writeFileSync(join(cwd, "node"), script, { mode: 0o755 });
  const strays = () => processesWith(name);
  onTestFinished(() => strays().forEach((pid) => sendSignal({ pid }, "SIGKILL")));
  const plan = lenientPlan({ workload: "echo", nodes: 1, rate_per_s: 20, operation_timeout_ms: "10s", ...fields });
  return { cwd, strays, started: startMinos(["run", "--program", "./node", ...plan], { cwd }) };
}

const faultOf = (kind: string) => [{ kind, target: { by: "all" }, at_ms: 1_500, for_ms: 60_000, glitch: true }];

describe("a program's child that has left its process group", () => {
  test("ends with a valid run, and a stranger stays", async () => {
    const stranger = spawn("sleep", ["600"], { detached: true });
    onTestFinished(() => void stranger.kill());
    const { started, strays } = runWithStray({ time_limit_ms: "2s" });
    await until("the child runs", () => strays().length > 0);
    expect((await started.ended).code).toBe(0);
    expect(strays()).toEqual([]);
    expect(readProcess(stranger.pid ?? 0)?.state).toBe("running");
  });

  test.for([
    ["kill", undefined],
    ["pause", "paused"],
  ] as const)("is hit by a %s of its node, and ends after Ctrl-C", async ([kind, state]) => {
    const { started, strays } = runWithStray({ time_limit_ms: "2m", faults: faultOf(kind) });
    await until("the child runs", () => strays().length > 0);
    await until("the fault hits it", () => readProcess(strays()[0] ?? 0)?.state === state);
    started.child.kill("SIGINT");
    await started.ended;
    expect(strays()).toEqual([]);
  });

  test("ends by `minos clean` after Minos was killed", async () => {
    const { cwd, started, strays } = runWithStray({ time_limit_ms: "2m" });
    await started.errMatches(/1 node up/);
    started.child.kill("SIGKILL");
    await started.ended;
    expect(strays()).not.toEqual([]);
    await minos(["clean"], { cwd });
    expect(strays()).toEqual([]);
  });
});

test.for([
  ["fails", "echo broken >&2; exit 3", "ps keeps failing (broken)"],
  ["hangs", "trap '' TERM; exec sleep 100", "ps gave no answer"],
] as const)("without /proc, a run whose ps %s ends, says why, and stops its nodes", async ([, trouble, cause]) => {
  isolateCleaning();
  const cwd = temporaryFolder();
  const like = resolve("test/like-macos");
  writeFileSync(join(cwd, "ps"), `#!/bin/sh\nif [ -e "${cwd}/broken" ]; then ${trouble}; fi\nexec "${like}/ps" "$@"`);
  chmodSync(join(cwd, "ps"), 0o755);
  const environment = {
    NODE_OPTIONS: `--require "${like}/preload.cjs"`,
    PATH: `${cwd}:${like}:${process.env["PATH"]}`,
    LIKE_MACOS_LOG: join(cwd, "calls.txt"),
  };
  const args = "run --nodes 1 --replication 1 --nemesis none --rate 10 --time-limit 10m".split(" ");
  const started = startMinos([...args, ...lenientPlan()], { cwd, environment });
  const nodes = () => processesWith(`--data ${cwd}`);
  onTestFinished(() => nodes().forEach((pid) => sendSignal({ pid }, "SIGKILL")));
  await started.errMatches(/\d+ operations/);
  expect(nodes()).toHaveLength(1);
  writeFileSync(join(cwd, "broken"), "");
  await until("Minos ends", () => started.child.exitCode !== null, { withinMs: 90_000 });
  const { code, out } = await started.ended;
  expect([code, out.replaceAll(/\s+/g, " ")]).toEqual([2, expect.stringContaining(cause)]);
  expect(nodes()).toEqual([]);
  expect(readFileSync(join(cwd, "results/latest/owner.json"), "utf8")).toContain('"n1"');
});
