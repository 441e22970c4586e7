// The fault `late-messages`, with the built command and real processes. server.mjs explains the planted bug.
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { isNightly } from "../testing/cases.js";
import { lenientPlan, minos, temporaryFolder } from "../testing/minos.js";

const links = ["n2>n1", "n3>n1"];
const late = { kind: "late-messages", links, collect_ms: 150 };
/** A valid run must be judged to its end, which gets much harder with each further addition that waits on a key. */
const fewClients = { concurrency: 6 };

async function run(ignores: "older" | "last", untimed: readonly object[], fields: object = {}) {
  const faults = untimed.map((fault) => ({ ...fault, at_ms: 0, for_ms: 600, paced: true, glitch: true }));
  const system = ["--system", resolve("test/late-messages/system.mjs"), "--set", `ignores=${ignores}`];
  const plan = lenientPlan({ faults, ...fields });
  const cwd = temporaryFolder();

  const { code, out, err } = await minos(["run", ...system, "--on", "local", "--time-limit", "1s", ...plan], { cwd });
  return { code, said: `${out}${err}`.replaceAll(/\s+/g, " "), verdictFile: join(cwd, "results/latest/verdict.json") };
}

test("a node that trusts an old connection adds twice, and the story tells of the late bytes", async () => {
  // On a busy machine, additions would time out, and each of them could explain the surplus.
  const fields = { operation_timeout_ms: 5_000, checker: { time_ms: 2_000 } };
  const { code, said } = await run("last", [late, late, late], fields);

  expect(code, said).toBe(1);
  expect(said).toMatch(
    /held the messages from n2 and n3 to n1 on their old connections .*\([1-9]\d* bytes arrived late/,
  );
});

if (isNightly)
  test("that node passes when the same links are reset, dropped, stalled and delayed", async () => {
    const cuts = ["reset", "drop", "stall"].map((mode) => ({ kind: "partition", shape: "custom", mode, links }));

    const { code, said } = await run("last", [...cuts, { kind: "link-latency", links, latency_ms: 200 }], fewClients);

    expect(code, said).toBe(0);
  });

if (isNightly)
  test("a node that ignores all old numbers is valid, and late messages count as tested", async () => {
    const { code, said, verdictFile } = await run("older", [late, late, late], fewClients);

    expect(code, said).toBe(0);
    expect(readFileSync(verdictFile, "utf8")).toContain("(late-messages) took effect on n1");
  });
