// What the interceptors of every real cluster promise. One cluster serves all tests in order.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { crashTiny, tinySystem } from "../../test/tiny-system/description.js";
import {
  nodeName,
  partOf,
  whyNoInterceptors,
  type InterceptorEvent,
  type InterceptorOrder,
  type System,
} from "../index.js";
import { BenchCluster, type CreateCluster } from "./bench-cluster.js";
import { elapse, until } from "./until.js";

const node = nodeName("n1");
const rename = "rename registers.json";
const silenceMs = 100;
const system: System = { ...tinySystem(), crashPatterns: [/\bpanic\b/, /EIO|ENOSPC|ENOSYS/] };

export function interceptorConformance(name: string, create: CreateCluster): void {
  describe.skipIf(whyNoInterceptors() !== null)(`the interceptors of ${name}`, () => {
    let bench: BenchCluster;
    const events: InterceptorEvent[] = [];
    const interceptors = () => partOf(bench.cluster, "interceptors");
    const processes = () => bench.cluster.processes;
    const pointsOf = (type: InterceptorEvent["type"]) =>
      events.filter((one) => one.type === type).map(({ point }) => point);
    const untilReached = () => until("the point is reached", () => pointsOf("reached")[0]);
    const put = (value: number) => bench.operateUntilOk(node, "put", "k", value);
    const get = async () => (await bench.operateUntilOk(node, "get", "k", null)).output;
    const alarms = () =>
      bench.events.filter((one) => ["panic", "error"].includes(one.type) || (one.type === "exited" && !one.expected));

    /** Stores 1, and returns when the put of 2 has reached the point. */
    async function inject(act: InterceptorOrder["act"]) {
      await interceptors().arm(node, { point: "rename *.json", skip: 1, act });
      await put(1);
      const reply = bench.operate(node, "put", "k", 2);
      expect(await untilReached()).toBe(rename);
      return { reply };
    }

    beforeAll(async () => {
      const intercepted: CreateCluster = (options) => create({ ...options, prepare: ["crash-points"] });
      bench = await BenchCluster.create(intercepted, system, { nodes: 2, replication: 2 });
      interceptors().listen((event) => events.push(event));
      await bench.cluster.boot(AbortSignal.timeout(120_000));
    }, 120_000);

    beforeEach(async () => {
      await bench.cluster.healEverything();
      await bench.untilReady();
      events.length = 0;
      bench.events.length = 0;
    });

    afterAll(async () => {
      expect((await bench.cluster.teardown()).leftBehind).toEqual([]);
      await bench.removeDirectory();
    });

    test("an interceptor sees each change of a file, and no socket", async () => {
      await put(0);
      await until("the rename is seen", () => pointsOf("seen").includes(rename));
      const ofFiles = new Set(pointsOf("seen").filter((point) => !point.startsWith("log ")));
      expect([...ofFiles]).toEqual(["create registers.json.new", "write registers.json.new", rename]);
    });

    test("a held call outlasts a pause, and runs after its release", async () => {
      const { reply } = await inject("hold");
      await processes().pause(node);
      await bench.untilState(node, "paused");
      await processes().resume(node);
      expect(await Promise.race([reply.then(({ outcome }) => outcome), elapse(silenceMs)])).not.toBe("ok");
      await interceptors().release(node);
      expect(await get()).toBe(2);
      expect(pointsOf("reached")).toHaveLength(1);
      expect(alarms()).toEqual([]);
    });

    test("an order with several points takes the first of them that comes", async () => {
      const others = ["write registers.json", rename, "sync *"];
      await interceptors().arm(node, { point: "unlink *", others, skip: 0, act: "hold" });
      void bench.operate(node, "put", "k", 2);
      expect(await untilReached()).toBe(rename);
    });

    test("a paused node takes an order", async () => {
      await processes().suspendNow?.(node);
      await processes().pause(node);
      await interceptors().arm(node, { point: rename, skip: 0, act: "hold" });
      await processes().resume(node);
      void bench.operate(node, "put", "k", 2);
      expect(await untilReached()).toBe(rename);
    });

    test("the held call of a killed node never runs, and its order ends", async () => {
      await inject("hang");
      await processes().kill(node);
      await bench.untilExitEvent(node, 0);
      await processes().start(node);
      expect(await get()).toBe(1);
      await put(3);
      expect(alarms()).toEqual([]);
    });

    test("a stop signal reaches the server, and a stopped node is armed for its start", async () => {
      await processes().terminate(node);
      expect(await bench.untilExitEvent(node, 0)).toMatchObject({ expected: true, code: 0 });
      await interceptors().arm(node, { point: "*", skip: 0, act: "hold" });
      await processes().start(node);
      expect(await untilReached()).toBe("create incarnation.json.new");
      expect(alarms()).toEqual([]);
    });

    test("a program that writes the rest of a short write loses nothing", async () => {
      await interceptors().arm(node, { point: "write *.new", skip: 0, act: "hang-write" });
      const reply = put(4);
      await untilReached();
      expect(await interceptors().fail(node, "short", false)).toMatchObject([
        { file: "registers.json.new", what: "short" },
      ]);
      await reply;
      await processes().kill(node);
      await processes().start(node);
      expect(await get()).toBe(4);
      expect(alarms()).toEqual([]);
    });

    test("a node may end after a failed call, and its next incarnation may not", async () => {
      await inject("hang");
      await interceptors().fail(node, "ENOSPC", false);
      expect(await bench.untilExitEvent(node, 0)).toMatchObject({ expected: true, code: 1 });
      expect(readFileSync(join(bench.options.directory, "nodes", node, "log.txt"), "utf8")).toContain("ENOSPC");
      await processes().kill(node);
      await processes().start(node);
      expect(await get()).toBe(1);
      expect(alarms()).toEqual([]);
      await crashTiny(bench.cluster.adminAddress(node));
      await until("the crash is reported", () => alarms().length >= 2);
      expect(new Set(alarms().map(({ type }) => type))).toEqual(new Set(["panic", "exited"]));
    });

    test("a dead interceptor ends the run, and the node is not blamed", async ({ skip }) => {
      await inject("hold");
      const pids = (await processes().pids?.(node)) ?? [];
      // The kernel keeps 15 characters of a name.
      const interceptor = pids.find((pid) => readFileSync(`/proc/${pid}/comm`, "utf8") === "minos-intercept\n");
      if (interceptor === undefined) throw new Error("the interceptor is none of the node's processes");
      try {
        process.kill(interceptor, "SIGKILL");
      } catch {
        skip("this user may not signal the processes of a container");
      }
      await until("the failure is reported", () => alarms().length > 0);
      await elapse(silenceMs);
      await processes().kill(node);
      expect((await bench.untilExitEvent(node, 0)).logTail.join()).not.toContain("ENOSYS");
      expect(alarms()).toEqual([
        { type: "error", detail: "the interceptor of n1 has ended before its node", endsRun: true },
      ]);
    });
  });
}
