// How a hunt's search and its repeats divide a machine with room for a few runs. The clock is made up.
import { expect, test } from "vitest";
import { fixedParallel } from "./parallel.js";
import { SharedRoom, type Claim } from "./shared-room.js";

function sharedMachine(places: number, ofRepeats: Omit<Claim, "share"> = {}) {
  const clock = { nowMs: 0 };
  const room = new SharedRoom(fixedParallel(places), () => clock.nowMs);
  return { clock, search: room.join({ share: () => 0.75 }), repeats: room.join({ share: () => 0.25, ...ofRepeats }) };
}

const waitingWith = (underWay: number) => ({ underWay, booting: 0, wantsMore: true });

test("the runs of one batch count against the limit of the other", () => {
  const { search, repeats } = sharedMachine(2);

  search.note?.(waitingWith(2));
  repeats.note?.(waitingWith(0));

  expect(repeats.allows(0)).toBe(false);
});

const resting = { underWay: 0, booting: 0, wantsMore: false };

test("a batch that joins late gets only its share of the places, however long the other has had them all", () => {
  const { clock, search, repeats } = sharedMachine(8);
  search.note?.(waitingWith(8));
  clock.nowMs = 600_000;

  const allowedWith = (ofSearch: number, ofRepeats: number) => {
    search.note?.(waitingWith(ofSearch));
    repeats.note?.(waitingWith(ofRepeats));
    return [search.allows(ofSearch), repeats.allows(ofRepeats)];
  };

  expect(allowedWith(6, 1)).toEqual([false, true]);
  expect(allowedWith(5, 2)).toEqual([true, false]);
});

test("a single place goes to the batch that is behind its share of the time", () => {
  const { clock, search, repeats } = sharedMachine(1);
  const allowedAfter = (member: typeof search, runMs: number) => {
    member.note?.(waitingWith(1));
    clock.nowMs += runMs;
    for (const waiting of [search, repeats]) waiting.note?.(waitingWith(0));
    return [search.allows(0), repeats.allows(0)];
  };

  expect(allowedAfter(search, 30_000)).toEqual([false, true]);
  expect(allowedAfter(repeats, 9_000)).toEqual([false, true]);
  expect(allowedAfter(repeats, 2_000)).toEqual([true, false]);
});

test.each([
  ["a batch that wants no further run keeps no place from the other", false, true],
  ["one place is kept for a member that is about to make runs", true, false],
])("%s", (_, hasWork, isAllowed) => {
  const { search, repeats } = sharedMachine(2, { hasWork: () => hasWork });

  search.note?.(waitingWith(1));
  repeats.note?.(resting);

  expect(search.allows(1)).toBe(isAllowed);
});

test("a member that can use only one place leaves the others to the search", () => {
  const { search, repeats } = sharedMachine(8, { hasWork: () => true });

  search.note?.(waitingWith(6));
  repeats.note?.({ ...resting, underWay: 1 });

  expect(search.allows(6)).toBe(true);
});

test("a batch that needs the whole machine gets each free place, and the other waits even while it rests", () => {
  let needsAll = true;
  const { clock, search, repeats } = sharedMachine(2, { needsAll: () => needsAll });
  search.note?.(waitingWith(0));
  repeats.note?.(waitingWith(1));
  clock.nowMs = 10_000;

  repeats.note?.(resting);
  expect([search.allows(0), repeats.allows(0)]).toEqual([false, true]);

  needsAll = false;
  expect([search.allows(0), repeats.allows(0)]).toEqual([true, false]);
});
