// The parser and the JSON Schema accept and refuse the same faults, and errors name the field.
import { readFileSync } from "node:fs";
import { Ajv2020 } from "ajv/dist/2020.js";
import { describe, expect, test } from "vitest";
import { maxFaults, parseFaults, parseTrials } from "./parse.js";
import { parseBuiltIn } from "./testing/schedule-limits.js";
import { builtInKinds } from "./faults/index.js";
import "../extensions/applications/extension.js";
import "../extensions/simulation/extension.js";

const schema = readFileSync(new URL("../docs/schemas/fault.schema.json", import.meta.url), "utf8");
const validate = new Ajv2020({ strict: true }).compile(JSON.parse(schema) as object);

const timed = { at_ms: 0, for_ms: 1_500 };
const good = [
  { kind: "kill", ...timed, target: { by: "leader", group: 0 } },
  { kind: "unsynced-names", ...timed, target: { by: "all" }, watch_ms: 500 },
  { kind: "power-cut", ...timed, target: { by: "leader", group: 0 }, behind_ms: 500, hang_ms: 400, flush: true },
  { kind: "terminate", ...timed, target: { by: "all" } },
  { kind: "restart", ...timed, how: "terminate", target: { by: "leader", group: 0 } },
  { kind: "pause", ...timed, glitch: true, target: { by: "name", nodes: ["n1"] } },
  { kind: "pause", ...timed, target: { by: "random", count: 2 } },
  { kind: "partition", ...timed, shape: "majorities-ring", mode: "stall", group: "random", scope: "all" },
  { kind: "bandwidth", ...timed, target: { by: "all" }, rate_kb_per_s: 4 },
  { kind: "slicing", ...timed, target: { by: "all" }, piece_bytes: 16, pause_ms: 2 },
  { kind: "limit-data", ...timed, target: { by: "all" }, limit_bytes: 400 },
  { kind: "reset", ...timed, target: { by: "all" }, after_ms: 0 },
  { kind: "slow-close", ...timed, target: { by: "leader", group: 0 }, delay_ms: 1_000 },
  { kind: "late-answers", ...timed, target: { by: "leader", group: 0 } },
  { kind: "late-messages", ...timed, links: ["n1>n2"], collect_ms: 100 },
  { kind: "lost-answers", ...timed, target: { by: "all" } },
  { kind: "client-death", ...timed, target: { by: "leader", group: 0 } },
  { kind: "client-death", ...timed, target: { by: "all" }, within_ms: 20 },
  { kind: "client-pause", ...timed, target: { by: "all" } },
  { kind: "silent-connections", ...timed, target: { by: "all" }, candidate: "follower" },
  { kind: "slow-clients", ...timed, target: { by: "all" }, bytes_per_s: 2_000 },
  { kind: "large-values", ...timed, target: { by: "all" }, bytes: 4_096 },
  { kind: "bulk-load", ...timed, target: { by: "all" }, writes: 100, keys: 10, bytes: 1_024 },
  { kind: "load-pause", ...timed, target: { by: "all" }, of: "writes" },
  { kind: "outside-service", ...timed, target: { by: "all" }, how: "lose-answer" },
  { kind: "webhooks", ...timed, target: { by: "all" }, how: "twice" },
  { kind: "duplicate-requests", ...timed, target: { by: "all" }, copies: 2, every_ms: 10 },
  { kind: "duplicate-requests", ...timed, target: { by: "all" }, every_ms: 2 },
  { kind: "latency", ...timed, target: { by: "minority", group: "random" }, latency_ms: 100, jitter_ms: 0 },
  { kind: "latency", ...timed, target: { by: "all" }, latency_ms: 100, jitter_ms: 0, sent_limit_bytes: 300 },
  { kind: "partition", ...timed, shape: "custom", mode: "stall", links: ["n1>n2", "n3>n1"] },
  { kind: "partition", ...timed, shape: "bridge", mode: "drop", group: 0, scope: "all" },
  { kind: "pause", ...timed, target: { by: "ring-neighbours", group: 1 } },
  { kind: "damage-file", ...timed, target: { by: "leader", group: 0 }, how: "flip" },
  { kind: "fail-fsync", ...timed, target: { by: "minority", group: 0 } },
  { kind: "disk-full", ...timed, target: { by: "minority", group: 0 } },
  { kind: "crash-point", ...timed, target: { by: "all" }, how: "EIO", point: "sync wal/#.wal", power_cut: true },
  { kind: "link-latency", ...timed, links: ["n1>n2"], latency_ms: 100 },
  { kind: "hold-threads", ...timed, target: { by: "all" }, hold_ms: 20, seed: 1, functions: ["main.stop"] },
  { kind: "pause-program", ...timed, target: { by: "all" }, program: 1 },
  { kind: "slow-call", ...timed, target: { by: "all" }, paced: true, series: "a", start_ms: 0, when: "catch-up" },
  { kind: "kill-after", ...timed, target: { by: "all" }, operation: "compact" },
  { kind: "left-behind", ...timed, target: { by: "follower", group: 0 }, writes: 300 },
  { kind: "upgrade-node", ...timed, target: { by: "all" }, to: "2.0" },
  { kind: "kill-again", ...timed, target: { by: "all" }, times: 2, up_ms: 300 },
  { kind: "latent-error", ...timed, target: { by: "random", count: 1 } },
  { kind: "wipe-disk", ...timed, target: { by: "follower", group: "random" } },
  { kind: "operation", ...timed, target: { by: "leader", group: 0 }, name: "compact" },
  { kind: "member-add", ...timed, target: { by: "spare", group: 0 } },
  { kind: "member-remove", ...timed, target: { by: "leader", group: 0 } },
  { kind: "member-shrink", ...timed, target: { by: "follower", group: 0 } },
  { kind: "member-replace", ...timed, target: { by: "minority", group: "random" } },
  { kind: "clock-jump", ...timed, target: { by: "leader", group: 0 }, offset_ms: -60_000 },
  { kind: "clock-drift", ...timed, target: { by: "all" }, ms_per_s: 100 },
  { kind: "clock-strobe", ...timed, target: { by: "all" }, offset_ms: 5_000, period_ms: 200 },
  { kind: "clock-rate", ...timed, target: { by: "all" }, rate: 0.9 },
  { kind: "packet-loss", ...timed, target: { by: "all" }, percent: 5 },
  { kind: "packet-loss", ...timed, target: { by: "leader", group: 0 }, percent: 0.5 },
  { kind: "memory-limit", ...timed, target: { by: "leader", group: 0 } },
  { kind: "cpu-quota", ...timed, target: { by: "leader", group: 0 }, cores: 0.05 },
];
const bad: readonly (readonly [object, string])[] = [
  [
    { kind: "slow-close", ...timed, target: { by: "all" }, delay_ms: 499 },
    "faults[0].delay_ms: expected a whole number of at least 500, got 499",
  ],
  [
    { kind: "slow-close", ...timed, target: { by: "all" }, delay_ms: 5_001 },
    "faults[0].delay_ms: expected at most 5000, got 5001",
  ],
  [
    { kind: "duplicate-requests", ...timed, target: { by: "all" }, copies: 21, every_ms: 10 },
    "faults[0].copies: expected at most 20, got 21",
  ],
  [
    { kind: "duplicate-requests", ...timed, target: { by: "all" }, every_ms: 0 },
    "faults[0].every_ms: expected a whole number of at least 1",
  ],
  [{ kind: "client-death", ...timed }, "faults[0].target"],
  [
    { kind: "packet-loss", ...timed, target: { by: "all" }, percent: 101 },
    "faults[0].percent: expected at most 100, got 101",
  ],
  [
    { kind: "damage-file", ...timed, target: { by: "all" } },
    "faults[0].how: expected one of flip, zero, truncate, swap",
  ],
  [
    { kind: "slicing", ...timed, target: { by: "all" }, piece_bytes: 0, pause_ms: 2 },
    "faults[0].piece_bytes: expected a whole number of at least 1",
  ],
  [
    { kind: "clock-jump", ...timed, target: { by: "all" }, offset_ms: 99 },
    "faults[0].offset_ms: expected a whole number from 100 to 315360000000, or the negative of one, got 99",
  ],
  [
    { kind: "clock-drift", ...timed, target: { by: "all" }, ms_per_s: 901 },
    "faults[0].ms_per_s: expected a whole number from 20 to 900, or the negative of one, got 901",
  ],
  [
    { kind: "clock-strobe", ...timed, target: { by: "all" }, offset_ms: 500, period_ms: 50 },
    "faults[0].period_ms: expected a whole number of at least 100, got 50",
  ],
  [
    { kind: "cpu-quota", ...timed, target: { by: "all" }, cores: 0 },
    "faults[0].cores: expected a number of at least 0.01",
  ],
  [
    { kind: "limit-data", ...timed, target: { by: "all" } },
    "faults[0].limit_bytes: expected a whole number of at least 1",
  ],
  [
    { kind: "reset", ...timed, target: { by: "all" }, after_ms: 1_001 },
    "faults[0].after_ms: expected at most 1000, got 1001",
  ],
  [
    { kind: "flood", ...timed },
    "faults[0].kind: expected one of kill, terminate, restart, pause, partition, latency, bandwidth",
  ],
  [{ kind: "restart", ...timed, target: { by: "all" } }, "faults[0].how: expected one of kill, terminate"],
  [{ kind: "kill", ...timed }, "faults[0].target: expected an object"],
  [{ kind: "kill", ...timed, target: { by: "king" } }, "faults[0].target.by: expected one of"],
  [{ kind: "kill", ...timed, target: { by: "leader" } }, "faults[0].target.group: expected a whole number"],
  [{ kind: "kill", ...timed, target: { by: "name", nodes: [] } }, "faults[0].target.nodes: expected a list of names"],
  [{ kind: "kill", ...timed, target: { by: "random", count: 0 } }, "faults[0].target.count: expected a whole number"],
  [{ kind: "kill", ...timed, target: { by: "all" }, force: 1 }, "faults[0]: unknown field force"],
  [{ kind: "kill", at_ms: -1, for_ms: 1, target: { by: "all" } }, "faults[0].at_ms: expected a number of at least 0"],
  [{ kind: "kill", at_ms: 0, for_ms: 0, target: { by: "all" } }, "faults[0].for_ms: expected a number of at least 1"],
  [{ kind: "kill", ...timed, glitch: "yes", target: { by: "all" } }, "faults[0].glitch: expected true or false"],
  [
    { kind: "partition", ...timed, shape: "star", mode: "drop", group: 0, scope: "all" },
    "faults[0].shape: expected one of",
  ],
  [
    { kind: "partition", ...timed, shape: "halves", mode: "burn", group: 0, scope: "all" },
    "faults[0].mode: expected one of",
  ],
  [
    { kind: "partition", ...timed, shape: "custom", mode: "drop", links: [] },
    "faults[0].links: expected a list of directed links",
  ],
  [
    { kind: "partition", ...timed, shape: "custom", mode: "drop", links: ["n1-n2"] },
    'faults[0].links[0]: "n1-n2" is not a directed link',
  ],
  [
    { kind: "partition", ...timed, shape: "custom", mode: "drop", links: ["n1>n2"], group: 0 },
    "faults[0]: unknown field group",
  ],
  [{ kind: "bandwidth", ...timed, target: { by: "all" }, rate_kb_per_s: 0 }, "faults[0].rate_kb_per_s: expected"],
  [{ kind: "latency", ...timed, target: { by: "all" }, latency_ms: 0, jitter_ms: 0 }, "faults[0].latency_ms: expected"],
];

describe("parser and schema", () => {
  test.each(good)("take $kind", (fault) => {
    expect(parseBuiltIn([fault])).toEqual([fault]);
    expect(validate(fault)).toBe(true);
  });

  test.each(bad)("refuse %j", (fault, message) => {
    expect(() => parseBuiltIn([fault as never])).toThrow(message);
    expect(validate(fault)).toBe(false);
  });

  test("refuse what is not a list", () => {
    expect(() => parseBuiltIn({})).toThrow("faults: expected a list");
    expect(() => parseBuiltIn([null])).toThrow("faults[0]: expected an object");
  });
});

test("each pass of a loop has trials and series of its own, and the time limit may drop the later ones", () => {
  const step = { kind: "pause", target: { by: "all" }, at_ms: 0, for_ms: 300, paced: true, start_ms: 0, series: "s" };
  const loop = { composition: "loop", times: 2, faults: [2, 3].map((trial) => ({ ...step, trial })) };

  expect(parseFaults([loop], null).map(({ trial, series, droppable }) => [trial, series, droppable])).toEqual([
    [2, "s", undefined],
    [3, "s", undefined],
    [4, "s, pass 2", true],
    [5, "s, pass 2", true],
  ]);
});

test("a loop of faults with fixed times needs the time between its passes", () => {
  const loop = {
    composition: "loop",
    times: 2,
    faults: [{ kind: "kill", target: { by: "all" }, at_ms: 9, for_ms: 1 }],
  };

  expect(() => parseFaults([loop], null)).toThrow("faults[0].every_ms: this field is missing");
  expect(parseFaults([{ ...loop, every_ms: 100 }], null).map(({ at_ms }) => at_ms)).toEqual([9, 109]);
});

describe("a list of trials", () => {
  const step = { kind: "kill", target: { by: "all" }, for_ms: 100 };
  const trialOf = (...steps: readonly object[]) => ({ family: "a", sequences: [{ steps }] });
  const parse = (list: readonly object[]) => parseTrials(list as never, builtInKinds());

  test("is read with all its fields", () => {
    const steps = [step, { ...step, series: "s", start_ms: 5, when: "election", wait_ms: 6, until: "last-step" }];
    const sequence = { exact: true, not_before_ms: 1, quiet_before_ms: 2, idle_ms: 3, election_ms: 4, steps };
    const trial = {
      family: "a",
      at_ms: 7,
      gap_ms: 8,
      required: true,
      may_miss: true,
      background: [step],
      sequences: [sequence],
    };

    expect(parse([trial])).toEqual([trial]);
  });

  test.for([
    ["a fault beside a trial", { ...step, at_ms: 0 }, "faults[1]: expected a trial with sequences"],
    ["an unknown field", { ...trialOf(step), paced: true }, "trials[1]: unknown field paced"],
    ["an empty sequence", trialOf(), "expected at least one fault"],
    [
      "a step with a field of the flat form",
      trialOf(step, { ...step, at_ms: 0 }),
      "trials[1].sequences[0].steps[1]: unknown field at_ms",
    ],
    [
      "a background with a start",
      { ...trialOf(step), background: [{ ...step, start_ms: 1 }] },
      "trials[1].background[0]: unknown field start_ms",
    ],
  ] as const)("is refused with %s", ([, entry, message]) => {
    expect(() => parse([trialOf(step), entry])).toThrow(message);
  });

  test("may have an unknown kind only until the system is loaded", () => {
    const list = [{ family: "a", sequences: [{ steps: [{ ...step, kind: "flood" }] }] }];

    expect(parseTrials(list, null)).toEqual(list);
    expect(() => parse(list)).toThrow("trials[0].sequences[0].steps[0].kind: expected one of");
  });

  test("is bounded by the number of its steps", () => {
    const half = trialOf(...Array.from({ length: maxFaults / 2 + 1 }, () => step));

    expect(() => parse([half, half])).toThrow(`more than ${maxFaults} faults`);
  });
});
