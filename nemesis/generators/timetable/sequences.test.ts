// Tests the order and timing of each sequence, for many seeds and groups of three and five.
import { describe, expect, test } from "vitest";
import { nodeNames } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import { builtInKinds, type Fault } from "../../faults/index.js";
import type { Slot } from "./templates.js";
import {
  leaderDiesAmidWrites,
  leftBehind,
  restartsAfterPromise,
  restartsBetweenTwoLeaders,
  slowAndCutShort,
  slowAndRestarted,
  twoElections,
} from "./sequences.js";

const slots: readonly Slot[] = [3, 5].flatMap((count) =>
  Array.from({ length: 50 }, (_, seed) => ({
    kinds: builtInKinds,
    group: 0,
    members: nodeNames(count),
    atMs: 1_000,
    forMs: 1_500 + 20 * seed,
    random: createRandom(seed, "place"),
    series: "series 0",
  })),
);
const endOf = ({ at_ms, for_ms }: Fault): number => at_ms + for_ms;
const namesOf = (fault: Fault): readonly string[] =>
  "target" in fault && fault.target.by === "name" ? fault.target.nodes : expect.fail("no names");

describe.each([
  ["leftBehind", leftBehind],
  ["twoElections", twoElections],
  ["slowAndCutShort", slowAndCutShort],
  ["slowAndRestarted", slowAndRestarted],
  ["leaderDiesAmidWrites", leaderDiesAmidWrites],
  ["restartsAfterPromise", restartsAfterPromise],
  ["restartsBetweenTwoLeaders", restartsBetweenTwoLeaders],
])("%s", (_, draw) => {
  test("stays in its slot", () => {
    for (const slot of slots)
      for (const fault of draw(slot)) {
        expect(fault.at_ms).toBeGreaterThanOrEqual(slot.atMs);
        expect(endOf(fault)).toBeLessThanOrEqual(slot.atMs + slot.forMs + 1_200);
      }
  });
});

test("the lagging node returns while enough others are down that a majority needs it", () => {
  for (const slot of slots) {
    const [cut, away, back] = leftBehind(slot);
    if (cut === undefined || away === undefined || back === undefined) throw new Error("it has three faults");
    const links = "links" in cut ? cut.links : [];
    const others = slot.members.length - 1;
    expect(links).toHaveLength(2 * others);
    const behind = slot.members.filter((node) => ![...namesOf(away), ...namesOf(back)].includes(node));
    expect(behind).toHaveLength(1);
    expect(links.every((link) => link.split(">").includes(behind[0] ?? ""))).toBe(true);
    // A majority with the one left behind, and none without.
    expect(namesOf(back).length + 1).toBeGreaterThan(slot.members.length / 2);
    expect(namesOf(back).length).toBeLessThan(slot.members.length / 2);
    expect(away.at_ms).toBe(back.at_ms);
    expect(endOf(back)).toBeLessThan(endOf(cut));
    expect(endOf(away)).toBeGreaterThan(endOf(cut) + 500);
  }
});

test("the leader stays cut off while the others pause and elect twice", () => {
  for (const slot of slots) {
    const [cut, held, lost] = twoElections(slot);
    if (cut === undefined || held === undefined || lost === undefined) throw new Error("it has three faults");
    expect("shape" in cut && cut.shape).toBe("isolate-leader");
    expect([held.kind, lost.kind]).toEqual(["pause", "kill"]);
    // Late enough to confirm the cut, and before the leader is missed.
    expect(held.at_ms - cut.at_ms).toBeLessThan(500);
    expect(lost.at_ms - endOf(held)).toBeGreaterThanOrEqual(500);
    expect(endOf(cut)).toBeGreaterThan(endOf(lost));
  }
});

test("a node with slow links restarts twice, after clients had time to retry", () => {
  for (const slot of slots) {
    const [slow, ...restarts] = slowAndRestarted(slot);
    if (slow === undefined) throw new Error("it has three faults");
    expect(slow.kind).toBe("latency");
    expect(restarts.map(({ kind }) => kind)).toEqual(["kill", "kill"]);
    for (const restart of restarts) {
      expect(namesOf(restart)).toEqual(namesOf(slow));
      expect(restart.at_ms).toBeGreaterThanOrEqual(slow.at_ms + 700);
      expect(endOf(restart)).toBeLessThan(endOf(slow) - 400);
    }
  }
});

test("the leader dies before its up-to-date followers, and returns with the others", () => {
  for (const slot of slots) {
    const [down, writes, leader, upToDate] = leaderDiesAmidWrites(slot);
    if (down === undefined || writes === undefined || leader === undefined || upToDate === undefined)
      throw new Error("it has four faults");
    expect(namesOf(leader)).toEqual(["role-1-of-0"]);
    expect(namesOf(writes)).toEqual(namesOf(leader));
    expect(writes.at_ms).toBeLessThan(leader.at_ms);
    expect(endOf(writes)).toBeGreaterThan(upToDate.at_ms);
    expect(upToDate.at_ms).toBeGreaterThan(leader.at_ms);
    expect(endOf(down)).toBeLessThanOrEqual(endOf(leader));
    expect(endOf(upToDate)).toBeGreaterThan(endOf(leader) + 1_000);
    // A majority with the leader, both before and after.
    const half = slot.members.length / 2;
    expect(namesOf(upToDate).length + 1).toBeGreaterThan(half);
    expect(namesOf(down).length + 1).toBeGreaterThan(half);
    expect(new Set([leader, upToDate, down].flatMap(namesOf)).size).toBe(slot.members.length);
  }
});

test("a node that restarts between two leaders reaches the old one first", () => {
  for (const slot of slots) {
    const [oldToBetween, oldToRest, said, answered, restart] = restartsBetweenTwoLeaders(slot);
    if (
      oldToBetween === undefined ||
      oldToRest === undefined ||
      said === undefined ||
      answered === undefined ||
      restart === undefined
    )
      throw new Error("it has five faults");
    // Its messages are released only after the answers are cut. Then it restarts.
    expect(answered.at_ms).toBeLessThan(endOf(said));
    expect(restart.at_ms).toBeGreaterThanOrEqual(endOf(said));
    expect(endOf(oldToBetween)).toBeLessThan(endOf(oldToRest));
    expect(endOf(oldToRest)).toBeLessThan(endOf(answered));
  }
});

test("a node that made a promise is cut off both ways before it restarts", () => {
  for (const slot of slots) {
    const [unheard, leader, deaf, restart] = restartsAfterPromise(slot);
    if (unheard === undefined || leader === undefined || deaf === undefined || restart === undefined)
      throw new Error("it has four faults");
    expect(namesOf(leader)).toEqual(["role-1-of-0"]);
    const few = namesOf(restart);
    const linksOf = (fault: Fault) => (fault.kind === "partition" && "links" in fault ? fault.links : []);
    expect(linksOf(unheard).every((link) => few.includes(link.split(">")[0] ?? ""))).toBe(true);
    expect(
      linksOf(deaf)
        .map((link) => link.split(">").toReversed().join(">"))
        .toSorted(),
    ).toEqual([...linksOf(unheard)].toSorted());
    expect(leader.at_ms).toBeGreaterThan(unheard.at_ms);
    expect(deaf.at_ms).toBeGreaterThan(endOf(leader) + 500);
    expect(restart.at_ms).toBeGreaterThan(deaf.at_ms);
    expect(endOf(unheard)).toBe(endOf(deaf));
    expect(endOf(unheard)).toBeGreaterThan(endOf(restart) + 500);
  }
});
