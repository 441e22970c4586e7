// The settings that a user may choose for a node, as `NAME=VALUE,NAME=VALUE`. All nodes of a cluster
// need the same ones.
import { readModes, type CoreConfiguration } from "../core/interface.js";

/** The numeric settings. `usual` is the default, and `least` is the smallest value allowed. */
const numbers = {
  "snapshot-every": { usual: 25_000, least: 1, meaning: "commands between two snapshots" },
  "piece-entries": { usual: 4_096, least: 1, meaning: "keys and sessions in one piece of a snapshot" },
  sessions: { usual: 10_000, least: 1, meaning: "open sessions of a group; one more expires the oldest" },
  pending: { usual: 20_000, least: 1, meaning: "undecided commands, and waiting reads, that a leader takes" },
  spares: { usual: 0, least: 0, meaning: "so many of the last nodes begin outside of their groups" },
  "clock-bound-ms": { usual: 25, least: 0, meaning: "for leases: how far a node's time of day may be wrong" },
} as const;
type NumberName = keyof typeof numbers;

/** The default of the setting `reads`. */
const usualReads = "index";

/** Each setting with its default (`usual`) and its meaning, for help texts and error messages. */
export const settingsHelp: readonly { readonly name: string; readonly usual: string; readonly meaning: string }[] = [
  { name: "reads", usual: usualReads, meaning: "what confirms a get: the `log`, a quorum (`index`), or a `lease`" },
  ...Object.entries(numbers).map(([name, { usual, meaning }]) => ({ name, usual: String(usual), meaning })),
];

export type StoreSettings = Pick<CoreConfiguration, "spares" | "reads" | "limits">;

/** Parses `NAME=VALUE,…`. If a name occurs twice, the later value wins. Throws an Error that names a wrong setting. */
export function parseSettings(text = ""): StoreSettings {
  const given = new Map<string, string>();
  for (const part of text.split(",").filter((one) => one !== "")) {
    const [name = "", ...value] = part.split("=");
    const names = settingsHelp.map((setting) => setting.name);
    if (!names.includes(name)) throw new Error(`the store has no setting "${name}"; it has ${names.join(", ")}`);
    given.set(name, value.join("="));
  }

  // Returns the value of a numeric setting. Up to 12 digits are allowed, so the number is always a safe integer.
  const number = (name: NumberName): number => {
    const { usual, least } = numbers[name];
    const value = given.get(name) ?? String(usual);
    if (/^\d{1,12}$/.test(value) && Number(value) >= least) return Number(value);
    throw new Error(`${name} is "${value}", not a whole number of at least ${least}`);
  };

  const mode = readModes.find((one) => one === (given.get("reads") ?? usualReads));
  if (mode === undefined) throw new Error(`reads is "${given.get("reads")}", not one of ${readModes.join(", ")}`);

  return {
    spares: number("spares"),
    reads: { mode, clockBoundMs: number("clock-bound-ms") },
    limits: {
      pendingOperations: number("pending"),
      hops: 3,
      sessions: number("sessions"),
      snapshotEvery: number("snapshot-every"),
      pieceEntries: number("piece-entries"),
    },
  };
}
