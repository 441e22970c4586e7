// How a hunt's search and its repeats divide a machine with room for two runs. The clock is made up.
import { expect, test } from "vitest";
import { fixedParallel } from "./parallel.js";
import { SharedRoom } from "./shared-room.js";

function sharedMachine() {
  const clock = { nowMs: 0 };
  const room = new SharedRoom(fixedParallel(2), () => clock.nowMs);
  return { clock, search: room.join(() => 0.75), repeats: room.join(() => 0.25) };
}

const waitingWith = (underWay: number) => ({ underWay, booting: 0, wantsMore: true });

test("the runs of one batch count against the limit of the other", () => {
  const { search, repeats } = sharedMachine();

  search.note?.(waitingWith(2));
  repeats.note?.(waitingWith(0));

  expect(repeats.allows(0)).toBe(false);
});

test("a batch that joins late gets the free places until its runs have had their share of the time", () => {
  const { clock, search, repeats } = sharedMachine();
  search.note?.(waitingWith(2));
  clock.nowMs = 10_000;

  search.note?.(waitingWith(0));
  repeats.note?.(waitingWith(1));
  expect([search.allows(0), repeats.allows(1)]).toEqual([false, true]);

  // The search has had 20 s, so a quarter of the whole is reached after 6.7 s.
  clock.nowMs = 16_000;
  repeats.note?.(waitingWith(1));
  expect([search.allows(0), repeats.allows(1)]).toEqual([false, true]);

  clock.nowMs = 17_000;
  repeats.note?.(waitingWith(1));
  expect([search.allows(0), repeats.allows(1)]).toEqual([true, false]);
});

test("a batch that wants no further run keeps no place from the other", () => {
  const { clock, search, repeats } = sharedMachine();
  search.note?.(waitingWith(1));
  clock.nowMs = 10_000;

  repeats.note?.({ underWay: 0, booting: 0, wantsMore: false });

  expect(search.allows(1)).toBe(true);
});

test("a batch that needs the whole machine gets each free place, whatever it has had, and the other waits even while it rests", () => {
  const clock = { nowMs: 0 };
  const room = new SharedRoom(fixedParallel(2), () => clock.nowMs);
  let needsAll = true;
  const search = room.join(() => 0.75);
  const repeats = room.join(
    () => 0.25,
    () => needsAll,
  );
  search.note?.(waitingWith(0));
  repeats.note?.(waitingWith(1));
  clock.nowMs = 10_000;

  repeats.note?.({ underWay: 0, booting: 0, wantsMore: false });
  expect([search.allows(0), repeats.allows(0)]).toEqual([false, true]);

  needsAll = false;
  expect([search.allows(0), repeats.allows(0)]).toEqual([true, false]);
});
