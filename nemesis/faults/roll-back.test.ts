// Tests when a roll-back is confirmed, and that it hits only a minority of a group.
import { describe, expect, test } from "vitest";
import { contentsOf, nodeNames, type DiskContents, type NodeName } from "../../cluster/index.js";
import { createRandom } from "../../history/index.js";
import { planFault } from "../testing/schedule-limits.js";
import type { Fault } from "./index.js";
import { watchStopped } from "./processes.js";
import { watchRolledBack, type RolledBack } from "./roll-back.js";
import type { Sample } from "./observe.js";
import type { ClusterView } from "./view.js";

const nodes = nodeNames(3);
const n1 = nodes[0] ?? expect.fail("no node");
const disk = (text: string): DiskContents => contentsOf([{ path: "log", bytes: Buffer.from(text) }]);
const states = (kept: string, forgotten: string): ReadonlyMap<NodeName, RolledBack> =>
  new Map([[n1, { kept: disk(kept), forgotten: disk(forgotten) }]]);

const sample = (state: "running" | "exited" | "never-started", files: DiskContents | null): Sample => ({
  startedMs: 0,
  endedMs: 0,
  processes: new Map([
    [n1, { node: n1, state, pid: 1, incarnation: "1", cpuTimeMs: null, exitCode: null, exitSignal: null }],
  ]),
  ready: new Map(),
  links: new Map(),
  attempts: new Map(),
  files: new Map(files === null ? [] : [[n1, files]]),
  failures: [],
});
const see = (after: Sample, rolledBack: ReadonlyMap<NodeName, RolledBack>) => {
  const last = sample("running", null);
  return watchRolledBack(watchStopped([n1], last, true), [n1], rolledBack).see(after);
};

describe("a roll-back", () => {
  test("is confirmed when the node is down and has its earlier disk, also in a new container", () => {
    expect(see(sample("exited", disk("old")), states("old", "new"))).toMatchObject({
      confirmed: true,
      evidence: { disks: { n1: { is: disk("old"), kept: disk("old"), forgotten: disk("new") } } },
    });
    expect(see(sample("never-started", disk("old")), states("old", "new")).confirmed).toBe(true);
  });

  test.each([
    ["the node still runs", sample("running", disk("old")), states("old", "new")],
    ["the disk is as the node left it", sample("exited", disk("new")), states("old", "new")],
    ["the disk matches neither state", sample("exited", disk("mixed")), states("old", "new")],
    ["the disk could not be read", sample("exited", null), states("old", "new")],
    ["nothing had been written since the copy", sample("exited", disk("old")), states("old", "old")],
    ["no copy was recorded", sample("exited", disk("old")), new Map<NodeName, RolledBack>()],
  ])("is not seen when %s", (_, after, rolledBack) => {
    expect(see(after, rolledBack).confirmed).toBe(false);
  });

  const plan = (names: readonly NodeName[], lost: readonly NodeName[] = []) => {
    const fault: Fault = {
      kind: "roll-back",
      target: { by: "name", nodes: names },
      forgets_ms: 500,
      at_ms: 0,
      for_ms: 1_500,
    };
    const view: ClusterView = {
      nodes,
      groups: [{ group: 0, members: nodes }],
      leaders: new Map([[0, n1]]),
      processes: new Map(nodes.map((node) => [node, "running"])),
      busyLinks: new Set(),
      lost: new Set(lost),
    };
    return planFault(fault, view, createRandom(1));
  };

  test("hits at most a minority of a group, counting nodes that are still recovering", () => {
    expect(plan([n1])).toMatchObject({ type: "planned", targets: ["n1"], action: { nodes: [n1] } });
    expect(plan(nodes.slice(0, 2))).toMatchObject({ type: "void", reason: expect.stringContaining("not a minority") });
    expect(plan([n1], nodes.slice(1, 2))).toMatchObject({
      type: "void",
      reason: "n1, n2 would be harmed, which is not a minority of group 0",
    });
  });
});
