// More evidence never lowers a measure of strength below a minimum that a shorter run reaches.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../history/index.js";
import { isNightly } from "../../test/testing/cases.js";
import { toleratedMisses, type FaultSpan } from "../common/faults.js";
import type { Measure } from "./measure.js";
import { judge } from "../judge.js";
import { checkLinearizability } from "../linearizability/linearizability.js";
import { casRegister } from "../models/index.js";
import { operation } from "../testing/builders.js";
import { wholeRun } from "../testing/run-events.js";
import { measureCorruptions } from "./corruptions.js";
import { measureOptional, missedRequirements } from "./test-strength.js";
import { historyOf } from "../testing/events-of.js";

const valueOf = (strength: readonly Measure[], id: string): number =>
  strength.find((one) => one.id === id && one.subject === null)?.value ?? Number.NaN;

test("the count of exposing reads near faults never falls, however long one key's history grows", () => {
  const counts = [400, 2_000, 12_000, ...(isNightly ? [210_000] : [])].map((length) => {
    const operations = Array.from({ length }, (_, at) =>
      at % 2 === 0
        ? operation(at, "put", at, null, 2 * at, 2 * at + 1)
        : operation(at, "get", null, at - 1, 2 * at, 2 * at + 1),
    );
    // One fault in each 4,000 operations, which meets 60 reads.
    const faults = Array.from({ length: Math.ceil(length / 4_000) }, (_, at) => ({
      confirmedOn: 8_000 * at,
      confirmedOff: 8_000 * at + 240,
    }));
    const requirements = { exposing_reads_near_faults: 50 };
    const run = { operations, initial: null, faults, nearFaultNs: 0, requirements, corruptions: { count: 1 } };
    const strength = measureCorruptions(run, casRegister, checkLinearizability(operations, casRegister, run).keys);
    expect([missedRequirements(strength), valueOf(strength, "exposing_read_share")]).toEqual([[], 1]);
    return valueOf(strength, "exposing_reads_near_faults");
  });
  expect(counts).toEqual([60, 60, 180, ...(isNightly ? [300] : [])]);
});

test("one fault that met no load makes a short run weak, but not a run with ten that did", () => {
  const cutWith = (offeredBytes: number) => ({ link: "n1>n2", offeredBytes, deliveredBytes: 0, isRefused: false });
  const weaknessesWith = (good: number): number => {
    const faults = Array.from({ length: good + 1 }, (_, fault) => {
      const on = 100 * fault;
      const off = 100 * fault + 50;
      const times = { requested: on, confirmedOn: on, healRequested: off, confirmedOff: off };
      return { fault, series: null, targets: [`n${fault}`], ...times, cuts: [cutWith(fault < good ? 9 : 0)] };
    }) as unknown as readonly FaultSpan[];
    const operations = faults.slice(0, good).map((_, at) => operation(at, "get", null, null, 100 * at, 100 * at + 5));
    const requirements = { in_flight_at_fault: 1, called_during_fault: 1, cut_links_proved: 1 };
    return missedRequirements(measureOptional({ requirements, history: historyOf(operations), faults, nodes: [] }))
      .length;
  };
  expect([weaknessesWith(3), weaknessesWith(10)]).toEqual([3, 0]);
});

test.each(isNightly ? [1, 2, 3, 4, 5] : [1])(
  "seed %d: a longer run of the same load meets all requirements",
  (seed) => {
    const requirements = {
      exposing_read_share: 0.3,
      exposing_reads_near_faults: 10,
      mean_concurrency: 2,
      in_flight_at_fault: 1,
      called_during_fault: 10,
      node_share: 0.05,
    };
    for (const operations of [600, isNightly ? 60_000 : 3_000]) {
      const { input } = wholeRun({ seed, operations, keys: 2, domain: "unique" });
      const more = {
        requirements: { ...input.requirements, ...requirements },
        nearFaultNs: 0,
        corruptions: { count: 1 },
      };
      expect(judge({ ...input, ...more }).unknown, `${operations} operations`).toEqual([]);
    }
  },
);

test("a long run may miss one in fifty faults, but no kind that never worked", () => {
  const { input } = wholeRun({ operations: 600 });
  const own = input.events.filter((event) => event.type === "fault");
  const judgedWith = (worked: number, missed: readonly string[]) => {
    const events = input.events.flatMap((event): readonly HistoryEvent[] => {
      if (event.type !== "fault" || event.fault !== 0) return [event];
      const again = Array.from({ length: worked }, (_, at) => ({ ...event, fault: 2 + at }));
      const skipped = missed.map((kind, at) => ({ ...event, fault: 2 + worked + at, kind, stage: "void" as const }));
      return [event, ...again, ...(event === own[0] ? skipped : [])];
    });
    const expectedFaults = 2 + worked + missed.length;
    const requirements = { confirmed_faults: expectedFaults };
    return judge({ ...input, events, expectedFaults, requirements, corruptions: { count: 0 } });
  };
  expect(judgedWith(60, ["kill"])).toMatchObject({
    valid: true,
    warnings: [expect.stringContaining("1 of 63 faults")],
  });
  for (const verdict of [judgedWith(20, ["kill"]), judgedWith(60, ["kill", "kill"]), judgedWith(60, ["pause"])])
    expect(verdict.valid).toBe("unknown");
});

test.each<[string, Partial<FaultSpan>, readonly number[], readonly number[]]>([
  ["for a few faults without an effect", { confirmedOn: null }, [50, 51, 199], [50, 51, 199]],
  ["for no fault that may still be on", { confirmedOn: null, confirmedOff: null }, [50], []],
  ["for no fault that began and did not end", { confirmedOff: null }, [50], []],
  ["for no kind that has stopped working", { confirmedOn: null }, [198, 199], []],
])("a long run is forgiven %s", (_, change, changed, expected) => {
  const worked = { kind: "kill", targets: ["n1"], requested: 1, confirmedOn: 2, confirmedOff: 3 };
  const faults = Array.from({ length: 200 }, (__, fault) => ({
    fault,
    ...worked,
    ...(changed.includes(fault) && change),
  }));
  expect(toleratedMisses(faults as unknown as readonly FaultSpan[]).map(({ fault }) => fault)).toEqual(expected);
});

test.each<[string, Partial<FaultSpan>, number, number]>([
  ["may leave two in three without an effect", { confirmedOn: null }, 6, 6],
  ["must not leave more without one", { confirmedOn: null }, 7, 0],
  ["must each be seen to end", { confirmedOn: null, confirmedOff: null }, 1, 0],
])("the steps of sequences %s", (_, change, changed, expected) => {
  const worked = { kind: "pause", targets: ["n1"], isStep: true, requested: 1, confirmedOn: 2, confirmedOff: 3 };
  const steps = Array.from({ length: 9 }, (__, fault) => ({ fault, ...worked, ...(fault < changed && change) }));
  expect(toleratedMisses(steps as unknown as readonly FaultSpan[])).toHaveLength(expected);
});

test.each([
  ["the faults that were confirmed keep their verdict if the others have may_miss", { may_miss: true }, 5, true],
  ["no fault may miss without may_miss", {}, 1, "unknown"],
])("in the trials of a short run, %s", (_, fields, missCount, valid) => {
  const { input } = wholeRun({ operations: 600 });
  const first = input.events.find((event) => event.type === "fault");
  const events = input.events.flatMap((event): readonly HistoryEvent[] => {
    if (event.type !== "fault") return [event];

    const ofTrial = { ...event, spec: { ...event.spec, trial: 1, ...fields } };
    const missed = Array.from({ length: missCount }, (__, index) => ({
      ...ofTrial,
      fault: 2 + index,
      stage: "void" as const,
    }));
    return event === first ? [ofTrial, ...missed] : [ofTrial];
  });
  const expectedFaults = 2 + missCount;
  const requirements = { confirmed_faults: expectedFaults };

  expect(judge({ ...input, events, expectedFaults, requirements, corruptions: { count: 0 } }).valid).toBe(valid);
});

test("may_miss excuses nothing if no fault of the run was confirmed, and never a fault that may still be on", () => {
  const missed = { mayMiss: true, requested: null, confirmedOn: null, confirmedOff: null } as FaultSpan;
  const confirmed = { ...missed, requested: 1, confirmedOn: 2, confirmedOff: 3 };

  expect(toleratedMisses([missed, missed])).toEqual([]);
  expect(toleratedMisses([confirmed, missed, { ...missed, requested: 4 }])).toEqual([missed]);
});
