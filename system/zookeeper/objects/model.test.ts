// Tells the model of a tree short stories, and shows which answers it accepts.
import { describe, expect, test } from "vitest";
import type { JsonValue } from "../../../cluster/index.js";
import type { ObjectView, Problem } from "../../../extensions/model-based/index.js";
import { PossibleStates } from "../../../extensions/model-based/possible-states.js";
import type { ZooKeeperSettings } from "../index.js";
import { zooKeeperModels } from "./model.js";
import {
  anyVersion,
  type Create,
  type Delete,
  type Mode,
  type SetData,
  type Stat,
  type Step,
  type Write,
} from "./requests.js";

function modelWith(forceSync: ZooKeeperSettings["forceSync"]) {
  const [model] = zooKeeperModels({ objects: 1 }, { forceSync });
  return model ?? expect.unreachable("ZooKeeper has no model");
}

const create = (path: string, mode: Mode = "persistent"): Create => ({
  action: "create",
  path,
  mode,
  isSequential: false,
  data: "",
  users: [],
});
const remove = (path: string, version = anyVersion): Delete => ({ action: "delete", path, version });
const setData = (path: string, version: number): SetData => ({ action: "set-data", path, version, data: "new" });
const multi = (...steps: readonly Step[]): Write => ({ action: "multi", steps });

const stat = (fields: Partial<Stat> = {}): Stat => ({
  version: 0,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: null,
  dataLength: 0,
  numChildren: 0,
  ...fields,
});

class Story {
  readonly possible = new PossibleStates(modelWith("yes"));

  /** The story begins with a root and these writes, each of which gets the first answer that the model allows. */
  constructor(...writes: readonly Write[]) {
    for (const write of [create("/"), ...writes]) this.perform(write.action, write);
  }

  answersTo(name: string, input: JsonValue = null): readonly JsonValue[] {
    return this.possible.expected({ function: name, input }, null);
  }

  perform(name: string, input: JsonValue = null): JsonValue {
    const [answer = null] = this.answersTo(name, input);
    this.possible.accept({ function: name, input }, answer);
    return answer;
  }
}

test.each<[string, Write, JsonValue]>([
  ["a create needs its parent", create("/b/c"), "no node"],
  ["a create replaces no znode", create("/a"), "node exists"],
  ["an ephemeral znode takes no children", create("/a/e/c"), "no children for ephemerals"],
  ["a znode with children cannot be deleted", remove("/a"), "not empty"],
  ["a delete needs the present version", remove("/a/e", 1), "bad version"],
  ["a setData needs the present version", setData("/a", 1), "bad version"],
])("%s", (_, write, refusal) => {
  const story = new Story(create("/a"), { ...create("/a/e", "ephemeral"), session: 1 });
  const before = story.answersTo("read-tree");

  expect(story.perform(write.action, write)).toBe(refusal);
  expect(story.answersTo("read-tree")).toEqual(before);
});

test("the data and the access list have separate versions", () => {
  const story = new Story(setData("/", 0), setData("/", 1), { action: "set-acl", path: "/", version: 0, users: ["u"] });

  expect(story.answersTo("get-acl", "/")).toEqual([
    { users: ["u"], stat: stat({ version: 2, aversion: 1, dataLength: 3 }) },
  ]);
});

test("a delete raises the parent's cversion, but not the number of its next sequential child", () => {
  const story = new Story(create("/a"), remove("/a"), { ...create("/b"), isSequential: true });

  expect(story.answersTo("get-children", "/")).toEqual([
    { children: ["b0000000001"], stat: stat({ cversion: 3, numChildren: 1 }) },
  ]);
});

test("a sibling whose name begins alike is no descendant", () => {
  const story = new Story(create("/a"), create("/a/b"), create("/a/b/c"), create("/ab"));

  expect(story.answersTo("count-descendants", "/a")).toEqual([2]);
});

describe("a multi", () => {
  test("has no effect if its last step is refused", () => {
    const story = new Story(create("/a"));
    const before = story.answersTo("read-tree");

    const answer = story.perform("multi", multi(create("/b"), remove("/a"), setData("/a", 0)));

    expect(answer).toEqual({ refusedStep: 2, refusal: "no node" });
    expect(story.answersTo("read-tree")).toEqual(before);
  });

  test("that creates a subtree again begins its versions anew", () => {
    const story = new Story(create("/a"), setData("/a", 0), create("/a/b"));

    story.perform("replace-subtree", multi(remove("/a/b"), remove("/a"), create("/a"), create("/a/b")));

    expect(story.answersTo("exists", "/a")).toEqual([stat({ cversion: 1, numChildren: 1 })]);
  });

  test("without an answer shows as a whole or not at all", () => {
    const story = new Story();

    story.possible.addPending({ function: "multi", input: multi(create("/a"), create("/b")) });

    expect(story.answersTo("count-descendants", "/")).toEqual([0, 2]);
  });
});

describe("a closed session", () => {
  const ephemeral = (path: string, session: number): Write => ({ ...create(path, "ephemeral"), session });

  test("takes its own ephemeral znodes with it, and no others", () => {
    const story = new Story(ephemeral("/a", 1), ephemeral("/b", 2));

    story.perform("close-session", 1);

    expect(story.answersTo("get-children", "/")).toMatchObject([{ children: ["b"] }]);
  });

  test("cannot write again", () => {
    const story = new Story();

    story.perform("close-session", 1);

    expect(story.answersTo("create", ephemeral("/a", 1))).toEqual(["session ended"]);
  });
});

describe("ZooKeeper's own removals", () => {
  test.each<[string, readonly Write[]]>([
    ["a znode with a short TTL", [create("/expiring-1", "expiring")]],
    ["the znode of an abandoned session", [create("/abandoned-1", "abandoned")]],
    [
      "a container that has lost its last child",
      [create("/container-1", "container"), create("/container-1/a"), remove("/container-1/a")],
    ],
  ])("may take %s at any moment, and it must stay away after the wait for them", (_, writes) => {
    const story = new Story(...writes);
    expect(story.answersTo("count-descendants", "/")).toEqual([1, 0]);

    story.perform("await-removals");

    expect(story.answersTo("count-descendants", "/")).toEqual([0]);
  });

  test.each<[string, readonly Write[], number]>([
    ["a znode with a long TTL", [create("/a", "ttl")], 1],
    ["a container that has never had a child", [create("/container-1", "container")], 1],
    ["an expired znode that has a child", [create("/expiring-1", "expiring"), create("/expiring-1/a")], 2],
  ])("spare %s", (_, writes, count) => {
    expect(new Story(...writes).answersTo("count-descendants", "/")).toEqual([count]);
  });

  test("go on to a container that they have emptied", () => {
    const story = new Story(create("/container-1", "container"), create("/container-1/abandoned-2", "abandoned"));

    expect(story.answersTo("await-removals")).toEqual([{ "/": { data: "", users: [], stat: stat({ cversion: 2 }) } }]);
  });
});

describe("an excuse", () => {
  const wrongAnswer: Problem = {
    kind: "wrong answer",
    function: "read-tree",
    input: null,
    node: "n1",
    seen: {},
    expected: [],
  };
  const vainWait: Problem = { ...wrongAnswer, kind: "unanswered operation", function: "await-removals" };

  const after = (fault: string, ...writes: readonly Write[]) =>
    ({ states: new Story(...writes).possible.states, faultsOfRun: new Set([fault]) }) as unknown as ObjectView;

  test("covers a power cut only if the log is not synced", () => {
    expect(modelWith("no").excuse?.(wrongAnswer, after("power-cut"))).toContain("forceSync=no");
    expect(modelWith("yes").excuse?.(wrongAnswer, after("power-cut"))).toBeNull();
  });

  test("covers a jump of a clock only while an audit waits for a TTL", () => {
    const model = modelWith("yes");
    const withTtl = after("clock-jump", create("/expiring-1", "expiring"));
    const withSession = after("clock-jump", create("/abandoned-1", "abandoned"));

    expect(model.excuse?.(vainWait, withTtl)).toContain("a fault has moved a clock");
    expect(model.excuse?.(vainWait, withSession)).toBeNull();
    expect(model.excuse?.(wrongAnswer, withTtl)).toBeNull();
  });
});
