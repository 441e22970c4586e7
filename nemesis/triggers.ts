// A *trigger* is a fault that waits for a kind of message, and then hits its sender or its receiver. For example, it
// kills a node right after it has sent a Paxos promise, to see whether the promise was on disk. Such a window lasts
// about a millisecond, so a fault at a random time would miss it.
//
// No trigger is written for one particular bug. `extensions/simulation/nemesis/triggers.ts` draws them for the simulation,
// and `extensions/maelstrom/rough/patterns.ts` for Maelstrom programs.
import * as v from "valibot";
import { diskFaults, type DirectedLink, type NodeName } from "../cluster/index.js";
import type { JsonValue } from "../history/index.js";
import * as fields from "./faults/fields.js";
import { cutModes } from "./faults/partitions.js";
import { linksBetween } from "./faults/view.js";

/** The most triggers that one plan may hold. */
export const maxTriggers = 50;
/**
 * The name of an event that a trigger can wait for as if it were a sent message: a simulated node begins to sync a file
 * that has grown, such as a new snapshot.
 */
export const newFile = "new file";

/**
 * Describes a message without knowing the protocol: a node sends a type of message that it has not sent for a while.
 * Such a message often marks a change of the node's role, as from follower to candidate.
 */
const rareMessage = fields.object({
  /** Which type of message: 1 is the first type that was sent in the run, 2 the second, and so on. 0 is any type. */
  place: fields.whole(0),
  /** The node has not sent this type for at least so long. */
  quiet_ms: fields.number(0),
});

const triggerSchema = fields.object({
  /** The kind of message, as the system names it, or a rare message. */
  on: v.union([v.string(), rareMessage], "expected a kind of message, or place and quiet_ms"),
  /** Whether the trigger fires when the message leaves, or when it arrives. */
  what: fields.oneOf(["sent", "received"]),
  /** Which end of the message gets the fault. */
  target: fields.oneOf(["sender", "receiver"]),
  /** Earliest time, in ms since the load began. */
  from_ms: fields.number(0),
  /** Latest time. Default: the end of the load. */
  to_ms: v.exactOptional(fields.number(0)),
  /** How many matching messages pass before each fault. */
  skips: fields.number(0),
  /** The time from the message to the fault. */
  delay_ms: fields.number(0),
  /** The fault to inject. `cut` isolates the node. */
  do: fields.oneOf(["kill", "pause", "cut", ...diskFaults, "power-cut"]),
  /** For `cut`: how the links are cut. */
  mode: fields.oneOf(cutModes),
  /** For `cut`: whether it drops only what the node sends (`out`), or only what it gets (`in`). Default: both. */
  way: v.exactOptional(fields.oneOf(["out", "in"])),
  /**
   * How many further nodes get the fault too: those that come after the target in its group's list of members. A cut
   * does not separate them from the target. Default: 0.
   */
  companions: v.exactOptional(fields.whole(0)),
  /** How long the fault lasts. */
  for_ms: fields.number(0),
  /** The fault ends early when the trigger hits another node. */
  until_next: v.exactOptional(fields.flag),
  /** How often the trigger may inject its fault in one run. */
  times: fields.number(0),
});
export type Trigger = fields.Frozen<v.InferOutput<typeof triggerSchema>>;

/** Parses a plan's triggers. Errors name the wrong field. */
export function parseTriggers(value: JsonValue = []): readonly Trigger[] {
  return fields.read(fields.listOf(triggerSchema, maxTriggers), value, "triggers");
}

/** The node that a trigger hits, and its companions: the members that come after it in the list, wrapping around. */
export function targetsOfTrigger({ companions = 0 }: Trigger, node: NodeName, members: readonly NodeName[]) {
  const nextIndex = members.indexOf(node) + 1;
  const membersTwice = [...members, ...members];
  return [node, ...membersTwice.slice(nextIndex, nextIndex + companions)];
}

/** The links that a trigger cuts: those between its targets and the other members, in one direction or both. */
export function linksCutBy(trigger: Trigger, node: NodeName, members: readonly NodeName[]): readonly DirectedLink[] {
  const targets = targetsOfTrigger(trigger, node, members);
  const others = members.filter((member) => !targets.includes(member));
  const links = linksBetween(targets, others);

  if (trigger.way === "out") return links.filter(({ from }) => targets.includes(from));
  if (trigger.way === "in") return links.filter(({ from }) => !targets.includes(from));
  return links;
}

/**
 * The function that a network calls for each message, once when it is sent and once when it arrives. `nameIfMatches`
 * gets a trigger's field `on`. It returns the message's name if the message is of that kind, and else null.
 */
export type Notice = (
  event: Trigger["what"],
  from: NodeName,
  to: NodeName,
  nameIfMatches: (awaited: Trigger["on"]) => string | null,
) => void;

/**
 * Returns a listener for messages, which calls `inject` whenever a trigger fires. The triggers' times count from now.
 */
export function watchTriggers(
  triggers: readonly Trigger[],
  nowNs: () => number,
  inject: (trigger: Trigger, node: NodeName, message: string) => void,
): Notice {
  const originNs = nowNs();
  const states = triggers.map((trigger) => ({
    trigger,
    fromNs: trigger.from_ms * 1e6,
    toNs: (trigger.to_ms ?? Infinity) * 1e6,
    matchesSinceFault: 0,
    faultCount: 0,
  }));

  return (event, from, to, nameIfMatches) => {
    const elapsedNs = nowNs() - originNs;
    for (const state of states) {
      const { trigger, fromNs, toNs } = state;
      if (elapsedNs < fromNs || elapsedNs > toNs) continue;
      if (trigger.what !== event || state.faultCount >= trigger.times) continue;
      const message = nameIfMatches(trigger.on);
      if (message === null) continue;

      state.matchesSinceFault += 1;
      if (state.matchesSinceFault <= trigger.skips) continue;

      state.matchesSinceFault = 0;
      state.faultCount += 1;
      inject(trigger, trigger.target === "sender" ? from : to, message);
    }
  };
}
