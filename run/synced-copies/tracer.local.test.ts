import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { findProgram } from "../../cluster/index.js";
import { documentOf, minos, lenientPlan, temporaryFolder } from "../../test/testing/minos.js";
import type { SyncedCopies } from "./finding.js";
import { trace } from "./tracer.js";

const lacksStrace = findProgram("strace") === null && process.env["MINOS_REQUIRE_DOCKER"] !== "1";
if (lacksStrace) console.warn("skipped: the tests of synced copies need strace");

const program = `
const early = fs.openSync("early", "as");
process.stdin.on("data", () => {
  fs.writevSync(early, [Buffer.from("mQz0ea"), Buffer.from("rlyX")]);
  fs.writeFileSync("dirty", "mQz0dirtyX");
  child_process.execSync("printf mQz0childX >child; sync child");
  console.log("done");
});
console.log("ready");`;

test.skipIf(lacksStrace)("a trace shows a new child's sync, an old O_SYNC, and a write without a sync", async () => {
  const folder = temporaryFolder();
  mkdirSync(join(folder, "data"));
  const node = spawn(process.execPath, ["-e", program], { cwd: join(folder, "data") });
  onTestFinished(() => void node.kill("SIGKILL"));
  await once(node.stdout, "data");
  const end = await trace(folder, async () => [Number(node.pid)]);
  node.stdin.write("go");
  await once(node.stdout, "data");
  const { writtenMs, syncedMs } = await end();
  expect([...writtenMs.keys()]).toEqual(["mQz0earlyX", "mQz0dirtyX", "mQz0childX"]);
  expect([...syncedMs.keys()]).toEqual(["mQz0earlyX", "mQz0childX"]);
  expect(readdirSync(folder)).toEqual(["data"]);
});

test.skipIf(lacksStrace)("the store syncs each write on a majority before it answers", async () => {
  const args = "run --synced-copies --nodes 3 --keys 1 --time-limit 1s --operation-timeout 20s --seed 1 --json";
  const ended = await minos([...args.split(" "), ...lenientPlan()], { cwd: temporaryFolder() });
  const document = documentOf(ended);
  expect(document).toMatchObject({ valid: true, synced_copies: { not_found: 0 } });
  expect((document["synced_copies"] as SyncedCopies).counted[0]?.copies).toBeGreaterThanOrEqual(2);
});
