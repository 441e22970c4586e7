// Maelstrom's workload `lin-kv`: clients read, write and compare-and-set registers, which must be linearizable.
//
// Half of the keys take the few values that Maelstrom writes. The other half get unique values, so that each read shows
// which write it saw. A hunt, which searches for bugs in many short runs, may also "freeze" a key after some writes:
// clients then only read it. On other keys, the next write soon hides a wrong value that one node holds. On a frozen
// key, that value stays until a read finds it.
import { linearizable } from "../../../checker/index.js";
import type { Random } from "../../../common/index.js";
import { fieldOf, type JsonValue, type Outcome } from "../../../history/index.js";
import { once, wholeNumber, type Task, type TaskSource } from "../../../workloads/index.js";
import { calls } from "../cluster/calls.js";
import { programWorkload } from "./load.js";

/** Maelstrom writes only the values from 0 to this one. */
const largestRepeated = 4;
/**
 * A key with repeated values "retires" after this many writes, or this many indeterminate ones: a new key takes its
 * place. Checking such a key needs a search, whose cost grows with both numbers.
 */
const retireAfter = { writes: 60, indeterminate: 10 };

export const freezeAfter = wholeNumber(
  "freeze_after",
  0,
  [0, retireAfter.writes],
  "number of writes after which a key is only read, and a new key takes its writes; 0: never",
);
/** Clients keep reading this many frozen keys. A further one takes the place of a random one. */
const maxFrozen = 24;
/** The share of reads that go to a frozen key, if there is one. */
const frozenReadShare = 0.7;
/** The chance that a cas expects the latest value. */
const expectLatestShare = 0.7;

interface Register {
  readonly key: number;
  /** Whether the values of this key repeat. Otherwise each is written once. */
  readonly repeats: boolean;
  /** The value that a client has last seen or written. */
  latest: number;
  /** The number of puts and cas that have ended. */
  writes: number;
  /** How many of those were indeterminate. */
  indeterminate: number;
}

/** Creates the tasks for `count` keys at a time. With a `writesUntilFrozen` of 0, no key is frozen. */
function registerTasks(random: Random, count: number, writesUntilFrozen: number): TaskSource {
  let keyCount = 0;
  let lastUniqueValue = largestRepeated;

  const newRegister = (repeats: boolean): Register => {
    const key = keyCount;
    keyCount += 1;
    return { key, repeats, latest: 0, writes: 0, indeterminate: 0 };
  };
  const inUse = Array.from({ length: count }, (_, index) => newRegister(index % 2 === 0));
  const frozen: Register[] = [];

  /** Counts a write to a key in use, and replaces the key if it retires or freezes. */
  const countWrite = (register: Register, name: string, outcome: Outcome): void => {
    register.writes += 1;
    register.indeterminate += Number(outcome === "info");

    const isAtLimit = register.writes >= retireAfter.writes || register.indeterminate >= retireAfter.indeterminate;
    const retires = register.repeats && isAtLimit;
    const freezes = writesUntilFrozen > 0 && register.writes >= writesUntilFrozen && outcome === "ok" && name === "put";
    if (retires || freezes) inUse[inUse.indexOf(register)] = newRegister(register.repeats);
    if (!freezes) return;

    if (frozen.length < maxFrozen) frozen.push(register);
    else frozen[random.integer(0, maxFrozen - 1)] = register;
  };

  /** `written` is the value that the request tries to write, or null for a read. */
  const task = (name: string, register: Register, input: JsonValue, written: number | null): Task => ({
    ...once(name, input, register.key),
    after: ({ outcome, output }) => {
      const value = written ?? output;
      if (outcome === "ok" && typeof value === "number" && fieldOf(output, "status") !== "mismatch")
        register.latest = value;
      if (written !== null && inUse.includes(register)) countWrite(register, name, outcome);
      return null;
    },
  });

  const drawValue = ({ repeats }: Register): number => {
    if (repeats) return random.integer(0, largestRepeated);
    lastUniqueValue += 1;
    return lastUniqueValue;
  };

  return {
    read(key) {
      if (frozen.length > 0 && random.chance(frozenReadShare)) return task("get", random.pick(frozen), null, null);
      return task("get", inUse.find((register) => register.key === key) ?? random.pick(inUse), null, null);
    },
    write() {
      const register = random.pick(inUse);
      const value = drawValue(register);
      if (random.chance(0.5)) return task("put", register, value, value);

      const anyValue = random.integer(0, register.repeats ? largestRepeated : value - 1);
      const expected = random.chance(expectLatestShare) ? register.latest : anyValue;
      return task("cas", register, { expected, new: value }, value);
    },
  };
}

export const linKv = programWorkload(
  {
    name: "lin-kv",
    description: "Clients read, write and compare-and-set keys, which must be linearizable.",
    checker: linearizable("cas-register"),
    calls: calls.registers,
    // A request to a lost leader never gets a reply, so clients give up soon and are free for the next request.
    timeoutMs: 1_000,
    overlaps: true,
    options: [freezeAfter],
  },
  ({ options, numberOption }) => ({
    source: (random) => registerTasks(random, options.keys, numberOption(freezeAfter.name)),
    readShare: numberOption(freezeAfter.name) === 0 ? 0.4 : 0.55,
  }),
);
