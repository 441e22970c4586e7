// The router carries lines unchanged, faults affect them, and each mistake gets its sentence.
import { expect, test, vi } from "vitest";
import { nodeName } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import { programWorkloads } from "../workloads/registry.js";
import { acknowledged } from "./calls.js";
import { RealClock } from "./clock.js";
import type { ProtocolMistake } from "./protocol.js";
import { Router } from "./router.js";
import { parseProgramSettings } from "./settings.js";

const n0 = nodeName("n0");
const n1 = nodeName("n1");
const link = { from: n0, to: n1 };
const hooks = { called: () => undefined, returned: () => undefined };

function routerWith(settings = "") {
  const lines = [] as string[];
  const mistakes = [] as ProtocolMistake[];
  const floods = [] as string[];
  const inbox = { isRunning: true, unreadBytes: 0, unfinishedLine: "", write: (line: string) => void lines.push(line) };
  const router = new Router({
    nodes: [n0, n1],
    inboxes: new Map([n0, n1].map((node) => [node, inbox])),
    settings: parseProgramSettings(settings),
    random: createRandom(1),
    clock: new RealClock(),
    isTraced: true,
    reportMistake: (mistake) => void mistakes.push(mistake),
    onFlood: (message) => void floods.push(message),
    show: () => undefined,
  });
  const write = (dest: string, body: string, src = "n0"): void =>
    router.route(n0, `{"src":"${src}","dest":"${dest}","body":${body}}`);
  /** Asks n0, lets it write these bodies, and waits beyond the time-out. */
  const ask = async (workload: string, name: string, ...bodies: readonly string[]) => {
    const call = programWorkloads.get(workload)?.calls[name]?.({
      function: name,
      key: 1,
      input: name === "transaction" ? [["w", 1, 2]] : 7,
    });
    if (call === undefined) throw new Error("no such call");
    const caller = router.newCaller();
    const answer = caller.ask({ node: n0, call, timeoutMs: 100, operation: { thread: 0, key: null, hooks } });
    for (const body of bodies) write(caller.name, body);
    await vi.advanceTimersByTimeAsync(200);
    return answer;
  };
  return { router, inbox, lines, mistakes, floods, write, ask };
}

test("numbers keep all their digits between nodes, in a service, and in an id", async () => {
  const { lines, write, ask } = routerWith();
  const value = "[9007199254740993,1.0]";
  write("n1", `{"value":${value}}`);
  write("lin-kv", `{"type":"write","key":1,"value":${value},"msg_id":1}`);
  write("lin-kv", '{"type":"read","key":1,"msg_id":2}');
  expect(lines.filter((line) => line.includes(value))).toHaveLength(2);
  const { output } = await ask(
    "unique-ids",
    "generate",
    '{"type":"generate_ok","in_reply_to":1,"id":9007199254740993}',
  );
  expect(output).toBe("9007199254740993");
});

test("the trace names the node that wrote a reply, also if the client asked another one", async () => {
  const { router } = routerWith();
  const caller = router.newCaller();
  const call = acknowledged({ type: "write" });
  const answer = caller.ask({ node: n1, call, timeoutMs: 100, operation: { thread: 0, key: null, hooks } });
  router.route(n0, `{"src":"n0","dest":"${caller.name}","body":{"type":"write_ok","in_reply_to":1}}`);
  await answer;
  expect(router.journal.text()).toMatch(/"what":"answer","node":"n0".*\n.*"what":"answered","node":"n1"/);
});

test("a cut drops what is under way, also a request that names a client as its source", () => {
  const { router, lines, write } = routerWith("latency-ms=10");
  write("n1", "{}", router.newCaller().name);
  router.network.cut([link], "drop");
  write("lin-tso", '{"type":"ts","msg_id":1}');
  vi.advanceTimersByTime(20);
  expect([lines, router.counts]).toEqual([[expect.stringContaining("ts_ok")], { sent: 3, dropped: 1 }]);
});

test("a stalled link delivers at its heal, and no node sees a probe", () => {
  const { router, lines, write } = routerWith();
  router.network.cut([link], "stall");
  write("n1", "{}");
  expect([router.network.observeLinks()[0]?.deliveredBytes, lines.length]).toEqual([0, 0]);
  router.network.heal([link]);
  expect(lines).toHaveLength(1);
});

test.each([
  ["latency-ms=50", 100, true],
  ["latency-ms=50,latency-dist=exponential", 100, false],
  ["loss=1", 0, true],
])("with %s, %i of 100 messages arrive; in order: %s", (settings, count, inOrder) => {
  const { lines, write } = routerWith(settings);
  for (let at = 0; at < 100; at += 1) write("n1", `{"at":${at}}`);
  expect(lines).toEqual([]);
  vi.runAllTimers();
  expect([lines.length, lines.every((line, at) => line.includes(`"at":${at}}`))]).toEqual([count, inOrder]);
});

test("a node that does not read its input ends the run before the memory does", () => {
  const { inbox, floods, lines, write } = routerWith();
  inbox.unreadBytes = 2 ** 30;
  write("n1", "{}");
  expect([lines, floods]).toEqual([[], [expect.stringContaining("wait in n1")]]);
});

test("a node that writes new keys without end ends the run before the memory does", () => {
  const { floods, write } = routerWith("service-memory-mb=0.01");
  for (let key = 0; key < 200 && floods.length === 0; key += 1)
    write("lin-kv", `{"type":"write","key":${key},"value":1}`);
  expect(floods).toEqual([
    expect.stringContaining("the services hold more than 0.01 MiB after a write of n0 to lin-kv"),
  ]);
});

test.each([
  ["", "not-json", "no empty line"],
  ['\ufeff{"src":"n0","dest":"n1","body":{}}', "not-json", "byte order mark"],
  ['{"src":"n0","dest":"n1","body":{},"type":"a"}', "not-a-message", '"body"'],
  ['{"id":null,"src":"n0","dest":"n1","body":{}}', "not-a-message", '"body"'],
  ["starting up", "not-json", "standard error"],
  ["{", "not-json", "without indentation"],
  ["{'src': 'n0'}", "not-json", "into JSON"],
  ['{"src":"n0"}{"src":"n0"}', "not-json", "line break"],
  ['{"type":"init_ok"}', "not-a-message", '"body"'],
  ['{"src":"","dest":"n1","body":{}}', "unknown-name", '"node_id"'],
  ['{"src":"n0","dest":"n7","body":{}}', "unknown-name", "n0, n1, lin-kv"],
])("the line %s is shown with what was expected", (line, mistake, expected) => {
  const { router, mistakes } = routerWith();
  router.route(n0, line);
  expect(mistakes).toMatchObject([{ mistake, message: expect.stringContaining(line) }]);
  expect(mistakes[0]?.message.split("Expected")[1]).toContain(expected);
});

test.each([
  [[], "no-reply", "It has stopped writing"],
  [['{"type":"read_ok","messages":[]}'], "wrong-id", 'has no "in_reply_to"'],
  [['{"type":"read_ok","in_reply_to":"1","messages":[]}'], "wrong-id", 'a wrong "in_reply_to"'],
  [['{"type":"read","in_reply_to":1,"messages":[]}'], "wrong-reply", '"type":"read","in_reply_to"'],
  [['{"type":"read_ok","in_reply_to":1}'], "wrong-reply", "answered"],
  [['{"type":"read_ok","in_reply_to":1,"messages":[],"message":7}'], "wrong-reply", 'not have the field "message"'],
  [['{"type":"read_ok","in_reply_to":1,"messages":[],"msg_id":null}'], "wrong-reply", '"msg_id" must be an integer'],
  [['{"type":"read_ok","in_reply_to":1,"messages":[7.0]}'], "wrong-reply", "write 7.0 as an integer"],
  [['{"type":"read_ok","in_reply_to":1.0,"messages":[]}'], "wrong-reply", "write 1.0 as an integer"],
])("the replies %j are a mistake of the kind %s", async (bodies, mistake, message) => {
  const { ask, mistakes } = routerWith();
  expect((await ask("broadcast", "get", ...bodies)).outcome).toBe("info");
  expect(mistakes).toMatchObject([{ mistake, message: expect.stringContaining(message) }]);
  expect(mistakes[0]?.message).toContain(
    'Expected: {"src":"n0","dest":"c0","body":{"type":"read_ok","in_reply_to":1,"messages":',
  );
});

test.each([
  ["broadcast", "get", '"type":"read_ok","messages":null,"msg_id":9007199254740993', { outcome: "ok", output: [] }],
  ["unique-ids", "generate", '"type":"generate_ok","id":1.0', { outcome: "ok", output: "1.0" }],
  ["kafka", "poll", '"type":"poll_ok","msgs":{"1":null}', { outcome: "ok", output: { 1: [] } }],
  ["lin-kv", "put", '"type":"error","code":14,"more":1.0', { outcome: "fail" }],
  ["lin-kv", "get", '"type":"error","code":20', { outcome: "ok", output: null }],
  ["lin-kv", "cas", '"type":"error","code":22', { outcome: "ok", output: { status: "mismatch" } }],
  ["lin-kv", "put", '"type":"error","code":11', { outcome: "fail" }],
  ["lin-kv", "put", '"type":"error","code":13', { outcome: "info" }],
  ["lin-kv", "put", '"type":"error","code":0', { outcome: "info" }],
  ["lin-kv", "put", '"type":"error"', { outcome: "info", error: "error 0 (timeout)" }],
  ["lin-kv", "put", '"type":"error","code":1000', { outcome: "info" }],
  ["txn-rw-register", "transaction", '"type":"txn_ok","txn":[["w",1,2]]', { outcome: "ok" }],
])(
  "%s: %s with the reply %s is %j, whatever other messages the client gets",
  async (workload, name, fields, answer) => {
    const { ask, mistakes } = routerWith();
    expect(await ask(workload, name, '{"type":"gossip"}', `{${fields},"in_reply_to":1}`)).toMatchObject(answer);
    expect(mistakes).toEqual([]);
  },
);

test.each([
  ["txn-rw-register", "transaction", '"type":"txn_ok","txn":[["w",1,3]]'],
  ["broadcast", "broadcast", '"type":"broadcast_ok","message":7'],
  ["lin-kv", "put", '"type":"write_ok","value":null'],
  ["g-counter", "get", '"type":"read_ok","value":7.0'],
  ["kafka", "poll", '"type":"poll_ok","msgs":null'],
  ["kafka", "poll", '"type":"poll_ok","msgs":[]'],
  ["kafka", "list-committed", '"type":"list_committed_offsets_ok","offsets":{"1":null}'],
])("%s: %s with the reply %s is malformed", async (workload, name, fields) => {
  const { ask, mistakes } = routerWith();
  await ask(workload, name, `{${fields},"in_reply_to":1}`);
  expect(mistakes).toMatchObject([{ mistake: "wrong-reply" }]);
});

test.each([
  ["init", 0],
  ["topology", 1],
])("a further field in the reply to %s makes %i mistakes", (type, count) => {
  const { router, write, mistakes } = routerWith();
  const caller = router.newCaller();
  void caller.ask({ node: n0, call: acknowledged({ type }), timeoutMs: 100, operation: null });
  write(caller.name, `{"type":"${type}_ok","in_reply_to":1,"node_id":"n0"}`);
  expect(mistakes).toHaveLength(count);
});

test("a reply with the addresses of its request is named at once, but a request may be put off", () => {
  const { router, write, mistakes } = routerWith();
  const caller = router.newCaller();
  const operation = { thread: 0, key: null, hooks };
  void caller.ask({ node: n0, call: acknowledged({ type: "add" }), timeoutMs: 100, operation });
  write("n0", '{"type":"add","msg_id":1}', caller.name);
  expect(mistakes).toEqual([]);
  write("n0", '{"type":"add_ok","in_reply_to":1}', caller.name);
  expect(mistakes).toMatchObject([{ message: expect.stringContaining('swaps the "src"') }]);
});

test("a value that would exhaust the stack is a mistake, and only nodes may get it", () => {
  const { write, lines, mistakes } = routerWith();
  for (const dest of ["n1", "lin-kv"]) write(dest, `{"type":"write","value":${"[".repeat(9e3)}${"]".repeat(9e3)}}`);
  expect([lines.length, mistakes]).toMatchObject([1, [{ message: expect.stringContaining("levels deep") }]]);
});

test("a node that starts again hears no other node before its setup, unless it speaks first", () => {
  const { router, write, lines } = routerWith();
  router.restarting.add(n1);
  write("n1", '{"type":"early"}');
  router.route(n1, '{"src":"n1","dest":"n0","body":{"type":"recover"}}');
  write("n1", '{"type":"state"}');
  expect(lines).toEqual([expect.stringContaining("recover"), expect.stringContaining("state")]);
});

test.each([
  ["it has written a line", (router: Router) => router.route(n1, '{"src":"n1","dest":"n0","body":{}}')],
  ["it has been silent for long", () => vi.runAllTimers()],
])("a node that starts late gets the others' messages, in order, when %s", (_, release) => {
  const { router, write, lines } = routerWith();
  router.awaitFirstLine(n1);
  for (const type of ["first", "second"]) write("n1", `{"type":"${type}"}`);
  expect(lines).toEqual([]);
  release(router);
  expect(lines.slice(0, 2)).toEqual([expect.stringContaining("first"), expect.stringContaining("second")]);
});
