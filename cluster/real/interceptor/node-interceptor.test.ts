import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { ClusterEvent } from "../../cluster.js";
import { nodeName } from "../../names.js";
import { NodeInterceptor } from "./node-interceptor.js";

const node = nodeName("n1");
const crash: ClusterEvent = { type: "exited", node, code: 127, signal: null, expected: false, logTail: [] };

function crashAfter(damage: (program: string) => void) {
  const emitted: ClusterEvent[] = [];
  const interceptor = new NodeInterceptor({
    node,
    directory: mkdtempSync(join(tmpdir(), "minos-interceptor-")),
    report: () => undefined,
    emit: (event) => emitted.push(event),
  });
  onTestFinished(() => interceptor.close());
  damage(join(interceptor.folder, "minos-interceptor"));
  return { judged: interceptor.excuse(crash), emitted };
}

test("a node behind an intact interceptor is blamed for its crash", () => {
  expect(crashAfter(() => undefined)).toEqual({ judged: crash, emitted: [] });
});

test.each([
  ["removed", (program: string) => rmSync(program)],
  ["emptied", (program: string) => writeFileSync(program, "")],
])("a node is not blamed for its end if the interceptor's program was %s", (_, damage) => {
  expect(crashAfter(damage)).toMatchObject({
    judged: { expected: true },
    emitted: [{ type: "error", endsRun: true, detail: expect.stringContaining("minos-interceptor") as string }],
  });
});
