// An answer that is not plainly yes or no is refused, a field that bears on the meaning is judged or
// named as not judged, and no harmless value accuses a correct system.
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { check } from "../../../checker/index.js";
import { checkTransactions } from "../../transactions/check-transactions.js";
import { readHistory } from "../read-history.js";
import type { JsonValue } from "../../../history/index.js";
import { modelFunctions } from "../../../plan/checkers.js";
import { judgeDocument } from "../../../plan/recorded/judge-document.js";
import { edn, judged, saying } from "../testing/judged-steps.js";
// Some cases name a model or a workload of these extensions.
import "../../objects/extension.js";
import "../../streams/extension.js";
import "../../maelstrom/extension.js";

const mutex = { model: "mutex" };

/** For each function, a history that is valid if the answer is no, and a violation if it is yes. */
const dependents: readonly (readonly [name: string, model: string, steps: (answer: string) => string[]])[] = [
  ["acquire", "mutex", (answer) => ["acquire nil -> true", `acquire nil -> ${answer}`]],
  ["release", "mutex", (answer) => ["acquire nil -> nil", "release nil -> true", `release nil -> ${answer}`]],
  ["write", "register", (answer) => ["write 1 -> true", `write 2 -> ${answer}`, "read nil -> 1"]],
  ["cas", "cas-register", (answer) => ["write 1 -> 1", "cas [1 2] -> true", `cas [1 3] -> ${answer}`]],
  ["append", "kv-append", (answer) => ['append "a" -> true', `append "b" -> ${answer}`, 'read nil -> "a"']],
  ["enqueue", "total-queue", (answer) => ["enqueue 1 -> true", `enqueue 2 -> ${answer}`, "drain nil -> [1]"]],
  [
    "broadcast",
    "eventual-set",
    (answer) => ["broadcast 1 -> true", `broadcast 2 -> ${answer}`, "read nil -> [1], :final? true"],
  ],
];
const yes = ["true", '"true"', '"OK"', ":ok", "{:ok true}"];
const no = ["false", "{:granted false}", '"false"', '"no"', ":fail", '"refused"', "{:ok false}", '{"success" false}'];
const unclear = [
  "nil",
  "0",
  "-1",
  '""',
  '"0"',
  "[]",
  ":busy",
  ":timeout",
  '"lock is held by 7"',
  '"ERR_42"',
  '[:error "full"]',
  '{:error "full"}',
  "{:locked false}",
  "{:status 409}",
  '{:reason "held"}',
  "[7 false]",
  "409",
  '{:type "error"}',
  "{:ok false, :error :timeout}",
];

describe.for(dependents)("the answer of %s", ([, model, steps]) => {
  const verdicts = (answers: readonly string[]) => answers.map((one) => [one, judged(steps(one), { model }).valid]);
  test("counts if it is plainly yes", () => expect(verdicts(yes)).toEqual(yes.map((one) => [one, false])));
  test("counts if it is plainly no", () => expect(verdicts(no)).toEqual(no.map((one) => [one, true])));
  test("is refused otherwise", () => expect(verdicts(unclear)).toEqual(unclear.map((one) => [one, "unknown"])));
});

test.for<readonly [string, string[]]>([
  ["set", ["add 1 -> 1", "add 2 -> ANSWER", "read nil -> [1]"]],
  ["set-full", ["add 1 -> 1", "add 2 -> ANSWER", "read nil -> [1]"]],
  ["kv", ["write 1 -> 1", "delete nil -> ANSWER", "read nil -> 1"]],
  ["native-set", ["set-add 1 -> 1", "set-add 2 -> ANSWER", "set-get nil -> [1]"]],
  ["unique-ids", ["generate nil -> ANSWER", "generate nil -> ANSWER"]],
  ["queue", ["enqueue 1 -> 1", "dequeue nil -> 1", "dequeue nil -> ANSWER"]],
])("%s finds no violation in an answer that may mean no", ([model, steps]) => {
  for (const answer of ["false", '""', "-1", ":fail", '"timed out"', '{:error "timeout"}']) {
    if (answer === "-1" && model === "native-set") continue;
    const filled = steps.map((step) => step.replace("ANSWER", answer));
    expect(judged(filled, { model }).valid, answer).toBe("unknown");
  }
});

test.for([
  ["queue", "enqueue 1 -> 1", "dequeue nil -> {:id 7, :body 1}"],
  ["total-queue", "enqueue 1 -> 1", 'drain nil -> ["1"]'],
  ["set-full", "add 1 -> 1", 'read nil -> ["1"]'],
  ["eventual-set", "broadcast 1 -> 1", "read nil -> [[1 7]]"],
] as const)("%s finds no violation if all elements come back in another shape", ([model, ...steps]) => {
  expect(judged(steps, { model })).toMatchObject(saying("unknown", "record each element as it was written"));
});

test("a transfer that answers no was not acknowledged", () => {
  const bank = (answer: string) =>
    judged(["read nil -> [5 5]", `transfer {:amount 9} -> ${answer}`, "read nil -> [5 5]"], { model: "bank" }).valid;
  expect(["true", "false", '"too little money"'].map(bank)).toEqual([true, "unknown", "unknown"]);
});

test("the library refuses such answers too, and names the fields that it does not judge", async () => {
  const history = (output: JsonValue, more = {}) => [
    { process: 0, function: "enqueue", input: 1, output, callNs: 1, returnNs: 2, ...more },
    { process: 0, function: "dequeue", input: null, output: 1, callNs: 3, returnNs: 4 },
  ];
  for (const output of ["false", "", 0, "queue is full", { ok: false }, ["error"]])
    expect((await check(history(output), "queue")).valid, JSON.stringify(output)).toBe("unknown");
  expect(await check(history({ revision: 3 }, { priority: 2, debug: 1 }), "queue")).toMatchObject({
    valid: true,
    warnings: ['these fields were not judged: "priority" (item 0), "revision" (item 0)'],
  });
});

describe("a lock", () => {
  const twice = (first: string, second: string) => [`acquire nil -> ${first}`, `acquire nil -> ${second}`];
  const inTurn = (first: string, second: string) => twice(first, second).toSpliced(1, 0, "release nil -> nil");

  test("takes the user's word on an unclear answer, but never against a plain no", () => {
    expect(judged(twice("1", "0"), { ...mutex, writeAnswer: "result" }).valid).toBe(true);
    expect(judged(twice('"OK"', "nil"), { ...mutex, writeAnswer: "result" }).valid).toBe(true);
    expect(judged(twice('"ann"', '"bob"'), { ...mutex, writeAnswer: "ignored" }).valid).toBe(false);
    expect(judged(twice('"ann"', "false"), { ...mutex, writeAnswer: "ignored" }).valid).toBe(true);
  });

  test.for([
    ["acquire nil -> 21", "release 21 -> 21", true],
    ["acquire nil -> 408", "acquire nil -> 407", false],
    ["acquire nil -> nil, :token 4", "acquire nil -> nil, :token nil", "unknown"],
    ["acquire nil -> nil, :mode :shared", "acquire nil -> nil", "unknown"],
    ["acquire {:mode :shared} -> true", "acquire nil -> true", "unknown"],
    ["acquire nil -> nil, :mode :exclusive", "acquire nil -> nil", false],
    ["acquire 5000 -> 21", "release 21 -> nil", true],
    ['acquire "a" -> "a"', "release nil -> nil", true],
    ['acquire {:owner "a", :wait 5} -> true', 'release {:owner "a"} -> true', true],
    ['acquire "a" -> "a"', 'release "b" -> "b"', "unknown"],
    ['acquire {:owner "a"} -> true', 'release {:owner "b"} -> true', "unknown"],
    ['acquire "a" -> "a"', 'acquire "b" -> "a"', "unknown"],
    ["acquire nil -> {:token 4}", "acquire nil -> {:token nil}", "unknown"],
  ] as const)("%s and %s is valid: %s", ([acquire, release, valid]) => {
    expect(judged([acquire, release], mutex).valid).toBe(valid);
  });

  test.for([
    ["9", "4"],
    ['"9"', '"4"'],
    ["{:token 9}", "{:token 4}"],
  ] as const)("asks whether %s and %s are fencing tokens", ([high, low]) => {
    expect(judged(inTurn(high, low), mutex)).toMatchObject(saying("unknown", "--write-answer token"));
    expect(judged(inTurn(high, low), { ...mutex, writeAnswer: "token" })).toMatchObject(
      saying(false, "token not rising"),
    );
    expect(judged(inTurn(high, low), { ...mutex, writeAnswer: "ignored" }).valid).toBe(true);
    expect(judged(inTurn(low, high), mutex).valid).toBe(true);
  });

  test("is not accused if the values of its calls may name several locks", () => {
    const calls = ['acquire "a"', 'acquire "b"', 'release "a"', 'release "b"', 'acquire "b"'];
    const steps = calls.flatMap((call, at) =>
      ["invoke", "ok"].map((type) => `:type :${type}, :process ${at % 2}, :f :${call.replace(" ", ", :value ")}`),
    );
    expect(judged(steps, mutex)).toMatchObject(saying("unknown", "the names of several locks"));
    expect(judged(steps, { ...mutex, keyed: false }).valid).toBe(false);
    const records = calls.map((call, at) => {
      const [Op, Value] = call.replaceAll('"', "").split(" ");
      return { ClientId: at % 2, Input: { Op, Value }, Call: 2 * at, Output: {}, Return: 2 * at + 1 };
    });
    expect(judged(JSON.stringify(records), mutex)).toMatchObject(saying("unknown", "the names of several locks"));
    expect(judged(JSON.stringify(records), { ...mutex, keyed: false }).valid).toBe(false);
  });

  test("of Porcupine answers no with a zero, if other acquires fill in that field", () => {
    const verdict = (...values: JsonValue[]) => {
      const records = values.map((Value, at) => ({
        ClientId: at,
        Input: { Op: "acquire" },
        Call: 2 * at,
        Output: { Value },
        Return: 2 * at + 1,
      }));
      return judged(JSON.stringify(records), mutex).valid;
    };
    expect([verdict(true, false), verdict(5, 0), verdict(false, false)]).toEqual([true, "unknown", false]);
  });

  test("that may expire is not accused until the user says so", () => {
    for (const steps of [twice("nil, :ttl-ms 5", "nil"), ["acquire {:ttl-ms 5} -> true", "acquire nil -> true"]]) {
      expect(judged(steps, mutex)).toMatchObject(saying("unknown", "--field ttl-ms=ignored"));
      expect(judged(steps, { ...mutex, fields: { "ttl-ms": "ignored" } }).valid).toBe(false);
    }
  });
});

describe("two leases at once", () => {
  const leases = ["lease-acquire {:ttl_ms 60000} -> 1", "lease-acquire {:ttl_ms 60000} -> 2"];
  const after = (fault: string) => [`:type :info, :process :nemesis, :f :${fault}`, ...leases];

  test("are a violation if the file records no fault that may move a clock", () => {
    expect(judged(leases)).toMatchObject(saying(false, "a clock that jumped unrecorded"));
    expect(judged(after("start-partition")).valid).toBe(false);
    expect(judged(after("start"), { functions: { start: "ignored" } }).valid).toBe(false);
  });

  test("are one lease if its holder gets the same token again", () => {
    const same = edn(leases).replace(":value 2", ":value 1");
    expect(judged(same).valid).toBe(false);
    expect(judged(same.replaceAll(":process 1", ":process 0")).valid).toBe("unknown");
  });

  test("are unknown after another fault, or without nanoseconds", () => {
    expect(judged(after("start"))).toMatchObject(saying("unknown", "--function start=ignored"));
    expect(judged(after("bump-clock")).valid).toBe("unknown");
    expect(judged(edn(leases, 40_000 / 4))).toMatchObject(saying("unknown", "in nanoseconds"));
    expect(judged(edn(leases).replaceAll(/:time \d+,/g, ""))).toMatchObject(saying("unknown", "in nanoseconds"));
  });
});

describe("a field", () => {
  const withField = (field: string) => ["write 1 -> 1", `read nil -> 1, ${field}`];

  test.for(["version", "revision", "fencing-token", "owner", "expires-at", "priority", "colour"])(
    ":%s is named as not judged, unless it is ignored",
    (name) => {
      expect(judged(withField(`:${name} 3`)).warnings).toEqual([`these fields were not judged: "${name}" (line 4)`]);
      expect(judged(withField(`:${name} 3`), { fields: { [name]: "ignored" } }).warnings).toEqual([]);
    },
  );

  test("of an ordinary history is passed over", () => {
    const fields = ':index 3, :node "n1", :error nil, :exception nil, :debug {:version 2}, :final? true';
    expect(judged(withField(fields))).toMatchObject({ valid: true, warnings: [] });
  });

  test.for([
    [":status 409", "unknown"],
    [":status :not-leader", "unknown"],
    [":result :busy", "unknown"],
    [":result :ok", false],
    [":status 200", false],
    [":lease 0", false],
    [":lease 7", "unknown"],
  ] as const)("%s on a write that is not read makes the verdict %s", ([field, valid]) => {
    expect(judged(["read nil -> nil, :lease 1", `write 1 -> 1, ${field}`, "read nil -> nil"]).valid).toBe(valid);
  });

  test("that may explain a violation can be ignored in a text file too", () => {
    const text = [0, 1].map((process) => ["invoke", "ok"].map((type) => `${process}\t:${type}\t:acquire\t{:ttl 5}\n`));
    expect(judged(text.flat().join(""), { ...mutex, fields: { ttl: "ignored" } }).valid).toBe(false);
  });

  test("that may explain a violation makes the library's verdict unknown", async () => {
    const put = { process: 0, function: "put", input: 1, output: null, callNs: 1, returnNs: 2, ttl: 1 };
    const get = { process: 0, function: "get", input: null, output: null, callNs: 3, returnNs: 4 };
    expect((await check([put, get], "register")).unknown[0]?.message).toContain('"ttl"');
  });

  test("of a transaction is named too", async () => {
    const steps = ["txn [[:w 1 1]] -> [[:w 1 1]], :version 3", "txn [[:r 1 nil]] -> [[:r 1 1]]"];
    expect(judged(steps)).toMatchObject(saying(true, 'not judged: "version"'));
    const write = { process: 0, steps: [["w", 1, 1]], version: 3 } as const;
    const { warnings } = await checkTransactions([write, { process: 0, steps: [["r", 1, 1]] }]);
    expect(warnings).toEqual(['these fields were not judged: "version" (item 0)']);
  });

  test.for([
    ["queue", "enqueue 1 -> 1, :delay 5", "dequeue nil -> nil"],
    ["register", "write 1 -> 1", "read nil -> nil, :consistency :stale"],
    ["rw-register", "txn [[:w 1 1]] -> [[:w 1 1]], :ttl 5", "txn [[:r 1 nil]] -> [[:r 1 nil]]"],
  ] as const)("may explain a violation of %s: %s, %s", ([model, ...steps]) => {
    expect(judged(steps, { model })).toMatchObject(saying("unknown", "may explain"));
  });

  test("inside a value is named too", () => {
    expect(judged(['lease-acquire {:ttl_ms 5, :owner "a"} -> 1']).says).toContain('not judged: "owner" (line 2)');
  });
});

describe("--function", () => {
  test("takes the functions of every kind of model", () => {
    const some = ["cas", "generate", "transfer", "broadcast", "send", "is-empty", "lease-acquire", "put-entry", "echo"];
    expect(modelFunctions()).toEqual(expect.arrayContaining(some));
  });

  test("says that a violation holds only if the ignored function changed nothing", () => {
    const steps = ["write 1 -> 1", "reset nil -> nil", "read nil -> nil"];
    expect(judged(steps, { functions: { reset: "ignored" } })).toMatchObject(saying(false, "reset changed nothing"));
  });

  test("renames and ignores Porcupine's functions too", () => {
    const lines = [7, 8, 7].map((op, at) =>
      JSON.stringify({ ClientId: at, Input: { Op: op }, Call: 2 * at, Output: 5, Return: 2 * at + 1 }),
    );
    const functions = { 7: "generate", 8: "ignored" };
    expect(judged(lines.join("\n"), { functions })).toMatchObject(saying(false, "given twice"));
  });
});

test.for([
  ["eventual-set", "add", "[5]", "[6]"],
  ["eventual-set", "broadcast", "[5]", "[6]"],
  ["eventual-counter", "add", "5", "6"],
  ["set-full", "add", "[5]", "[6]"],
] as const)("%s judges the %s of each key by itself", ([model, name, five, six]) => {
  const writes = [`${name} [0 5] -> [0 5]`, `${name} [1 6] -> [1 6]`];
  const reads = (...answers: string[]) =>
    answers.map((answer, key) => `read [${key} nil] -> [${key} ${answer}], :final? true`);
  expect(judged([...writes, ...reads(five, six)], { model }).valid).toBe(true);
  expect(judged([...writes, ...reads(six, five)], { model }).valid).toBe(false);
});

test.for<readonly [string, JsonValue, string[]]>([
  ["eventual-counter", null, ["add 0 -> 0", "read nil -> 0"]],
  ["bank", 5, ["transfer {:amount 0} -> true", "transfer {:from 0, :to 0, :amount 1} -> true", "read nil -> [5]"]],
  ["set-full", [1], ["add 1 -> 1", "read nil -> [1]"]],
  ["monotonic", null, ["add 1 -> 1", "read nil -> 0", "read nil -> 0"]],
])("%s is not valid if no write changes what the reads show", ([model, initial, steps]) => {
  expect(judged(edn(steps).replaceAll(/:process \d/g, ":process 0"), { model, initial }).valid).toBe("unknown");
});

test("Maelstrom's reply acknowledges a broadcast, and a completion may mark a read as final", () => {
  const steps = ['broadcast 1 -> {:type "broadcast_ok"}', "read nil -> [], :final? true", "read nil -> [1]"];
  expect(judged(steps, { model: "eventual-set" })).toMatchObject(saying(false, "lacks the message 1"));
});

test("an id of false is no violation in Minos' own format either", () => {
  const events = [0, 1].flatMap((process) => [
    {
      type: "invoke",
      time: 2 * process,
      process,
      thread: process,
      node: null,
      function: "generate",
      key: null,
      input: null,
    },
    { type: "ok", time: 2 * process + 1, process, function: "generate", key: null, output: false },
  ]);
  const header = JSON.parse(
    readFileSync("test/histories/maelstrom-mistakes/unique-ids.jsonl", "utf8").split("\n")[0] ?? "",
  ) as object;
  const text = [header, ...events].map((event) => `${JSON.stringify(event)}\n`).join("");
  expect(judged(text)).toMatchObject(saying("unknown", "an id"));
});

test("the id in a whole reply counts, and not the reply", () => {
  const ids = (field: string) => judged([1, 2].map((at) => `generate nil -> {:id 7, :${field} ${at}}`));
  expect(ids("in_reply_to").valid).toBe(false);
  expect(ids("node")).toMatchObject({ valid: true });
});

test("in a text file, a stale read before its process's last one does not count", () => {
  const lines = [
    ["add", 1],
    ["read", 0],
    ["read", 1],
  ].flatMap(([name, value]) =>
    [`invoke\t:${name}\t${name === "add" ? value : "nil"}`, `ok\t:${name}\t${value}`].map((rest) => `0\t:${rest}\n`),
  );
  expect(judged(lines.join(""), { model: "eventual-counter" }).valid).toBe(true);
});

test("a file with two meanings says so if the time ran out for one of them", () => {
  const document = readHistory(edn(["acquire nil -> 9", "release nil -> nil", "acquire nil -> 4"]), mutex);
  if (document instanceof Error) throw document;
  const other = () =>
    readHistory(edn(Array.from({ length: 40 }, (_, at) => `${at % 2 ? "release" : "acquire"} nil -> nil`)), mutex);
  const given = { ...document, ambiguities: [{ problem: "it has two meanings", choices: [], other }] };
  const { verdict } = judgeDocument(given, { asked: mutex, budget: { configurations: 10 } });
  expect(verdict.unknown[0]?.code).toBe("budget");
});

test.each([
  ["a time to live", "register", ["write 1 -> 1, :ttl 5", "read nil -> nil", "read nil -> nil"]],
  ["falling tokens", "mutex", ["acquire nil -> 9", "release nil -> nil", "acquire nil -> 4", "release nil -> nil"]],
])("times that run backwards do not hide %s", async (_, model, steps) => {
  const text = edn([
    ...steps,
    `:type :invoke, :process 9, :f :${model === "mutex" ? "acquire" : "read"}, :value nil`,
  ]).replace(/:time \d+(?=, :type :invoke, :process 9)/, ":time 1");
  const document = readHistory(text, { model });
  if (document instanceof Error) throw document;
  expect(document.ambiguities[0]?.problem).toContain("runs backwards");
  expect([judged(text, { model }).valid, (await check(document, model)).valid]).toEqual(["unknown", "unknown"]);
});

describe("a first read is not taken for the truth", () => {
  const transfer = "transfer {:amount 1} -> true";
  const reads = (...values: string[]) => values.map((value) => `read nil -> ${value}`);

  test("most reads give a bank's total, unless some precede all transfers", () => {
    const bank = { model: "bank" };
    expect(judged([transfer, ...reads("[14]", "[20]", "[20]")], bank).says).toContain("14, not 20");
    expect(judged([...reads("[]"), transfer, ...reads("[20]", "[20]")], bank).says).toContain("0, not 20");
    expect(judged([...reads("[20]"), transfer, ...reads("[14]", "[14]")], bank).says).toContain("14, not 20");
  });

  test("most of the first reads give the initial value", () => {
    expect(judged([...reads("7", "0", "0"), "write 1 -> 1"])).toMatchObject(saying(false, "--initial 0"));
  });
});
