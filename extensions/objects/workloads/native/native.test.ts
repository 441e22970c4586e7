import { expect, test } from "vitest";
import { judge } from "../../../../checker/index.js";
import { formatEdn } from "../../../formats/edn/write-edn.js";
import { operationsOf } from "../../../../history/index.js";
import { readHistory } from "../../../formats/read-history.js";
import { isNightly } from "../../../../test/testing/cases.js";
import { nativeStore, type Mistake } from "../../testing/native-store.js";
import { testOptions } from "../../../../workloads/testing/options.js";
import { simulate, type StoreBehaviour } from "../../../../workloads/testing/simulated-store.js";
import { formOf } from "../../../../workloads/index.js";
import { mutex } from "../mutex.js";
import { set } from "../set.js";
import { extension } from "../../extension.js";

const options = {
  set: { max_elements: 20 },
  counter: {},
  uniqueIds: {},
  mutex: { ttl_ms: 100, stall_every: 3 },
  bank: {},
} as const;
type Name = keyof typeof options;

function play(name: Name, store: Partial<StoreBehaviour>, functions = ["lease-renew"]) {
  const workload = extension.workloads[name].native ?? extension.workloads[name];
  const run = workload.create({ ...testOptions, keys: 2, timeLimitMs: 1_500, functions, own: options[name] }, 1);
  const { events } = simulate({ nodes: 6, concurrency: 18, seed: 1, latencyMs: 8, ...store }, [run.load]);
  return {
    run,
    events,
    workload,
    verdict: judge({ mode: "history", initial: null, events, checker: workload.checker, corruptions: { count: 0 } }),
  };
}

test.each(Object.keys(options) as Name[])(
  "%s is valid though replies are lost and a stall outlasts the leases",
  (name) => {
    const { verdict } = play(name, { perform: nativeStore(), lostReplies: 0.05, stall: { fromMs: 500, toMs: 800 } });
    expect(verdict.summary).toMatch(name === "bank" ? /^Valid/ : /^Valid.*used the system's own/);
  },
);

type Detection = readonly [Name, Mistake, RegExp];

/** Each of these spends seconds on its explanation. */
const slow: readonly Detection[] = [
  ["set", "drops a write", /lost write.*own set-add, set-get/],
  ["counter", "adds twice", /resurrected write.*own counter-add/],
];

test.each<Detection>([
  ...(isNightly ? slow : []),
  ["uniqueIds", "drops a write", /duplicate id.*given twice.*own generate/],
  ["mutex", "ends leases early", /Mutual exclusion broke/],
  ["mutex", "forgets renewals", /lease ended early\. A renewed lease ended early/],
  ["mutex", "lets anybody release", /Mutual exclusion broke/],
  ["mutex", "forgets its tokens", /Fencing tokens did not rise/],
  ["mutex", "ignores tokens", /Fencing broke/],
  ["bank", "drops a write", /wrong total.*, not 80/],
  ["bank", "overdraws", /negative balance.*holds -\d/],
])("%s detects a system that %s", (name, mistake, summary) => {
  const { verdict } = play(name, { perform: nativeStore(mistake) });
  expect([verdict.valid, verdict.summary]).toEqual([false, expect.stringMatching(summary)]);
  expect(verdict.violations[0]?.operations.length).toBeGreaterThan(0);
});

test.each(["set", "counter", "mutex", "bank"] as const)("%s blames no system for a garbled answer", (name) => {
  expect(play(name, { perform: () => "7" }).verdict.summary).toMatch(/^Unknown.*malformed/);
});

test("a bank that forgets every transfer, and a lock that no client gets, are not valid", () => {
  const forgetful = play("bank", { perform: (request) => nativeStore()(request, 0) });
  expect([forgetful.verdict.valid, play("mutex", { perform: () => null }).verdict.valid]).toEqual([
    "unknown",
    "unknown",
  ]);
});

test.each(Object.keys(options) as Name[])("history.edn of %s gets its verdict", (name) => {
  const { events, workload, verdict } = play(name, { perform: nativeStore(), lostReplies: 0.05 });
  const read = readHistory(formatEdn(events));
  if (read instanceof Error) throw read;
  const again = judge({ mode: "history", initial: null, events: read.events, checker: workload.checker });
  expect(again.summary).toMatch(verdict.summary);
});

test("leases are kept alive for several lengths, but only if the client can renew them", () => {
  const renewals = (functions: string[]) => {
    const { events, verdict } = play("mutex", { perform: nativeStore() }, functions);
    expect(verdict.valid).toBe(true);
    return operationsOf(events).filter((one) => one.function === "lease-renew" && one.output === true);
  };
  const ofLeases = Map.groupBy(renewals(["lease-renew"]), ({ key, input }) => JSON.stringify([key, input]));
  const spansNs = [...ofLeases.values()].map((all) => (all.at(-1)?.callNs ?? 0) - (all[0]?.callNs ?? 0));
  expect(Math.max(...spansNs)).toBeGreaterThan(2.5 * options.mutex.ttl_ms * 1e6);
  expect(renewals([])).toEqual([]);
});

test("a lease is renewed in time, although the load is too slow to come back to its lock", () => {
  const own = { ttl_ms: 2_000, stall_every: 2 };
  const slow = { ...testOptions, keys: 50, ratePerS: 4, timeLimitMs: 20_000, functions: ["lease-renew"], own };
  const { load } = (mutex.native ?? mutex).create(slow, 1);

  const { events } = simulate({ nodes: 6, concurrency: 18, seed: 1, latencyMs: 8, perform: nativeStore() }, [load]);

  const renewals = operationsOf(events).filter((operation) => operation.function === "lease-renew");
  expect(renewals.filter(({ output }) => output === true).length).toBeGreaterThan(50);
});

test("the final reads cover the sets that have replaced full ones", () => {
  const { run } = play("set", { perform: nativeStore() });
  expect(run.keys.length).toBeGreaterThan(5);
  expect(run.setup?.declared?.finalReads.map(({ key }) => key)).toEqual(run.keys);
});

test("the client's functions choose the form, unless the option does", () => {
  const plain = { functions: ["cas", "generate"] };
  const rich = { functions: ["cas", "set-add"] };
  const forms = [
    formOf(set, plain),
    formOf(set, rich),
    formOf(set, rich, { form: "cas" }),
    formOf(set, plain, { form: "native" }),
  ];
  expect(forms.map((form) => form === set.native)).toEqual([false, true, false, true]);
});
