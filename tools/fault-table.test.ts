// The table of faults and clusters agrees with what `checkSchedule` accepts and refuses.
import { describe, expect, test } from "vitest";
import { nodeNames } from "../cluster/index.js";
import { builtInKinds, parseFaults } from "../nemesis/index.js";
import type { Draw } from "../nemesis/faults/definition.js";
import { createRandom } from "../common/index.js";
import type { JsonValue } from "../history/index.js";
import { capabilitiesByCluster, faultTable } from "./fault-table.js";
import { problemsOf, systemWith } from "../nemesis/testing/schedule-limits.js";

const nodes = nodeNames(3);
/** What the parser requires of a kind beyond a target, where the kind cannot draw that itself. */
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
  "damage-file": { how: "flip" },
  "clock-jump": { offset_ms: 60_000 },
  "clock-drift": { ms_per_s: 100 },
  "clock-strobe": { offset_ms: 5_000, period_ms: 200 },
  "clock-rate": { rate: 0.9 },
  "member-add": { target: { by: "name", nodes: ["n3"] } },
  "late-messages": { links: ["n1>n2"], collect_ms: 100 },
  "link-latency": { links: ["n1>n2"], latency_ms: 100 },
  "hold-threads": { hold_ms: 20, seed: 1 },
  "slow-clients": { bytes_per_s: 1_000 },
  "large-values": { bytes: 1_024, target: { by: "all" } },
  "bulk-load": { writes: 100, keys: 10, bytes: 1_024 },
  "load-pause": { of: "writes", target: { by: "all" } },
  "outside-service": { how: "refuse", target: { by: "all" } },
  webhooks: { how: "twice", target: { by: "all" } },
  "error-answers": { of: "services" },
};
const clusters = capabilitiesByCluster();

/** The mildest choice of each sort, so that a kind which draws its fields needs no row above. */
const mildestDraw = (): Draw => ({
  group: 0,
  members: nodes,
  random: createRandom(1, "fault table"),
  adminActions: [],
  mode: () => "stall",
  shape: () => "halves",
  between: (mild) => mild,
  target: () => ({ by: "leader", group: 0 }),
});

describe.each(faultTable())("$kind", ({ kind, cells }) => {
  test.each(["simulation", "local", "docker"] as const)("on %s is accepted or refused as the table says", (cluster) => {
    const entry = [...builtInKinds().values()].find((definition) => definition.kind === kind) ?? expect.fail(kind);
    const target = ["partition", "link-latency", "late-messages"].includes(kind)
      ? {}
      : { target: { by: "leader", group: 0 } };
    const fields = parameters[kind] === undefined ? entry.draw?.(mildestDraw()) : {};
    const fault = { kind, at_ms: 0, for_ms: 1_500, ...fields, ...target, ...parameters[kind] };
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
