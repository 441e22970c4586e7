// Triggers are faults that wait for a kind of message and then strike its sender or receiver. They
// never name a planted bug. `campaign/hunt/draw-triggers.ts` draws them.
import * as v from "valibot";
import type { JsonValue } from "../../history/index.js";
import { fields } from "../../nemesis/index.js";
import { diskTroubles } from "../disk.js";
import type { SimulatedNode } from "../node.js";
import type { World } from "../world.js";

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

/** Calls `strike` when a message that a trigger waits for is sent or arrives. Times count from now. */
export function watchTriggers(
  world: World,
  triggers: readonly Trigger[],
  strike: (trigger: Trigger, node: SimulatedNode) => void,
): void {
  const [originNs, { nameOf }] = [world.queue.nowNs, world.options.system];
  const states = triggers.map((one) => ({ one, skipped: 0, struck: 0 }));
  const notice = (what: Trigger["what"], from: SimulatedNode, to: SimulatedNode, is: (name: string) => boolean) => {
    for (const state of states) {
      const { one } = state;
      if (one.what !== what || state.struck >= one.times) continue;
      if (world.queue.nowNs < originNs + one.from_ms * 1e6 || !is(one.on)) continue;
      state.skipped += 1;
      if (state.skipped <= one.skips) continue;
      state.skipped = 0;
      state.struck += 1;
      strike(one, one.strikes === "sender" ? from : to);
    }
  };
  for (const node of world.nodes) node.disk.onNewFile = () => notice("sent", node, node, (name) => name === newFile);
  if (nameOf === undefined) return;
  world.watchMessages((what, from, to, messages) =>
    notice(what, from, to, (name) => messages.some((message) => nameOf(message) === name)),
  );
}
