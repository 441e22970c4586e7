// Makes up small records of runs, and checks which entries get a witness, and when a run has tested nothing.
import { describe, expect, test } from "vitest";
import { nodeName } from "../../../cluster/index.js";
import type { FileChange, JsonValue } from "../../../history/index.js";
import { builtInKinds } from "../../../nemesis/index.js";
import { defineWorkload, formOf } from "../../../workloads/index.js";
import { entriesOfFaults, entriesWithoutFault } from "./entries.js";
import {
  fault,
  get,
  idle,
  judgeRecord,
  ms,
  operation,
  powerCut,
  put,
  recorded,
  recordedAfterMs,
  underLoadMs,
  type FaultFields,
  type Setup,
  type EventMaker,
} from "./testing/records.js";
import { bank } from "../../../extensions/objects/workloads/native/bank.js";
import { listAppend, rwRegister } from "../../../extensions/transactions/workloads.js";
import { log } from "../../../extensions/streams/log/workload.js";
import { queue } from "../../../extensions/objects/workloads/queue.js";
import { uniqueIds } from "../../../extensions/objects/workloads/unique-ids.js";

const threeNodes = ["n1", "n2", "n3"];
const putOtherKey = operation("put", { key: "other" });
const getOtherKey = operation("get", { key: "other" });
const faultAtPoint = (point: string | null) => fault("crash-point", { on: { nodes: { n1: { crash_point: point } } } });

test("a run without faults lists every entry, and is not unknown", () => {
  const allIds = [...entriesOfFaults().keys(), ...Object.keys(entriesWithoutFault)];

  const { notTested, tested, whyUnknown } = judgeRecord([put, get], { platform: { hasOperator: true } });

  expect(notTested.map(({ id }) => id)).toEqual(expect.arrayContaining(allIds));
  expect(tested).toEqual([]);
  expect(whyUnknown).toBeNull();
});

describe("a fault tests only what it has shown", () => {
  const damage = (isRefused: boolean) =>
    fault("damage-file", { off: { nodes: { n1: { refused_damage: isRefused } } } });
  const late = (lateBytes: number, overtakingBytes: number) =>
    fault("late-messages", {
      targets: ["n2>n1"],
      off: { links: { "n2>n1": { late_bytes: lateBytes, overtaking_bytes: overtakingBytes } } },
    });
  const failedPut = operation("put", { outcome: "fail" });

  test.each<[claim: string, step: EventMaker, ids: readonly string[]]>([
    ["a kill tests recovery from disk", fault("kill"), ["recovery-from-disk"]],
    ["a pause tests paused leaders", fault("pause"), ["paused-leaders"]],
    ["a jump of a clock tests clock skew", fault("clock-jump"), ["clock-skew"]],
    ["a partition tests partitions", fault("partition", { targets: ["n1>n2"] }), ["partitions"]],
    ["bytes that arrive after newer ones test late messages", late(8, 100), ["late-messages"]],
    ["held bytes whose receiver has hung up test nothing", late(0, 100), []],
    ["held bytes that nothing has overtaken test nothing", late(8, 0), []],
    ["a new member tests membership changes", fault("member-add"), ["membership-changes"]],
    ["a user's own fault tests no entry", fault("flood"), []],
    ["a power cut without a record of its disk is only a kill", fault("power-cut"), ["recovery-from-disk"]],
    [
      "a crash point that a call met tests crash points",
      faultAtPoint("write log"),
      ["recovery-from-disk", "crash-points"],
    ],
    ["a crash point that no call met is only a kill", faultAtPoint(null), ["recovery-from-disk"]],
    ["damage that the node refused tests damaged disks", damage(true), ["recovery-from-disk", "damaged-disks"]],
    ["damage that the node may never have read is only a kill", damage(false), ["recovery-from-disk"]],
    [
      "a full disk that failed a write tests full disks",
      fault("disk-full", { during: failedPut, off: { nodes: { n1: { writes_after_error: 3 } } } }),
      ["full-disks"],
    ],
    ["a full disk without writes after it is no witness", fault("disk-full", { during: failedPut }), []],
  ])("%s", (_, step, ids) => {
    expect(judgeRecord([put, step, get])).toMatchObject({ tested: ids, whyUnknown: null });
  });

  test("a witness at one crash point takes the entry off the list if there are no others", () => {
    expect(judgeRecord([put, faultAtPoint("write log"), get]).listed("crash-points")).toBeUndefined();
  });

  test("a witness at one crash point leaves the entry for the points that got no fault", () => {
    const steps = [put, faultAtPoint("write log"), get];

    const { tested, listed } = judgeRecord(steps, { untriedPoints: ["rename snapshot"] });

    expect(tested).toContain("crash-points");
    expect(listed("crash-points")?.message).toMatch(/This holds for "rename snapshot"\.$/);
  });

  test.each([
    ["a pause of the node that the statuses name as leader tests paused leaders", "n1", ["paused-leaders"]],
    ["a pause of a follower does not test paused leaders", "n2", []],
  ])("%s", (_, leader, ids) => {
    const node = nodeName("n1");
    const status = { node, ready: true, groups: [{ group: 0, members: [node], leader: nodeName(leader) }] };
    const samples = [{ time_ns: 0, node, status }];

    expect(judgeRecord([put, fault("pause"), get], { nodes: ["n1", "n2"], samples }).tested).toEqual(ids);
  });

  test.each<[claim: string, kill: FaultFields, nodes: readonly string[], ids: readonly string[]]>([
    ["a kill of one of three replicas tests no recovery, because the others hide a loss", {}, threeNodes, []],
    ["a kill of two of three replicas tests recovery", { targets: ["n1", "n2"] }, threeNodes, ["recovery-from-disk"]],
    ["a kill tests no recovery if the key is served while the node is down", { during: get }, ["n1"], []],
  ])("%s", (_, kill, nodes, ids) => {
    expect(judgeRecord([put, fault("kill", kill), get], { nodes })).toMatchObject({ tested: ids, whyUnknown: null });
  });
});

describe("a run is unknown if its faults have tested nothing", () => {
  const kinds = [...builtInKinds().keys(), "flood"];

  test.each(kinds)("a %s tests nothing before the first acknowledged write", (kind) => {
    const { tested, whyUnknown } = judgeRecord([get, fault(kind), put, get]);

    expect(tested).toEqual([]);
    expect(whyUnknown).toMatch(/before the first ack/);
  });

  test.each(kinds)("a %s tests nothing if no read follows it", (kind) => {
    const { tested, whyUnknown } = judgeRecord([put, get, fault(kind), put]);

    expect(tested).toEqual([]);
    expect(whyUnknown).toMatch(/no read was answered/);
  });

  test.each<[claim: string, steps: readonly EventMaker[], reason: RegExp]>([
    [
      "a power cut of an empty disk tests nothing",
      [put, powerCut({ written: { n1: null } }), get],
      /n1 had written nothing to the disk/,
    ],
    [
      "a power cut of a disk that has only a file from the boot tests nothing",
      [put, powerCut({ written: { n1: 200 } }), get],
      /n1 had written nothing/,
    ],
    ["a full disk that no write met tests nothing", [put, fault("disk-full"), get], /found its disk full/],
    [
      "a cut of a link without traffic tests nothing",
      [put, fault("partition", { targets: ["n1>n2"] }), get, recorded("used-links", { links: ["n1>n3"] })],
      /carried nothing/,
    ],
    [
      "a run whose faults waited in vain for a write tests nothing",
      [get, recorded("no-write", { waited_ms: 5000 })],
      /no write was acknowledged in 5 s/,
    ],
  ])("%s", (_, steps, reason) => {
    const { tested, whyUnknown } = judgeRecord(steps);

    expect(tested).toEqual([]);
    expect(whyUnknown).toMatch(reason);
  });

  test("a fault that began before the first write and met later ones is no witness, but makes no run unknown", () => {
    expect(judgeRecord([fault("pause", { during: put }), get])).toMatchObject({ tested: [], whyUnknown: null });
  });
});

describe("an error of a file call", () => {
  type ErrorFields = FaultFields & { readonly writes?: number; readonly point?: string };

  /** An error at the crash point "write log" of n1. By default a put is acknowledged during it, and n1 lives on. */
  function callError(
    what: FileChange["what"],
    { writes = 3, point = "write log", beforeHit = put }: ErrorFields = {},
  ): EventMaker {
    const files = [{ file: "log", what, offset: 0, bytes: 9 }];
    const on = { nodes: { n1: { crash_point: point, files, writes_after_error: writes } } };
    return fault("crash-point", { on, beforeHit, spec: { point } });
  }
  const testedErrors = (error: EventMaker, nodes: readonly string[]) =>
    judgeRecord([put, error, get], { nodes }).tested.filter((id) => id.startsWith("failed-"));

  describe.each<[claim: string, FileChange["what"], ErrorFields, nodes: readonly string[], ids: readonly string[]]>([
    ["a short write tests failed writes", "short", {}, ["n1"], ["failed-writes"]],
    ["a failed sync tests failed syncs", "sync-failed", {}, ["n1"], ["failed-syncs"]],
    ["a failed write tests nothing if only two writes follow it", "write-failed", { writes: 2 }, ["n1"], []],
    [
      "a failed write on one of three replicas tests nothing, because the others hide the loss",
      "write-failed",
      {},
      threeNodes,
      [],
    ],
  ])("%s", (_, what, fields, nodes, ids) => {
    test("when a write is acknowledged during the fault", () => {
      expect(testedErrors(callError(what, fields), nodes)).toEqual(ids);
    });

    test("and without such a write, the error tests nothing", () => {
      expect(testedErrors(callError(what, { ...fields, beforeHit: idle }), nodes)).toEqual([]);
    });
  });

  test("a failed read is a witness only with writes after it, and without replicas that hide its loss", () => {
    const failedRead = (writes: number) => callError("call-failed", { point: "read log", writes });

    expect(judgeRecord([put, failedRead(3), get], { nodes: ["n1"] }).tested).toEqual([
      "recovery-from-disk",
      "failed-reads",
    ]);
    expect(testedErrors(failedRead(2), ["n1"])).toEqual([]);
    expect(testedErrors(failedRead(3), threeNodes)).toEqual([]);
  });

  test("a replica that ends by itself at the error is a witness, although it has acknowledged nothing", () => {
    const failedWrite = callError("write-failed", { beforeHit: idle, writes: 0 });
    const endingWith =
      (code: number): EventMaker =>
      (timeNs, index) =>
        failedWrite(timeNs, index).map((event) =>
          event.type === "node" && event.what === "exited" ? { ...event, detail: { ...event.detail, code } } : event,
        );

    expect(testedErrors(endingWith(1), threeNodes)).toEqual(["failed-writes"]);
    expect(testedErrors(endingWith(137), threeNodes)).toEqual([]);
  });

  test.each<[claim: string, errors: readonly FileChange["what"][], untriedPoints: string]>([
    ["a short write alone leaves its point on the list", ["short"], '"write log", "rename x"'],
    ["a failed write alone leaves its point on the list", ["write-failed"], '"write log", "rename x"'],
    ["a short write and a failed one take their point off the list", ["short", "write-failed"], '"rename x"'],
  ])("%s", (_, errors, untriedPoints) => {
    const steps = [put, ...errors.map((what) => callError(what)), get];

    const { listed } = judgeRecord(steps, { observedPoints: ["write log", "rename x", "sync x", "log x", "read x"] });

    expect(listed("failed-writes")?.message).toContain(`This holds for ${untriedPoints}.`);
  });
});

describe("a power cut", () => {
  const indeterminatePut = operation("put", { value: 2, outcome: "info" });
  const getOf = (value: number) => operation("get", { value });

  test("has a witness that names the fault, the node, the write and the read", () => {
    const { witnesses, listed } = judgeRecord([put, powerCut(), get]);

    expect(witnesses[1]).toEqual({
      id: "missing-fsyncs",
      fault: 1,
      node: "n1",
      write: 0,
      read: 1,
      message:
        "missing fsyncs: the put at 0.100 s was acknowledged, fault 1 (power-cut) took effect on n1, and the get at 0.300 s could have shown the damage.",
    });
    expect(listed("missing-fsyncs")).toBeUndefined();
  });

  test("that has tested fsync brings the next entry, torn writes, to the terminal", () => {
    expect(judgeRecord([put, powerCut(), get]).listed("torn-writes")?.topic).toBe("torn writes");
  });

  const tornFileIsRead = { torn_read_back_ms_ago: underLoadMs + recordedAfterMs };
  test.each([
    [
      "tests fsync and torn writes if it leaves zeros that the node reads",
      "zero",
      tornFileIsRead,
      ["missing-fsyncs", "torn-writes"],
    ],
    ["tests only fsync if it leaves zeros in a file that is never read", "zero", {}, ["missing-fsyncs"]],
    ["tests only torn writes if it tears, because a tear may keep writes", "tear", tornFileIsRead, ["torn-writes"]],
  ])("%s", (_, unsynced, disk, ids) => {
    const { tested } = judgeRecord([put, powerCut({ spec: { unsynced }, disk }), get]);

    expect(tested).toEqual(["recovery-from-disk", ...ids]);
  });

  test.each([
    ["tests unsynced names if a name was made and a write acknowledged while it watched", true, put, true],
    ["tests no unsynced names if no name was made while it watched", false, put, false],
    ["tests no unsynced names if no write was acknowledged while it watched", true, idle, false],
  ])("%s", (_, hadNewNames, beforeHit, isTested) => {
    const cut = powerCut({
      kind: "unsynced-names",
      written: { n1: 1 },
      disk: { had_new_names: hadNewNames },
      beforeHit,
    });

    expect(judgeRecord([put, cut, get]).tested.includes("unsynced-names")).toBe(isTested);
  });

  test.each<[claim: string, steps: readonly EventMaker[], setup?: Setup]>([
    ["tests fsync if a cas has found the value", [put, powerCut(), operation("cas"), get]],
    [
      "tests fsync if a read returns the old value despite a later write",
      [put, powerCut(), indeterminatePut, getOf(1)],
    ],
    [
      "tests fsync if it hits all replicas",
      [put, powerCut({ written: { n1: underLoadMs, n2: underLoadMs, n3: underLoadMs } }), get],
      { nodes: threeNodes },
    ],
  ])("%s", (_, steps, setup) => {
    expect(judgeRecord(steps, setup).tested).toContain("missing-fsyncs");
  });

  test("does not test fsync if most replicas have no volume, and so are only killed", () => {
    const cut = powerCut({ targets: threeNodes, written: { n1: underLoadMs } });

    expect(judgeRecord([put, cut, get], { nodes: threeNodes }).tested).not.toContain("missing-fsyncs");
  });

  test("tests fsync by a key that is not overwritten, although another one is", () => {
    const { witnesses } = judgeRecord([putOtherKey, put, powerCut(), put, get, getOtherKey]);

    expect(witnesses[1]).toMatchObject({ write: 0, read: 4 });
  });

  test("tests fsync by a key of its own shard, although another shard answers while the node is down", () => {
    const failedGet = operation("get", { key: "other", outcome: "fail" });
    const during: EventMaker = (timeNs, index) => [...get(timeNs, index), ...failedGet(timeNs + 2 * ms, index + 100)];

    const { witnesses } = judgeRecord([putOtherKey, put, powerCut({ during }), get, getOtherKey]);

    expect(witnesses[1]).toMatchObject({ id: "missing-fsyncs", write: 0 });
  });

  test.each<[claim: string, steps: readonly EventMaker[], setup?: Setup]>([
    ["shows no loss if the key is overwritten before its next read", [put, powerCut(), put, get]],
    ["shows no loss if the read returns the value of a later write", [put, powerCut(), indeterminatePut, getOf(2)]],
    ["shows no loss if a later write has the same value", [put, powerCut(), put, getOf(1)]],
    ["shows no loss if two of three replicas keep running", [put, powerCut(), get], { nodes: threeNodes }],
  ])("%s", (_, steps, setup) => {
    expect(judgeRecord(steps, setup)).toMatchObject({ tested: [], whyUnknown: null });
  });

  test("does not take a lock file, which each start writes again, for data", () => {
    const { listed, whyUnknown } = judgeRecord([put, fault("kill"), put, powerCut({ written: { n1: 165 } }), get]);

    expect(listed("missing-fsyncs")?.message).toMatch(/Fault 3 does not count: n1 had/);
    expect(whyUnknown).toBeNull();
  });

  const routesTo = threeNodes.map(nodeName);
  const refusedCas = operation("cas", { value: { status: "mismatch" } });
  const sixIdleSeconds = Array<EventMaker>(60).fill(idle);
  const emptiedQueue = [operation("enqueue", { value: 1 }), operation("dequeue", { value: 1 })];
  test.each<[claim: string, steps: readonly EventMaker[], setup?: Setup]>([
    [
      "tests no fsync if the node has not read its files again, as with a text log",
      [put, powerCut({ readBack: {} }), get],
    ],
    [
      "tests no fsync if the node has read only a file from its boot again",
      [put, powerCut({ readBack: { n1: 200 } }), get],
    ],
    ["tests no fsync after a hang, which syncs the disk", [put, powerCut({ spec: { hang_ms: 400 } }), get]],
    ["tests no fsync long after the write", [put, ...sixIdleSeconds, powerCut(), get]],
    ["tests no fsync if only a refused cas has met the value", [put, powerCut(), refusedCas, put, get]],
    ["tests no fsync if a cache answers while the node is down", [put, powerCut({ during: get }), get]],
    ["tests no fsync if a cache may have the key", [put, powerCut({ during: getOtherKey }), get]],
    [
      "tests no fsync if the replica that was to lag has missed no write",
      [put, powerCut({ targets: threeNodes, spec: { behind_ms: 1 } }), get],
      { nodes: threeNodes },
    ],
    [
      "tests no fsync if the other replicas keep their data elsewhere",
      [put, powerCut({ written: { n1: underLoadMs, n2: null, n3: null } }), get],
      { nodes: threeNodes },
    ],
    ["tests no fsync if the other replicas get no faults", [put, powerCut(), get], { system: { routesTo } }],
    [
      "tests no fsync if the other replicas are only started differently",
      [put, powerCut(), get],
      { nodes: threeNodes, system: { routesTo, services: { n1: "a", n2: "b", n3: "c" } } },
    ],
    [
      "tests no fsync of a queue that was empty",
      [...emptiedQueue, powerCut({ written: { n1: underLoadMs + 100 } }), operation("dequeue")],
      { workload: queue },
    ],
  ])("%s", (_, steps, setup) => {
    const { listed, whyUnknown } = judgeRecord(steps, setup);

    expect(listed("missing-fsyncs")?.message).toMatch(/a power cut\. Fault \d+ does not count/);
    expect(whyUnknown).toBeNull();
  });
});

describe("in a system of several services", () => {
  const nodes = ["n1", "volume", "idle"];
  const services = { n1: "master", volume: "volume", idle: "idle" };
  const setup = { nodes, system: { services, servers: [nodeName("n1")] } };
  const usedLinks = recorded("used-links", { links: ["n1>volume"] });

  test.each([
    ["a power cut of one service tests no other", powerCut()],
    [
      "a power cut of an unused volume does not test its service",
      powerCut({ written: { n1: underLoadMs, volume: null } }),
    ],
  ])("%s", (_, cut) => {
    const { listed } = judgeRecord([put, cut, get, usedLinks], setup);

    expect(listed("missing-fsyncs")?.services).toEqual(["volume", "idle"]);
  });

  test.each(["kill", "pause"])("a %s of a service that serves nothing and talks to no node tests nothing", (kind) => {
    const { whyUnknown } = judgeRecord([put, fault(kind, { targets: ["idle"] }), get, usedLinks], setup);

    expect(whyUnknown).toMatch(/idle answered no client/);
  });

  test.each(["kill", "pause"])("a %s of a service that talks to another node is a witness for it", (kind) => {
    const { witnesses } = judgeRecord([put, fault(kind, { targets: ["volume"] }), get, usedLinks], setup);

    expect(witnesses).toMatchObject([{ service: "volume" }]);
  });

  test("a fault of a service that routing clients may have asked is no witness, but makes no run unknown", () => {
    const steps = [put, fault("kill", { targets: ["idle"] }), get, usedLinks];

    const result = judgeRecord(steps, { nodes, system: { services, clientsRoute: true } });

    expect(result).toMatchObject({ tested: [], whyUnknown: null });
  });
});

describe("the workload decides whether a loss would show", () => {
  test("a bank misses a lost write, and so keeps missing fsyncs on the list", () => {
    const steps = [operation("transfer"), powerCut(), operation("balances")];

    const { listed, whyUnknown } = judgeRecord(steps, { workload: bank });

    expect(listed("missing-fsyncs")?.topic).toBe("missing fsyncs");
    expect(listed("missing-fsyncs")?.message).toMatch(/would not notice/);
    expect(listed("lost-writes")?.topic).toBe("lost writes");
    expect(whyUnknown).toBeNull();
  });

  test.each([
    ["a queue shows a loss after further writes", queue, "enqueue", "dequeue"],
    ["a log shows a loss after further writes", log, "send", "poll"],
    [
      "unique ids show a loss after further writes",
      formOf(uniqueIds, { functions: ["generate"] }),
      "generate",
      "generate",
    ],
  ])("%s", (_, workload, write, read) => {
    const steps = [operation(write), powerCut(), operation(write), operation(read)];

    expect(judgeRecord(steps, { workload }).tested).toContain("missing-fsyncs");
  });

  test.each([
    ["rw-register sees a loss under strict serializability", rwRegister, "w", "strict-serializable", true],
    ["rw-register misses a loss under serializability", rwRegister, "w", "serializable", false],
    ["list-append sees a loss under serializability", listAppend, "append", "serializable", true],
  ])("%s", (_, workload, action, consistency, seesLoss) => {
    const transaction = (...step: JsonValue[]) => operation("transaction", { key: null, value: [step] });
    const steps = [transaction(action, "k", 1), powerCut(), transaction("r", "k", 1)];

    const { tested } = judgeRecord(steps, { workload, consistency });

    expect(tested.includes("missing-fsyncs")).toBe(seesLoss);
  });

  test.each([
    ["a user's checker is taken to miss a loss", {}, []],
    [
      "a user's checker sees a loss if its workload says so",
      { notTested: {} },
      ["recovery-from-disk", "missing-fsyncs"],
    ],
  ])("%s", (_, declared, ids) => {
    const workload = defineWorkload({
      name: "own",
      functions: ["get", "put"],
      checker: { name: "own", check: () => ({ valid: true }) },
      begin: () => ({ next: () => ({ function: "get" }) }),
      ...declared,
    });

    expect(judgeRecord([put, powerCut(), get], { workload }).tested).toEqual(ids);
  });
});
