import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { ClusterEvent } from "../../cluster.js";
import { nodeName } from "../../names.js";
import { NodeGate } from "./node-gate.js";

const node = nodeName("n1");
const crash: ClusterEvent = { type: "exited", node, code: 127, signal: null, expected: false, logTail: [] };

function crashAfter(damage: (program: string) => void) {
  const emitted: ClusterEvent[] = [];
  const gate = new NodeGate({
    node,
    directory: mkdtempSync(join(tmpdir(), "minos-gate-")),
    report: () => undefined,
    emit: (event) => emitted.push(event),
  });
  onTestFinished(() => gate.close());
  damage(join(gate.folder, "minos-gate"));
  return { judged: gate.excuse(crash), emitted };
}

test("a node behind an intact gate is blamed for its crash", () => {
  expect(crashAfter(() => undefined)).toEqual({ judged: crash, emitted: [] });
});

test.each([
  ["removed", (program: string) => rmSync(program)],
  ["emptied", (program: string) => writeFileSync(program, "")],
])("a node is not blamed for its end if the gate's program was %s", (_, damage) => {
  expect(crashAfter(damage)).toMatchObject({
    judged: { expected: true },
    emitted: [{ type: "error", endsRun: true, detail: expect.stringContaining("minos-gate") as string }],
  });
});
