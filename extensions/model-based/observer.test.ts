// Shows with lists in memory which flaws the programs and audits find, and which behaviours they must let pass.
import { describe, expect, test } from "vitest";
import { worstFirst } from "../../checker/common/worst-first.js";
import { systemViolation, type CheckerResult } from "../../checker/index.js";
import { nodeNames, type ClientRequest } from "../../cluster/index.js";
import type { PanelInput } from "../../reports/index.js";
import { reached } from "./looks.js";
import type { ModelOperation, ObjectModel } from "./model.js";
import { panel } from "./panel.js";
import { beginRun, boundMs, listOperations, type Flaw, type List } from "./testing/lists.js";
import { describeProblem } from "./violations.js";

const withOperation = (name: keyof typeof listOperations, changes: Partial<ModelOperation<List>>) => ({
  operations: { ...listOperations, [name]: { ...listOperations[name], ...changes } },
});
const showsCatchUp = withOperation("copy", { hasCaughtUp: (seen: List, list) => seen.at(-1) === list.at(-1) });

const copyOfN2 =
  (change: (list: List) => List): Flaw =>
  (request, node, list) =>
    request.function === "copy" && node === "n2" ? { outcome: "ok", output: change([...list]) } : undefined;
const readsLackFirst: Flaw = (request, _node, list) =>
  request.function === "add" ? undefined : { outcome: "ok", output: list.slice(1) };
const readsLackLast: Flaw = (request, _node, list) =>
  request.function === "list" ? { outcome: "ok", output: list.slice(0, -1) } : undefined;
const ignoresWrites: Flaw = (request) =>
  request.function === "add" ? { outcome: "info", error: "timeout" } : undefined;

/** A run whose first trial has gone well, and whose system has the flaw from then on. */
async function afterGoodTrial(flaw: Flaw, changes: Partial<ObjectModel<List>> = {}) {
  const run = beginRun(changes);
  expect(await run.trial()).toBe("done");
  run.flaw = flaw;
  return run;
}

test("a correct system is valid, and is audited after each trial and at the end", async () => {
  const run = beginRun();
  await run.trial();
  await run.trial();

  const result = await run.end();

  expect(result).toMatchObject({ valid: true, warnings: [] });
  expect(result?.figures).toContainEqual({ name: "complete audits of the model list", value: 3 });
});

describe("a wrong answer", () => {
  test("is a violation at once, which names the object and the difference", async () => {
    const run = await afterGoodTrial(readsLackFirst, showsCatchUp);

    await run.trial();

    expect(run.seenLive[0]).toMatchObject({
      fingerprint: "wrong answer/object models/list.list",
      message: "The object list-0 answered list wrongly through n1: the answer lacks [1].",
    });
    expect((await run.end())?.valid).toBe(false);
  });

  test("before any fault stays a violation, and first asks whether the model is right", async () => {
    const run = beginRun(withOperation("list", { step: (list) => ({ output: [...list, 0] }) }));

    const result = await run.end();

    expect(result?.violations?.[0]).toMatchObject({
      fingerprint: "wrong answer/object models/list.list",
      message: expect.stringMatching(/^Is each `step` of the model list right\? Without any fault, the object list-0 /),
    });
  });

  test("says so if it comes from a state before a fault", async () => {
    const run = beginRun();
    await run.trial();
    run.flaw = (request, _node, list) =>
      request.function === "list" ? { outcome: "ok", output: list.slice(0, 2) } : undefined;

    await run.trial();

    expect(run.seenLive[0]).toMatchObject({
      message: expect.stringMatching(
        /\. That answer would have been right before the object's last \d+ acknowledged writes\.$/,
      ),
      window: { object: { undoneWrites: expect.any(Number) } },
    });
  });

  test("is not taken for lost data if it lacks only writes that came after the latest fault", async () => {
    const run = await afterGoodTrial(readsLackLast);

    await run.end();

    expect(run.problems()[0]).toMatchObject({ kind: "wrong answer" });
    expect(run.problems()[0]).not.toHaveProperty("undone_writes");
  });

  test("is shown in the report, above the operations that came before it", async () => {
    const run = await afterGoodTrial(readsLackFirst);
    await run.trial();

    const rows = panel.contentOf({ others: run.events, verdict: { violations: run.seenLive } } as unknown as PanelInput)
      ?.table?.rows;

    expect(rows?.slice(0, 2).map((row) => row[2])).toEqual(["list", "add"]);
  });

  test("hides no later one, because the program goes on with a new object", async () => {
    const run = await afterGoodTrial(readsLackFirst);

    await run.trial();
    await run.trial();

    expect(run.problems().map(({ object }) => object)).toEqual(expect.arrayContaining(["list-0", "list-1"]));
  });

  test("that its hunt has found before does not end the run, and ranks below a new violation", async () => {
    const first = await afterGoodTrial(readsLackFirst);
    await first.trial();
    const second = await afterGoodTrial(readsLackFirst);
    second.sharedStates = first.sharedStates;

    await second.trial();

    const { valid, violations } = (await second.end()) as CheckerResult;
    const crash = systemViolation("crash", "crash", "exit", 0, "n1 has crashed.");
    expect(second.seenLive).toEqual([]);
    expect(valid).toBe(false);
    expect(worstFirst([...violations, crash])[0]).toBe(crash);
  });

  test("that the model excuses after a fault is listed in the verdict, and its trial counts as untried", async () => {
    const run = await afterGoodTrial(readsLackFirst, {
      excuse: (_problem, { faultsOfRun }) => (faultsOfRun.has("power-cut") ? "it does not sync" : null),
    });

    const outcome = await run.trial("power-cut");

    expect(outcome).toEqual({ skippedBecause: "an object was given up (it does not sync)" });
    expect((await run.end())?.warnings).toContainEqual(expect.stringMatching(/gave up .* because it does not sync/));
    expect(run.problems()).toEqual([]);
  });

  test("on which the model does not rely during a fault is no violation", async () => {
    const run = await afterGoodTrial(readsLackFirst, withOperation("list", { isReliable: (_, { isCalm }) => isCalm }));
    run.fault("pause", "requested");
    run.beginLoad();
    await run.wait(60_000);
    run.flaw = () => undefined;

    const result = await run.end();

    expect(result?.valid).toBe(true);
    expect(result?.figures?.[0]?.detail).toMatch(/did not rely on \d+/);
  });
});

describe("a replica", () => {
  const lacksFirst = copyOfN2((list) => list.slice(1));

  test("that has caught up and differs is a divergence", async () => {
    const run = await afterGoodTrial(lacksFirst, showsCatchUp);

    await run.trial();

    expect(run.seenLive).toMatchObject([{ class: "replica divergence", replica: "n2" }]);
  });

  test("that differs is a divergence also if only the leader serves other reads", async () => {
    const run = beginRun(showsCatchUp, { onlyLeaderServes: true });
    const followersRefuse: Flaw = (request, node) =>
      node === "n1" || request.function === "copy" ? undefined : { outcome: "fail", error: "not the leader" };
    run.flaw = followersRefuse;
    await run.trial();
    run.flaw = (...call) => followersRefuse(...call) ?? lacksFirst(...call);

    await run.trial();

    expect(run.seenLive).toMatchObject([{ class: "replica divergence", replica: "n2" }]);
  });

  test("that says that it lags is not accused, and its trial does not count as checked", async () => {
    const run = await afterGoodTrial(
      copyOfN2(() => []),
      showsCatchUp,
    );

    expect(await run.trial()).toEqual({ skippedBecause: "a replica lagged" });
    expect(run.problems()).toEqual([]);
  });

  test("that cannot say whether it lags has the whole recovery bound to agree", async () => {
    const run = await afterGoodTrial(lacksFirst);
    setTimeout(() => {
      run.flaw = () => undefined;
    }, boundMs);

    expect(await run.trial()).toBe("done");
  });

  test("that differs for longer goes to the judge of progress", async () => {
    const run = await afterGoodTrial(lacksFirst);

    expect(await run.trial()).toBe("stalled");
    expect(run.problems()).toMatchObject([{ kind: "stuck replica", node: "n2" }]);
    expect(run.events.at(-1)).toMatchObject({ what: "stalled", detail: { of: "list.copy" } });
  });

  test("whose files a fault has damaged is not asked", async () => {
    const run = await afterGoodTrial(lacksFirst, showsCatchUp);

    expect(await run.trial("damage-file")).toBe("done");
  });

  test("whose removal the statuses show only during the audit is not accused", async () => {
    const run = await afterGoodTrial(lacksFirst);
    setTimeout(() => {
      run.groups = [{ group: 0, members: nodeNames(3).filter((node) => node !== "n2") }];
    }, 250);

    expect(await run.trial()).toBe("done");
  });

  const silentCopyOfN2: Flaw = (request, node) =>
    request.function === "copy" && node === "n2" ? { outcome: "fail", error: "closed" } : undefined;

  test.for([
    ["no longer answers", silentCopyOfN2],
    ["says that it lags", copyOfN2(() => [])],
  ] as const)("that %s until the end makes the run a suspect, in spite of an earlier audit", async ([, flaw]) => {
    const run = await afterGoodTrial(flaw, showsCatchUp);

    expect(await run.end()).toMatchObject({ valid: "unknown", unknown: [{ cause: "stopped-working" }] });
  });

  test("that lags at the end has the whole recovery bound to catch up", async () => {
    const run = await afterGoodTrial(
      copyOfN2(() => []),
      showsCatchUp,
    );
    setTimeout(() => {
      run.flaw = () => undefined;
    }, boundMs + 3_000);

    expect(await run.end()).toMatchObject({ valid: true, warnings: [] });
  });

  test("that is silent at the end is seen on a new object, if the old one is given up for another reason", async () => {
    const flaw: Flaw = (request, ...rest) =>
      (request.key === "list-0" ? readsLackFirst : silentCopyOfN2)(request, ...rest);
    const run = await afterGoodTrial(flaw, {
      excuse: ({ kind }) => (kind === "wrong answer" ? "it is in memory" : null),
    });

    expect(await run.end()).toMatchObject({ valid: "unknown", unknown: [{ cause: "stopped-working" }] });
  });

  test("that stays silent at the end may be excused by the model", async () => {
    const run = await afterGoodTrial(silentCopyOfN2, { excuse: () => "it has moved" });

    expect(await run.end()).toMatchObject({
      valid: true,
      warnings: expect.arrayContaining([expect.stringMatching(/moved/)]),
    });
  });

  test("that never answers leaves the run unknown", async () => {
    const run = beginRun();
    run.flaw = (request) => (request.function === "copy" ? { outcome: "fail", error: "no such function" } : undefined);

    expect(await run.end()).toMatchObject({ valid: "unknown", unknown: [{ cause: "objects-not-audited" }] });
  });
});

describe("a write that got no answer, and shows only after the next audit,", () => {
  /** Leaves one write unanswered and without effect, and lets two audits pass. Returns the run, and the item of that write. */
  async function afterSettledWrite(changes: Partial<ObjectModel<List>> = {}) {
    let item = 0;
    const run = await afterGoodTrial((request) => {
      if (request.function !== "add" || item !== 0) return undefined;
      item = Number(request.input);
      return { outcome: "info", error: "timeout" };
    }, changes);
    await run.trial();
    await run.trial();
    return { run, item };
  }

  test("is accepted if all nodes show it, and its object is judged further", async () => {
    const { run, item } = await afterSettledWrite();
    run.lists.get("list-0")?.push(item);

    expect(await run.trial()).toBe("done");
    expect(run.excuses()).toMatchObject([{ keys: ["list-0"] }]);

    run.flaw = readsLackFirst;
    await run.trial();
    expect(run.problems()[0]).toMatchObject({ object: "list-0", kind: "wrong answer" });
  });

  test("is accepted if only the replica reads can show it, and all replicas do", async () => {
    const blind = withOperation("list", { step: (list) => ({ output: list[0] ?? null }) });
    const firstOnly: Flaw = (request, _node, list) =>
      request.function === "list" ? { outcome: "ok", output: list[0] ?? null } : undefined;
    const run = beginRun(blind);
    let item = 0;
    run.flaw = (request, node, list) => {
      if (request.function !== "add" || list.length !== 1 || item !== 0) return firstOnly(request, node, list);
      item = Number(request.input);
      return { outcome: "info", error: "timeout" };
    };
    for (let count = 0; count < 3; count += 1) await run.trial();
    // Without a read that rules it out, the write may already count as possible at an earlier place, but not at the end.
    run.lists.get("list-0")?.push(item);

    expect(await run.trial()).toBe("done");
    expect(run.problems()).toEqual([]);
    expect(run.excuses()).toHaveLength(1);
  });

  test.for([
    ["cannot tell whether it lags", {}],
    ["has caught up", withOperation("copy", { hasCaughtUp: () => true })],
  ] as const)("does not explain a replica that alone has it, and %s", async ([, changes]) => {
    const { run, item } = await afterSettledWrite(changes);
    run.flaw = copyOfN2((list) => [...list, item]);

    expect(await run.trial()).toBe("stalled");
    expect(run.problems()).toMatchObject([{ kind: "stuck replica", node: "n2" }]);
  });

  /** Lets one write of each of 20 trials go unanswered and without effect. Returns the run, and those writes. */
  async function afterManyUnansweredWrites() {
    const run = beginRun();
    const unanswered: ClientRequest[] = [];
    for (let count = 1; count <= 20; count += 1) {
      run.flaw = (request) => {
        if (request.function !== "add" || unanswered.length === count) return undefined;
        unanswered.push(request);
        return { outcome: "info", error: "timeout" };
      };
      await run.trial();
    }
    run.flaw = () => undefined;
    return { run, unanswered };
  }

  test("accuses nobody, however many others land with it, and however old they are", async () => {
    const { run, unanswered } = await afterManyUnansweredWrites();
    for (const { key, input } of unanswered) run.lists.get(key)?.push(Number(input));
    await run.trial();

    expect(await run.end()).toMatchObject({ valid: true });
    expect(run.problems()).toEqual([]);
  });

  test("does not hide the loss of an acknowledged write, however many such writes the run has had", async () => {
    const { run } = await afterManyUnansweredWrites();
    run.flaw = readsLackFirst;
    await run.trial();

    expect(run.problems()[0]).toMatchObject({ kind: "wrong answer" });
  });

  test("does not explain a read that shows it only through the last node", async () => {
    const { run, item } = await afterSettledWrite();
    run.flaw = (request, node, list) =>
      request.function === "list" && node === "n3" ? { outcome: "ok", output: [...list, item] } : undefined;

    expect((await run.end())?.valid).toBe(false);
  });
});

describe("an excuse", () => {
  test("holds for the trials since the object's last complete audit", async () => {
    const run = await afterGoodTrial(readsLackFirst, { excuse: () => "a kill may lose data" });

    await run.trial();

    const [, second] = run.events.filter((event) => event.type === "runner" && event.what === "trial-begin");
    const ofFirstObject = run.excuses().filter(({ keys }) => keys?.includes("list-0"));
    expect(ofFirstObject).toMatchObject([{ why: "a kill may lose data", keys: ["list-0"], from_ns: second?.time }]);
  });

  test("is not recorded for a limitation that the model declares", async () => {
    const run = await afterGoodTrial(readsLackFirst, { excuse: () => "in memory", limitations: ["in memory"] });

    await run.trial();

    expect(run.excuses()).toEqual([]);
    expect((await run.end())?.warnings).toContainEqual(expect.stringMatching(/gave up .* because in memory/));
  });

  test("is recorded if the model relies on no read after some fault, and the run is then unknown", async () => {
    const run = beginRun(withOperation("list", { isReliable: (_, { faultsOfRun }) => !faultsOfRun.has("pause") }));
    await run.trial();
    await run.trial("pause");

    expect(await run.end()).toMatchObject({ valid: "unknown", unknown: [{ cause: "objects-not-audited" }] });
    expect(run.excuses()).toHaveLength(1);
  });
});

test("the verdict names each operation that was never sent", async () => {
  const undrawn: ModelOperation<List> = { ...listOperations.add, draw: () => undefined, audit: () => [] };
  const run = beginRun({ operations: { ...listOperations, undrawn, resting: { ...undrawn, weight: 0 } } });
  await run.trial();

  expect((await run.end())?.warnings).toEqual([
    "the model list never sent undrawn, so that operation is not tested",
    "the model list never sent these operations with the weight 0: resting",
  ]);
});

describe("an operation without an answer", () => {
  const refusedByN2: Flaw = (request, node) =>
    request.function === "list" && node === "n2" ? { outcome: "fail", error: "checksum mismatch" } : undefined;

  test("stalls the run if only one node keeps refusing it", async () => {
    const run = await afterGoodTrial(refusedByN2);

    expect(await run.trial()).toBe("stalled");
    expect(run.problems().map(describeProblem)).toEqual([expect.stringContaining("no answer to list through n2")]);
  });

  test("is no problem if that node answers within the bound", async () => {
    const run = await afterGoodTrial(refusedByN2);
    setTimeout(() => {
      run.flaw = () => undefined;
    }, boundMs);

    expect(await run.trial()).toBe("done");
  });

  test("is no problem if that node leaves its group meanwhile", async () => {
    const run = await afterGoodTrial(refusedByN2);
    setTimeout(() => {
      run.groups = [{ group: 0, members: nodeNames(3).filter((node) => node !== "n2") }];
    }, boundMs);

    await run.trial();

    expect(run.problems()).toEqual([]);
  });

  test("stalls the run if it stays so between the faults", async () => {
    const run = await afterGoodTrial(ignoresWrites);

    expect(await run.trial()).toBe("stalled");
    expect(run.problems()).toMatchObject([{ kind: "unanswered operation", function: "add", seen: "timeout" }]);
  });

  test("is the client's mistake if its function has never been answered", async () => {
    const run = beginRun();
    run.flaw = ignoresWrites;

    await run.trial();

    expect(run.problems()).toEqual([]);
    expect((await run.end())?.unknown).toMatchObject([{ cause: "object-model-mistake" }]);
  });

  test("is the client's mistake if the client throws", async () => {
    const run = await afterGoodTrial(() => expect.fail("a bug in the client"));

    await run.trial();

    expect(run.problems()).toEqual([]);
    expect((await run.end())?.unknown).toMatchObject([{ cause: "object-model-mistake" }]);
  });

  test("is no problem while a node is damaged", async () => {
    const run = await afterGoodTrial(ignoresWrites);

    await run.trial("damage-file");

    expect(run.problems()).toEqual([]);
  });

  test("may have taken effect", async () => {
    const run = await afterGoodTrial((request, _node, list) => {
      if (request.function !== "add" || list.length % 7 !== 0) return undefined;
      list.push(Number(request.input));
      return { outcome: "info", error: "timeout" };
    });

    for (let count = 0; count < 5; count += 1) expect(await run.trial()).toBe("done");
  });
});

test("a regression requires again the operation that has shown its bug, and the writes before it", async () => {
  const failing = await afterGoodTrial(readsLackFirst);
  await failing.end();
  const valid = beginRun();
  await valid.end();

  expect(reached({ others: failing.events }).looks).toEqual([
    "check of the operation list.list",
    "check of the operation list.add",
  ]);
  expect(reached({ others: valid.events }).looks).toContain("check of the operation list.list");
  expect(reached({ others: valid.events }).functions).toContain("list");
});

test("a trial still counts for a hunt if one object was given up, and the others were audited", async () => {
  const isOfFirst: Flaw = (request, ...rest) =>
    request.key === "list-0" ? readsLackFirst(request, ...rest) : undefined;
  const run = await afterGoodTrial(isOfFirst, { objects: 2, excuse: () => "it is in memory" });

  expect(await run.trial()).toBe("done");
  expect((await run.end())?.warnings).toContainEqual(expect.stringMatching(/gave up .* because it is in memory/));
});

test("at a fault, more operations go through the node that it hits than through the others together", async () => {
  const nodes: string[] = [];
  const run = beginRun({ objects: 64 });
  run.beginLoad();
  await run.wait(100);
  run.flaw = (_request, node) => void nodes.push(node);

  run.fault("pause", "requested");
  await run.wait(100);

  expect(nodes.filter((node) => node === "n2").length).toBeGreaterThan(nodes.length / 2);
  await run.end();
});

describe("an audit that a lagging replica has kept incomplete", () => {
  function runWithLagFor(lagMs: number, changes: Partial<ObjectModel<List>> = {}) {
    const run = beginRun({ ...showsCatchUp, ...changes }, { electionTimeoutMs: 5_000 });
    const endMs = performance.now() + lagMs;
    run.flaw = copyOfN2((list) => (performance.now() < endMs ? [] : list));
    return run;
  }

  test("is repeated for four election timeouts", async () => {
    expect(await runWithLagFor(15_000).trial()).toBe("done");
    expect(await runWithLagFor(40_000).trial()).toEqual({ skippedBecause: "a replica lagged" });
  });

  test("is not repeated if the model excuses that replica", async () => {
    const run = runWithLagFor(Infinity, { excuse: () => "it was in memory" });
    const beganMs = performance.now();

    expect(await run.trial()).toEqual({ skippedBecause: "a replica lagged" });
    expect(performance.now() - beganMs).toBeLessThan(10_000);
  });

  test("is not repeated after the next trial, if the replica still lags", async () => {
    const run = runWithLagFor(Infinity);
    await run.trial();
    const beganMs = performance.now();

    await run.trial();

    expect(performance.now() - beganMs).toBeLessThan(10_000);
  });
});

describe("an audit with nine requests of one read", () => {
  const { copy, ...withoutCopy } = listOperations;
  const list = { ...listOperations.list, audit: () => Array.from({ length: 9 }, (_, index) => index) };

  /** How many of those requests each node gets. */
  async function countsByNode(operations: ObjectModel<List>["operations"]): Promise<readonly number[]> {
    const run = beginRun({ operations });
    const nodes: string[] = [];
    run.flaw = (request, node) => {
      if (request.function === "list") nodes.push(node);
      return undefined;
    };

    await run.end();
    return nodeNames(3).map((name) => nodes.filter((node) => node === name).length);
  }

  test("sends each through each node, if no replica read shows what the nodes hold", async () => {
    expect(await countsByNode({ ...withoutCopy, list })).toEqual([9, 9, 9]);
  });

  test("does so beside a replica read too, because a node may serve wrongly what it holds rightly", async () => {
    expect(await countsByNode({ ...withoutCopy, list, copy })).toEqual([9, 9, 9]);
  });
});

test("no operation is sent while the load must rest", async () => {
  const run = beginRun();
  run.paused = "all";
  run.beginLoad();

  await run.wait(5_000);

  expect(run.requests).toEqual([]);
  await run.end();
});

test.each<[string, Partial<ObjectModel<List>>, string]>([
  ["throws", withOperation("add", { draw: () => expect.fail("no draw") }), "`draw` of add has failed: no draw"],
  [
    "changes its state in place",
    withOperation("add", { step: (list) => ({ output: (list as number[]).push(1) }) }),
    "`step` of add has failed",
  ],
  ["returns a bare answer", withOperation("list", { step: (list) => list as never }), "must return { state, output }"],
  ["keeps its state in a Set", { initial: new Set() as never }, "an instance of Set"],
  [
    "accepts any answer",
    withOperation("list", { step: (_list, _input, seen) => ({ output: seen ?? null }) }),
    "nothing could contradict the model list",
  ],
])("a model that %s is the user's mistake, and no violation", async (_, changes, message) => {
  const run = beginRun(changes);
  await run.trial();

  expect(await run.end()).toMatchObject({
    valid: "unknown",
    unknown: [{ cause: "object-model-mistake", message: expect.stringContaining(message) }],
  });
});
