// Tests what Minos no longer requires of a node with a damaged disk.
import { describe, expect, test } from "vitest";
import type { ClusterEvent } from "./cluster.js";
import { exitOnDamage, isRewritten, type DiskState } from "./damage.js";
import { ExpectedExits } from "./expected-exits.js";
import type { NodeName } from "./names.js";

describe("the events of a damaged node", () => {
  const [n1, n2] = ["n1", "n2"] as unknown as readonly [NodeName, NodeName];
  const judged = (event: ClusterEvent, state: DiskState = "wiped") => {
    const exits = new ExpectedExits();
    exits.expectExit(n1, exitOnDamage(state));
    return exits.judge(event)[0];
  };
  const exit = (node: NodeName, code: number | null, signal: string | null): ClusterEvent => ({
    type: "exited",
    node,
    code,
    signal,
    expected: false,
    logTail: [],
  });

  test("its refusal to start and its error message are not crashes", () => {
    expect(judged(exit(n1, 1, null))).toMatchObject({ type: "exited", expected: true });
    const panic = { type: "panic", node: n1, line: "FATAL the log is damaged" } as const;
    expect(judged(panic)).toEqual({
      type: "notice",
      detail: "n1 on its damaged disk: FATAL the log is damaged",
    });
  });

  test("on corrupt files, it may also abort", () => {
    expect(judged(exit(n1, null, "SIGABRT"), "corrupt")).toMatchObject({ expected: true });
  });

  test("signals, clean exits and other nodes' events are reported unchanged", () => {
    for (const event of [exit(n1, null, "SIGSEGV"), exit(n1, 0, null), exit(n2, 1, null)])
      expect(judged(event)).toBe(event);
    const panic = { type: "panic", node: n2, line: "FATAL" } as const;
    expect(judged(panic)).toBe(panic);
  });
});

test("a start repairs a configuration file, unless that is written only once", () => {
  const files = [
    { path: "./server.conf", content: "" },
    { path: "id", content: "", once: true },
  ] as const;
  expect(["server.conf", "id", "log"].filter((path) => isRewritten(path, files))).toEqual(["server.conf"]);
});
