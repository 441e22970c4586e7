// A signal ends a command in the middle of a synchronous check, where no handler can run.
import { readdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { useOwnRegistry } from "../cluster/local/testing/own-registry.js";
import { processesWith, startMinos } from "./testing/minos.js";
import { unwrapped } from "./testing/unwrapped.js";

/** The example of docs/system-module.md, with a checker that blocks its thread for ever. */
const endless = `
  import { writeFileSync } from "node:fs";
  import shelf from ${JSON.stringify(resolve("examples/own-system/shelf.js"))};
  const check = () => { writeFileSync("judging", ""); Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0); };
  export default () => ({ ...shelf({ reads: "primary" }), checker: { name: "endless", check } });`;
const short = "--system ./endless.mjs --nodes 3 --nemesis none --time-limit 1s --rate 20".split(" ");

function start(args: readonly string[]) {
  const cwd = useOwnRegistry();
  writeFileSync(join(cwd, "endless.mjs"), endless);
  return { cwd, ...startMinos([...args, ...short, "--json"], { cwd }) };
}

test.each([
  [["run"], "SIGTERM", null],
  [["run"], "SIGINT", 2],
  [["campaign", "--seed", "1..1"], "SIGTERM", 2],
] as const)("%j ends on %s while it judges, and leaves nothing behind", async (command, signal, code) => {
  const { cwd, child, ended } = start([...command, "--checker-time", "1h"]);
  await expect.poll(() => readdirSync(cwd)).toContain("judging");
  child.kill(signal);
  expect(await ended).toMatchObject({ code });
  const temporary = () =>
    readdirSync(cwd, { recursive: true }).filter((name) => /^minos-\d+\/tmp\/./.test(String(name)));
  await expect.poll(() => [...processesWith(cwd), ...temporary()]).toEqual([]);
});

test("a run whose checker never ends is unknown after its time limit", async () => {
  const { code, out } = await start(["run", "--checker-time", "100ms"]).ended;
  expect([code, unwrapped(out)]).toEqual([
    2,
    expect.stringContaining("the endless checker did not end within the time limit"),
  ]);
});
