// Triggers are faults that wait for a kind of message and then strike its sender or receiver. They
// never name a planted bug. `campaign/hunt/draw-triggers.ts` draws them.
import * as v from "valibot";
import type { JsonValue } from "../../history/index.js";
import { fields } from "../../nemesis/index.js";
import { diskTroubles } from "../../simulation/index.js";

export const modes = ["reset", "drop", "stall"] as const;
/** A trigger may wait for this like for a sent message: a node begins to sync a file that has grown. */
export const newFile = "new file";
const triggersMax = 50;

const trigger = fields.object({
  /** The kind of message, as the system names it. */
  on: v.string("expected a kind of message"),
  what: fields.oneOf(["sent", "received"]),
  strikes: fields.oneOf(["sender", "receiver"]),
  /** Earliest time, in ms since the load began. */
  from_ms: fields.number(0),
  /** How many such events it lets pass each time. */
  skips: fields.number(0),
  /** From the event to the fault. */
  delay_ms: fields.number(0),
  do: fields.oneOf(["kill", "pause", "cut", ...diskTroubles]),
  /** For `cut`, which isolates the node in both directions. */
  mode: fields.oneOf(modes),
  for_ms: fields.number(0),
  /** How often it strikes in one run. */
  times: fields.number(0),
});
export type Trigger = fields.Frozen<v.InferOutput<typeof trigger>>;

/** Parses a plan's triggers. Errors name the wrong field. */
export function parseTriggers(value: JsonValue = []): readonly Trigger[] {
  return fields.read(fields.listOf(trigger, triggersMax), value, "triggers");
}
