// Tests the pieces, the choice of files and the preset, without a cluster.
import { expect, test } from "vitest";
import { nodeName, type Disks } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import { damageModes, pieceDamageModes } from "../damage-file.js";
import type { Fault } from "../index.js";
import { n1, n2, never, setUp, timed } from "../../testing/fake-executor.js";
import {
  drawn,
  limitsOf,
  parseBuiltIn,
  problemsOf,
  problemsOfDrawn,
  systemWith,
} from "../../testing/schedule-limits.js";
import { Damager, matchesFile, damagePiece } from "./damager.js";

const data = Buffer.from(Array.from({ length: 96 }, (_, at) => at + 1));

test.each(pieceDamageModes)("%s changes the data of a file, and not the zeros that it has reserved", (how) => {
  const file = Buffer.concat([data], 20_000);
  const random = createRandom(1, how);
  for (let times = 0; times < 30; times += 1) {
    const after = damagePiece(file, { how, bytes: 16 }, random)?.after ?? expect.fail("no damage");
    const changed = data.filter((byte, at) => after[at] !== byte).length;
    expect(changed).toBe({ flip: 1, zero: 16, swap: 32, truncate: Math.max(1, data.length - after.length) }[how]);
    expect(after.length === file.length).toBe(how !== "truncate");
  }
  expect(damagePiece(Buffer.alloc(5_000), { how, bytes: 16 }, random)).toBeNull();
});

test("many bits flip in as many bytes", () => {
  const piece = damagePiece(data, { how: "flip", bytes: 1, bits: 32 }, createRandom(1, ""));
  const changed = data.filter((byte, at) => piece?.after?.[at] !== byte).length;
  expect([changed > 16, piece?.description]).toEqual([true, expect.stringContaining(`and ${changed - 1} more`)]);
});

test("the file of a crash point is a pattern", () => {
  const paths = ["wal/00a-01.wal", "wal/00a-01.wal.tmp", "wal/old/0-1.wal"];
  expect(paths.map((path) => matchesFile("wal/#-#.wal", path))).toEqual([true, false, false]);
});

function diskWithFiles() {
  const files = new Map<string, Buffer>(["1.log", "2.log", "3.log", "meta"].map((path) => [path, data]));
  const disks: Pick<Disks, "read" | "overwrite"> = {
    read: async (_, isWanted) => [...files].flatMap(([path, bytes]) => (isWanted(path) ? { path, bytes } : [])),
    overwrite: async (_, { path, after }) => {
      if (after === null) files.delete(path);
      else files.set(path, after);
    },
  };
  return { files, damager: new Damager({ disks: disks as Disks }), node: nodeName("n1") };
}

test("a removed file comes back, unless the node has made a new one", async () => {
  const { files, damager, node } = diskWithFiles();
  for (const made of [undefined, Buffer.alloc(0)]) {
    await damager.damage(node, ["meta"], { how: "remove", bytes: 1 }, createRandom(1, ""));
    expect(files.has("meta")).toBe(false);
    if (made !== undefined) files.set("meta", made);
    await damager.undo(node);
    expect(files.get("meta")).toEqual(made ?? data);
  }
});

test("damage that is not read back is an error", async () => {
  const disks = { read: async () => [{ path: "meta", bytes: data }], overwrite: async () => undefined };
  const damager = new Damager({ disks: disks as unknown as Disks });
  for (const how of ["flip", "remove"] as const)
    await expect(damager.damage(n1, ["*"], { how, bytes: 1 }, createRandom(1, ""))).rejects.toThrow("not be damaged");
});

test("each pattern gets each way before any is repeated", async () => {
  const { damager, node } = diskWithFiles();
  const pairs = new Set<string>();
  for (const how of [...pieceDamageModes, ...pieceDamageModes])
    pairs.add(how + (await damager.damage(node, ["*.log", "meta"], { how, bytes: 1 }, createRandom(1, ""))).pattern);
  expect(pairs.size).toBe(8);
});

test("patterns take turns, and damage is taken back only from a file that has not changed since", async () => {
  const { files, damager, node } = diskWithFiles();
  const flip = () => damager.damage(node, ["*.log", "meta", "absent"], { how: "flip", bytes: 1 }, createRandom(1, ""));
  const first = await flip();
  expect(files.get(first.path)).not.toEqual(data);
  await damager.undo(node);
  expect(files.get(first.path)).toEqual(data);
  const second = await flip();
  expect(second.pattern).not.toBe(first.pattern);
  files.set(second.path, Buffer.from("newer"));
  await damager.undo(node);
  expect(String(files.get(second.path))).toBe("newer");
});

const limits = limitsOf(6, 3);
const faults = drawn({ ...limits, seed: 1, nemesis: "damage" });

test("the preset damages the same minority of each group throughout", () => {
  const targets = faults.flatMap((one) => ("undo" in one && one.target.by === "name" ? one.target.nodes : []));
  for (const { members } of limits.groups) expect(members.filter((node) => targets.includes(node))).toHaveLength(1);
});

test("the preset takes each way before it repeats one", () => {
  const first = faults.flatMap((one) => (one.kind === "damage-file" && "how" in one ? one.how : [])).slice(0, 6);
  expect(first.toSorted()).toEqual([...damageModes, "flip"].toSorted());
});

test("a system that needs survivors gets no other fault beside damage", () => {
  const frail = { ...limits, system: systemWith({ needsSurvivor: true }) };
  expect(problemsOf(faults, frail).join()).toContain("needs some nodes to stay up");
  expect(drawn({ ...frail, seed: 1, nemesis: "damage" }).every(({ kind }) => kind === "damage-file")).toBe(true);
});

const flipOn = (node: typeof n1) =>
  ({ kind: "damage-file", how: "flip", target: { by: "name", nodes: [node] }, ...timed }) satisfies Fault;

test("two damages that are due at once do not take a majority", async () => {
  const { nemesis, time, stages } = setUp([flipOn(n1), flipOn(n2)]);
  await time.drive(nemesis.run(never));
  expect(stages()).toEqual(expect.arrayContaining(["0 confirmed-on", "1 void"]));
});

test("one node that gets clients keeps its files", () => {
  const narrow = { ...limitsOf(3, 3), system: systemWith({ servers: [n2] }) };
  expect(problemsOf([flipOn(n2)], narrow).join()).toContain("all nodes that get clients");
  for (let seed = 1; seed <= 10; seed += 1) expect(problemsOfDrawn({ ...narrow, seed, nemesis: "damage" })).toEqual([]);
});

test.each(["/var/lib/db/*", "../n2/*", "./wal/*", "wal/"])(
  "the pattern %s is refused, because no file can match",
  (file) => {
    expect(() => parseBuiltIn([{ ...flipOn(n1), file }])).toThrow("below the data directory");
  },
);
