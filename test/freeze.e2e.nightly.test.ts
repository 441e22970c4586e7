// Tests `--on-violation freeze` on processes and containers. It pauses every node, saves its data
// and status, and prints how to inspect it. Ctrl-C releases the nodes. The system is the example
// from docs/system-module.md, whose bug shows within a second.
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { describeWithDocker } from "../docker/testing/require-docker.js";
import { documentOf, minos, processesWith, startMinos, temporaryFolder } from "./testing/minos.js";

interface Frozen {
  readonly all_paused_after_ms: number | null;
  readonly released: string;
  readonly nodes: readonly { readonly state: string; readonly attach: string; readonly data: string | null }[];
}

const shelf = resolve("examples/own-system/shelf.js");
// The violation ends the run. On a busy machine, a read may take long to meet a fresh write.
const args = (on: string): readonly string[] =>
  `run --system ${shelf} --on ${on} --nodes 3 --replication 3 --nemesis none --keys 1 --time-limit 3m --on-violation freeze --json`.split(
    " ",
  );

function expectFrozen(document: Record<string, unknown>, attach: RegExp, released: string): void {
  expect(document["valid"]).toBe(false);
  expect(document["violations"]).toContainEqual(expect.objectContaining({ class: "stale read" }));
  expect(document["left_behind"]).toEqual([]);
  const frozen = document["frozen"] as Frozen;
  expect(frozen.released).toBe(released);
  expect(frozen.all_paused_after_ms).toBeGreaterThan(0);
  expect(frozen.nodes.map(({ state }) => state)).toEqual(["paused", "paused", "paused"]);
  for (const node of frozen.nodes) {
    expect(node.attach).toMatch(attach);
    expect(existsSync(join(String(document["directory"]), node.data ?? "no data"))).toBe(true);
  }
}

test("local: nodes are frozen until Ctrl-C, then the run ends as a violation and leaves nothing behind", async () => {
  const started = startMinos([...args("local"), "--freeze-for", "10m"], { cwd: temporaryFolder() });
  const [, pid = ""] = await started.errMatches(/frozen: n2 {2}process (\d+), data/);
  await started.errMatches(/frozen: for \d+ s more/);
  expect(readFileSync(`/proc/${pid}/stat`, "utf8")).toMatch(/\) T /);
  started.child.kill("SIGINT");
  const ended = await started.ended;
  expect(ended.code, ended.err).toBe(1);
  const document = documentOf(ended);
  expectFrozen(document, /^process \d+, data/, "asked to");
  expect(processesWith(String(document["directory"]))).toEqual([]);
});

await describeWithDocker("docker", () => {
  test("docker: containers are paused and copied, and without a terminal or a duration the run does not wait", async () => {
    const ended = await minos(args("docker"), { cwd: temporaryFolder() });
    expect(ended.code, ended.err).toBe(1);
    expectFrozen(documentOf(ended), /^docker run .*--pid container:/, "nobody waits");
  });
});
