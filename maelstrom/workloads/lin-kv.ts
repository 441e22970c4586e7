// Registers that clients read, write and compare-and-set.
import { linearizable } from "../../checker/index.js";
import type { Random } from "../../common/index.js";
import { fieldOf, type JsonValue } from "../../history/index.js";
import { once, wholeNumber, type Task, type TaskSource } from "../../workloads/index.js";
import { calls } from "../cluster/calls.js";
import { programWorkload } from "./load.js";

/** Maelstrom writes only the values from 0 to this one. */
const largestRepeated = 4;
/** Repeated values need a search, which grows with each indeterminate write. So a new key takes over. */
const retireAfter = { writes: 60, unknown: 10 };

/** The next write hides a wrong value. Without one, it stays until the node that holds it answers a read. */
export const freezeAfter = wholeNumber(
  "freeze_after",
  0,
  [0, retireAfter.writes],
  "number of writes after which a key is only read, and a new key takes its writes; 0: never",
);
const maxFrozen = 24;
const frozenReadShare = 0.7;

interface Register {
  readonly key: number;
  /** Its values repeat, as in Maelstrom. Otherwise each is written once, so a read names its write. */
  readonly repeats: boolean;
  /** The value that a client has last seen or written. */
  latest: number;
  writes: number;
  unknown: number;
}

function registers(random: Random, count: number, writesUntilFrozen: number): TaskSource {
  let keys = 0;
  let values = largestRepeated;
  const fresh = (repeats: boolean): Register => ({ key: keys++, repeats, latest: 0, writes: 0, unknown: 0 });
  const inUse = Array.from({ length: count }, (_, place) => fresh(place % 2 === 0));
  const frozen: Register[] = [];
  const task = (name: string, register: Register, input: JsonValue, written: number | null): Task => ({
    ...once(name, input, register.key),
    after: ({ outcome, output }) => {
      const value = written ?? output;
      if (outcome === "ok" && typeof value === "number" && fieldOf(output, "status") !== "mismatch")
        register.latest = value;
      if (written === null || !inUse.includes(register)) return null;
      register.writes += 1;
      register.unknown += Number(outcome === "info");
      const isSpent =
        register.repeats && (register.writes >= retireAfter.writes || register.unknown >= retireAfter.unknown);
      const freezes =
        writesUntilFrozen > 0 && register.writes >= writesUntilFrozen && outcome === "ok" && name === "put";
      if (isSpent || freezes) inUse[inUse.indexOf(register)] = fresh(register.repeats);
      if (freezes) frozen[frozen.length < maxFrozen ? frozen.length : random.integer(0, maxFrozen - 1)] = register;
      return null;
    },
  });
  return {
    read(key) {
      if (frozen.length > 0 && random.chance(frozenReadShare)) return task("get", random.pick(frozen), null, null);
      return task("get", inUse.find((one) => one.key === key) ?? random.pick(inUse), null, null);
    },
    write() {
      const register = random.pick(inUse);
      const value = register.repeats ? random.integer(0, largestRepeated) : (values += 1);
      if (random.chance(0.5)) return task("put", register, value, value);
      const other = random.integer(0, register.repeats ? largestRepeated : value - 1);
      return task("cas", register, { expected: random.chance(0.7) ? register.latest : other, new: value }, value);
    },
  };
}

export const linKv = programWorkload(
  {
    name: "lin-kv",
    description: "Clients read, write and compare-and-set keys, which must be linearizable.",
    checker: linearizable("cas-register"),
    calls: calls.registers,
    // Clients of a consensus protocol must give up soon on a lost leader.
    timeoutMs: 1_000,
    overlaps: true,
    options: [freezeAfter],
  },
  ({ options, numberOption }) => ({
    source: (random) => registers(random, options.keys, numberOption(freezeAfter.name)),
    readShare: numberOption(freezeAfter.name) === 0 ? 0.4 : 0.55,
  }),
);
