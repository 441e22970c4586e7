// Triggers are faults that wait for a kind of message and then target its sender or receiver. They
// never name a mutant. `nemesis/generators/hunt/triggers.ts` and `nemesis/generators/rough/patterns.ts` draw them.
import * as v from "valibot";
import { diskFaults, type DirectedLink, type NodeName } from "../cluster/index.js";
import type { JsonValue } from "../history/index.js";
import * as fields from "./faults/fields.js";
import { cutModes } from "./faults/partitions.js";
import { linksBetween } from "./faults/view.js";

export const maxTriggers = 50;
/** A trigger may wait for this like for a sent message: a node begins to sync a file that has grown. */
export const newFile = "new file";

/** A node sends a type of message that it has not sent for a while. That often marks a change of its role. */
const rareMessage = fields.object({
  /** The type's place among all types of the run, in the order of their first use, from 1. With 0, any type. */
  place: fields.whole(0),
  quiet_ms: fields.number(0),
});

const trigger = fields.object({
  /** The kind of message, as the system names it, or a rare message. */
  on: v.union([v.string(), rareMessage], "expected a kind of message, or place and quiet_ms"),
  what: fields.oneOf(["sent", "received"]),
  target: fields.oneOf(["sender", "receiver"]),
  /** Earliest time, in ms since the load began. */
  from_ms: fields.number(0),
  /** Latest time. Default: the end of the load. */
  to_ms: v.exactOptional(fields.number(0)),
  /** How many such events it lets pass each time. */
  skips: fields.number(0),
  /** From the event to the fault. */
  delay_ms: fields.number(0),
  do: fields.oneOf(["kill", "pause", "cut", ...diskFaults, "power-cut"]),
  /** For `cut`, which isolates the node. */
  mode: fields.oneOf(cutModes),
  /** For `cut`: only what the node sends, or only what it gets. Default: both. */
  way: v.exactOptional(fields.oneOf(["out", "in"])),
  /** How many of the next members get the fault too. A cut leaves them on the node's side. Default: 0. */
  companions: v.exactOptional(fields.whole(0)),
  for_ms: fields.number(0),
  /** Its fault ends early when the trigger targets another node. */
  until_next: v.exactOptional(fields.flag),
  /** How often it injects its fault in one run. */
  times: fields.number(0),
});
export type Trigger = fields.Frozen<v.InferOutput<typeof trigger>>;

/** Parses a plan's triggers. Errors name the wrong field. */
export function parseTriggers(value: JsonValue = []): readonly Trigger[] {
  return fields.read(fields.listOf(trigger, maxTriggers), value, "triggers");
}

/** The node that a trigger targets, with its companions. */
export function targetsOfTrigger({ companions = 0 }: Trigger, node: NodeName, members: readonly NodeName[]) {
  const next = members.indexOf(node) + 1;
  return [node, ...[...members, ...members].slice(next, next + companions)];
}

/** The links that a trigger cuts. */
export function linksCutBy(trigger: Trigger, node: NodeName, members: readonly NodeName[]): readonly DirectedLink[] {
  const { way } = trigger;
  const side = targetsOfTrigger(trigger, node, members);
  const others = members.filter((member) => !side.includes(member));
  return linksBetween(side, others).filter(({ from }) => way === undefined || side.includes(from) === (way === "out"));
}

/** Takes a message that is sent or arrives. `nameIf` names it if it is what a trigger waits for, and else gives null. */
export type Notice = (
  what: Trigger["what"],
  from: NodeName,
  to: NodeName,
  nameIf: (on: Trigger["on"]) => string | null,
) => void;

/** Calls `inject` at each message that a trigger waits for. Times count from now. */
export function watchTriggers(
  triggers: readonly Trigger[],
  nowNs: () => number,
  inject: (trigger: Trigger, node: NodeName, message: string) => void,
): Notice {
  const originNs = nowNs();
  const states = triggers.map((one) => ({
    one,
    fromNs: one.from_ms * 1e6,
    toNs: (one.to_ms ?? Infinity) * 1e6,
    skipped: 0,
    injected: 0,
  }));
  return (what, from, to, nameIf) => {
    const sinceNs = nowNs() - originNs;
    for (const state of states) {
      const { one, fromNs, toNs } = state;
      if (sinceNs < fromNs || sinceNs > toNs) continue;
      if (one.what !== what || state.injected >= one.times) continue;
      const message = nameIf(one.on);
      if (message === null) continue;
      state.skipped += 1;
      if (state.skipped <= one.skips) continue;
      state.skipped = 0;
      state.injected += 1;
      inject(one, one.target === "sender" ? from : to, message);
    }
  };
}
