// The table of faults and clusters agrees with what `checkSchedule` accepts and refuses.
import { describe, expect, test } from "vitest";
import { nodeNames } from "../cluster/index.js";
import { builtInKinds, parseFaults } from "../nemesis/index.js";
import type { JsonValue } from "../history/index.js";
import { capabilitiesByCluster, faultTable } from "./fault-table.js";
import { problemsOf, systemWith } from "../nemesis/testing/schedule-limits.js";

const nodes = nodeNames(3);
/** What the parser requires of a kind beyond a target. */
const parameters: Partial<Record<string, { readonly [name: string]: JsonValue }>> = {
  partition: { shape: "halves", mode: "stall", group: 0, scope: "group" },
  "crash-point": { how: "hang" },
  "kill-after": { operation: "compact" },
  "left-behind": { writes: 10 },
  "kill-again": { times: 1, up_ms: 100 },
  operation: { name: "compact" },
  "delete-pod": { how: "evict" },
  "cut-off": { from: "dns" },
  "upgrade-node": { to: "next" },
  restart: { how: "kill" },
  bandwidth: { rate_kb_per_s: 4 },
  slicing: { piece_bytes: 8, pause_ms: 4 },
  "limit-data": { limit_bytes: 500 },
  reset: { after_ms: 100 },
  latency: { latency_ms: 100, jitter_ms: 10 },
  "damage-file": { how: "flip" },
  "packet-loss": { percent: 5 },
  "clock-jump": { offset_ms: 60_000 },
  "clock-drift": { ms_per_s: 100 },
  "clock-strobe": { offset_ms: 5_000, period_ms: 200 },
  "clock-rate": { rate: 0.9 },
  "cpu-quota": { cores: 0.1 },
  "memory-limit": {},
  "duplicate-requests": { copies: 2, every_ms: 10 },
  "disk-slow": { rate_kb_per_s: 64 },
  "member-add": { target: { by: "name", nodes: ["n3"] } },
  "late-messages": { links: ["n1>n2"], collect_ms: 100 },
  "link-latency": { links: ["n1>n2"], latency_ms: 100 },
  "hold-threads": { hold_ms: 20, seed: 1 },
  "slow-clients": { bytes_per_s: 1_000 },
  "large-values": { bytes: 1_024, target: { by: "all" } },
  "bulk-load": { writes: 100, keys: 10, bytes: 1_024 },
  "load-pause": { of: "writes", target: { by: "all" } },
  "slow-close": { delay_ms: 1_000 },
  "outside-service": { how: "refuse", target: { by: "all" } },
};
const clusters = capabilitiesByCluster();

describe.each(faultTable())("$kind", ({ kind, cells }) => {
  test.each(["simulation", "local", "docker"] as const)("on %s is accepted or refused as the table says", (cluster) => {
    const entry = [...builtInKinds().values()].find((one) => one.kind === kind) ?? expect.fail(kind);
    const target = ["partition", "link-latency", "late-messages"].includes(kind)
      ? {}
      : { target: { by: "leader", group: 0 } };
    const fault = { kind, at_ms: 0, for_ms: 1_500, ...target, ...parameters[entry.kind] };
    const problems = problemsOf(parseFaults([fault], builtInKinds()), {
      system: systemWith({}),
      kinds: builtInKinds(),
      nodes,
      groups: [{ group: 0, members: nodes }],
      upgradeTo: ["next"],
      timeLimitMs: 10_000,
      operationTimeoutMs: 500,
      electionTimeoutMs: 200,
      capabilities: clusters[cluster],
    });
    const cell = cells[cluster];
    if (cell === "yes") expect(problems).toEqual([]);
    else expect(problems.join()).toContain(cell.replace("unsupported: ", "").split(";")[0]);
  });
});

test.each(["simulation", "local", "docker"] as const)(
  "a refusal on %s advises only kinds that work there",
  (cluster) => {
    const rows = faultTable();
    const advisedWords = rows.flatMap(({ cells }) => /\buse (.+)/.exec(cells[cluster])?.[1]?.split(/[^\w-]+/) ?? []);

    const advised = rows.filter(({ kind }) => advisedWords.includes(kind));

    expect(advised).not.toEqual([]);
    expect(advised.filter(({ cells }) => cells[cluster] !== "yes")).toEqual([]);
  },
);
