// Tells the models of Redis short stories, and shows which last answer they accept, and which they rely on.
import { describe, expect, test } from "vitest";
import type { JsonValue } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import type { DrawContext, Problem } from "../../../extensions/model-based/index.js";
import { PossibleStates } from "../../../extensions/model-based/possible-states.js";
import type { RedisSettings } from "../index.js";
import { outcomesOf } from "./commands/index.js";
import { redisModels } from "./model.js";
import type { Answer, Keys, Keyspace, Primary, Request } from "./state.js";

const commandsOf = (...texts: readonly string[]) => texts.map((text) => ({ database: 1, text }));
const text = (content: string, deadline: number | string = -1) => ({ type: "string", content, deadline }) as const;

describe("the commands", () => {
  test.each<[string, readonly string[], Keys]>([
    ["a plain SET removes a deadline", ["SET @a x PXAT 7", "SET @a y"], { "1 @a": text("y") }],
    ["INCRBYFLOAT keeps a deadline", ["SET @a 1 PXAT 7", "INCRBYFLOAT @a 0.25"], { "1 @a": text("1.25", 7) }],
    ["a deadline in the past deletes its key", ["SET @a x", "PEXPIREAT @a -1"], {}],
    ["MOVE takes the deadline along", ["SET @a x PXAT 7", "MOVE @a 2"], { "2 @a": text("x", 7) }],
    ["a collection ends with its last element", ["RPUSH @a x", "LPOP @a 1"], {}],
    ["an error does not end a transaction", ["SET @a x", "SADD @a y", "RENAME @a @b"], { "1 @b": text("x") }],
    ["a flush spares the other database", ["SET @a x", "COPY @a @b DB 2", "FLUSHDB SYNC"], { "2 @b": text("x") }],
  ])("%s", (_, texts, keys) => {
    expect(outcomesOf({}, commandsOf(...texts)).map((outcome) => outcome.keys)).toEqual([keys]);
  });

  const lastReplies = (...texts: readonly string[]) =>
    outcomesOf({}, commandsOf(...texts)).map(({ replies }) => replies.at(-1));

  test("SPOP may take any members, but exactly as many as it is asked for", () => {
    expect(lastReplies("SADD @a x y z", "SPOP @a 2", "SMEMBERS @a")).toEqual([["z"], ["y"], ["x"]]);
  });

  test("an approximate trimming may keep more entries than its limit, but never fewer", () => {
    const additions = ["XADD @a 1-* f x", "XADD @a 1-* f y", "XADD @a MAXLEN ~ 2 2-* f z"];

    expect(lastReplies(...additions, "XLEN @a")).toEqual([3, 2]);
  });
});

const first: Primary = { address: "n1", replicationId: "A" };
const restarted: Primary = { address: "n1", replicationId: "B" };
const promoted: Primary = { address: "n2", replicationId: "C" };

const answer = (server: Primary, entries: readonly string[], result: JsonValue, request = 99): Answer => ({
  server,
  marker: [...entries, "end"],
  result,
  request,
});

/** An object whose key has been set to x and then to y. The primary `first` has acknowledged both writes. */
class Story {
  readonly model;
  readonly possible;

  constructor(appendfsync: RedisSettings["appendfsync"] = "always", thresholds = {}) {
    this.model = redisModels({ objects: 1, ...thresholds }, { appendfsync })[0] ?? expect.unreachable("no model");
    this.possible = new PossibleStates(this.model);

    this.accepts("string-write", { write: 1, commands: commandsOf("SET @a x") }, answer(first, [], ["OK"], 1));
    this.accepts("string-write", { write: 2, commands: commandsOf("SET @a y") }, answer(first, ["1/1"], ["OK"], 2));
  }

  accepts(name: string, input: Request, seen: Answer): boolean {
    return this.possible.accept({ function: name, input }, seen);
  }

  reliesOn(seen: Answer, faults: readonly string[]): boolean | undefined {
    return this.model.operations["read-all"]?.isReliable?.(seen, this.after(faults));
  }

  after(faults: readonly string[]): DrawContext<Keyspace> {
    const states = this.possible.states as readonly Keyspace[];
    const [state = this.model.initial] = states;
    return {
      state,
      states,
      audited: state,
      pending: this.possible.pending,
      isCalm: false,
      faults: new Set(faults),
      faultsOfRun: new Set(faults),
      restarted: new Set(faults.length > 0 ? ["n1"] : []),
      random: createRandom(1),
      unique: 9,
    };
  }
}

const readAll = { pageSize: 0 };
const oldKeys = { "1 @a": text("x") };

describe("the loss of the last write", () => {
  test.each<[string, Primary, RedisSettings["appendfsync"], readonly string[], boolean]>([
    ["is wrong at the primary that acknowledged it", first, "everysec", ["partition", "power-cut"], true],
    ["is wrong after an orderly restart", restarted, "everysec", ["terminate"], true],
    ["is wrong after a kill, if each write is synced", restarted, "always", ["kill"], true],
    ["may follow a kill, if writes are synced each second", restarted, "everysec", ["kill"], false],
    ["is wrong after a power cut, if each write is synced", restarted, "always", ["power-cut"], true],
    ["may follow a power cut, if no write is synced", restarted, "no", ["power-cut"], false],
    ["may follow a time as a replica", restarted, "always", ["kill", "partition"], false],
    ["may follow a failover", promoted, "always", ["kill"], false],
  ])("%s", (_, server, appendfsync, faults, isJudged) => {
    const story = new Story(appendfsync);
    const seen = answer(server, ["1/1"], oldKeys);

    expect(story.reliesOn(seen, faults)).toBe(isJudged);
    expect(story.accepts("read-all", readAll, seen)).toBe(false);
  });

  test("is not hidden by an unanswered write that the new primary has applied", () => {
    const story = new Story();
    story.possible.addPending({ function: "string-write", input: { write: 3, commands: commandsOf("SET @b z") } });

    expect(story.reliesOn(answer(promoted, ["3/3", "1/1"], {}), ["kill"])).toBe(false);
    expect(story.reliesOn(answer(promoted, ["3/3", "2/2", "1/1"], {}), ["kill"])).toBe(true);
  });
});

test("a new primary that has the last write must have all its effects", () => {
  const story = new Story("everysec");
  const seen = answer(promoted, ["2/2", "1/1"], oldKeys);

  expect(story.reliesOn(seen, ["partition"])).toBe(true);
  expect(story.accepts("read-all", readAll, seen)).toBe(false);
  expect(story.accepts("read-all", readAll, { ...seen, result: { "1 @a": text("y") } })).toBe(true);
});

test("a replica has caught up once it shows the last write, even if it lacks an earlier one", () => {
  const story = new Story();
  const hasCaughtUp = (entries: readonly string[]) =>
    story.model.operations["replica-read-all"]?.hasCaughtUp?.(answer(promoted, entries, {}), story.after([]).state);

  expect(hasCaughtUp(["1/1"])).toBe(false);
  expect(hasCaughtUp(["2/2"])).toBe(true);
});

describe("an audit", () => {
  const mark = { write: 3, commands: [] };
  const adoptions = (story: Story) => story.model.operations["adopt-after-loss"]?.audit?.(story.after(["kill"]));

  test("adopts the primary's keys if its mark was not relied on", () => {
    const story = new Story();
    story.possible.addPending({ function: "mark", input: mark });

    expect(adoptions(story)).toEqual([{ ...readAll, write: 9 }]);
  });

  test("adopts nothing if its mark was answered at the second try", () => {
    const story = new Story();
    story.possible.addPending({ function: "mark", input: mark });
    story.accepts("mark", mark, answer(promoted, ["2/2", "1/1"], []));

    expect(adoptions(story)).toEqual([]);
  });

  test("adopts no key of the workload", () => {
    const accepts = (keys: Keys) =>
      new Story().accepts("adopt-after-loss", { ...readAll, write: 9 }, answer(promoted, ["1/1"], keys));

    expect(accepts(oldKeys)).toBe(true);
    expect(accepts({ ...oldKeys, '1 "k7"': text("3") })).toBe(false);
  });
});

test.each<[string, RedisSettings["appendfsync"], string, boolean]>([
  ["a partition excuses nothing", "everysec", "partition", false],
  ["a power cut excuses nothing if each write is synced", "always", "power-cut", false],
  ["a power cut excuses the loss of unsynced writes", "everysec", "power-cut", true],
  ["a damaged file excuses a wrong answer", "always", "damage-file", true],
])("%s", (_, appendfsync, fault, isExcused) => {
  const story = new Story(appendfsync);

  expect(story.model.excuse?.({ kind: "wrong answer" } as Problem, story.after([fault])) !== null).toBe(isExcused);
});

test("only a run that can meet the bug of pending entries avoids it, and says so", () => {
  const drawnBy = (story: Story) => story.model.operations["recreate"]?.draw?.(story.after([]));
  const plain = new Story();
  const withCommands = new Story("always", { "log-of-commands": 1 });

  expect(drawnBy(plain)).toMatchObject({ settings: { acknowledges: true } });
  expect(plain.model.avoids).toEqual([]);
  expect(drawnBy(withCommands)).toMatchObject({ settings: { acknowledges: false } });
  expect(withCommands.model.avoids).toHaveLength(1);
});
