// The two ingredients of a fault inside a transition, such as an election or a catch-up (`transitions.ts`): a slow link
// or disk that *stretches* the transition, and the fault that *interrupts* it.
//
// The interrupting step waits for the transition (`when`), and names its target by the part that the node has in it. So
// any kind of fault can meet any transition. All times are in elections, as in `common/sequence-builder.ts`.
import { needsLeader } from "../../cluster/index.js";
import type { TransitionKind } from "../../history/index.js";
import { cutModes } from "../faults/partitions.js";
import { transitionNode, transitionPeer } from "../faults/roles.js";
import { logUniform } from "./common/distributions.js";
import { isAllowed } from "./common/fit.js";
import { cutStep, type SequenceBuilder, type UntimedStep } from "./common/sequence-builder.js";

/** Steps, each with the weight by which it is drawn. */
export type WeightedSteps = readonly (readonly [step: UntimedStep, weight: number])[];

export const named = (node: string) => ({ by: "name", nodes: [node] }) as const;

/** Converts a time that does not depend on the system's elections into the unit of a sequence. */
export const fromMs = (sequence: SequenceBuilder, ms: number): number => ms / sequence.toMs(1);

/** Draws one of the steps that the cluster can inject and the system must survive. Null if there is none. */
export function drawAllowed(sequence: SequenceBuilder, steps: WeightedSteps): UntimedStep | null {
  const { limits, layout, random } = sequence;
  const timing = { for_ms: 1, when: "start" } as const;
  // A system without a leader gets stand-ins for the roles only later, so the question is asked as if it had one.
  const withLeader = { ...limits, system: { ...limits.system, electsLeaders: true } };

  const allowed = steps.filter(([step]) => isAllowed({ ...step, ...timing }, withLeader, layout));
  return allowed.length === 0 ? null : random.pickWeighted(allowed);
}

/** The links from a node to all other members. A link that turns out to lead to the node itself is left out later. */
export const linksFrom = ({ roles }: SequenceBuilder, node: string): string[] =>
  roles.filter((role) => role !== node).map((role) => `${node}>${role}`);

export const linksTo = ({ roles }: SequenceBuilder, node: string): string[] =>
  roles.filter((role) => role !== node).map((role) => `${role}>${node}`);

export const linksAround = (sequence: SequenceBuilder, node: string): string[] => [
  ...linksFrom(sequence, node),
  ...linksTo(sequence, node),
];

/** The ways in which a node's process can end. A disk error is followed by a kill, soon or after further writes. */
export function stopsOf(sequence: SequenceBuilder, node: string): WeightedSteps {
  const { random } = sequence;
  const target = named(node);
  const point = random.pick(["write *", "write *", "sync *", "sync *", "create *", "open *"]);
  const error = random.pick(point === "open *" ? (["EIO"] as const) : (["EIO", "ENOSPC"] as const));

  return [
    [{ kind: "kill", target }, 3],
    [{ kind: "terminate", target }, 2],
    [{ kind: "power-cut", target }, 2],
    [{ kind: "crash-point", target, how: error, point, live_ms: random.integer(20, 400) }, 1],
    // This leaves written data that is not synced, and that a later power cut may still take away.
    [{ kind: "crash-point", target, how: "hang", point: "sync *" }, 1],
  ];
}

/** The ways in which a node can be out while its process lives on. */
export function outagesOf(sequence: SequenceBuilder, node: string): WeightedSteps {
  const { random, roles } = sequence;
  const target = named(node);
  const pauses: WeightedSteps = [
    [{ kind: "pause", target }, 2],
    [{ kind: "pause-program", target, program: random.integer(0, 5) }, 0.3],
  ];
  if (roles.length < 2) return pauses;

  const oneWay = random.pick([linksFrom, linksTo])(sequence, node);
  return [
    ...pauses,
    [cutStep(linksAround(sequence, node), "reset"), 3],
    [cutStep(linksAround(sequence, node), random.pick(["drop", "stall"] as const)), 1.5],
    [cutStep(oneWay, random.pick(cutModes)), 1],
  ];
}

/** The system's admin actions, which together have the given weight. The leader is asked if only it can perform one. */
export function adminActionsOf({ limits, layout }: SequenceBuilder, node: string, weight: number): WeightedSteps {
  // A transfer of the lead could take out a second node.
  if (limits.system.needsSurvivor === true) return [];

  // An action of only some services could be asked of the wrong node.
  const actions = (limits.adminActions ?? []).filter(({ nodes }) => nodes === undefined);
  return actions.map(({ name, on }) => {
    const target = needsLeader[on] ? ({ by: "leader", group: layout.group } as const) : named(node);
    return [{ kind: "operation", name, target }, weight / actions.length];
  });
}

/**
 * Holds back all that the source of a catch-up sends, until the others have replaced it as their leader. Its answers
 * then arrive from an old leader, and the node may take them for the whole truth.
 */
const deposeSource = (sequence: SequenceBuilder): UntimedStep => ({
  ...cutStep(linksFrom(sequence, transitionPeer), "stall"),
  until: "new-leader",
});

export interface Interruption {
  readonly during: TransitionKind;
  /** When the step begins to wait. */
  readonly startAt: number;
  /**
   * The fault comes this long after the first sign of the transition, and often up to `maxDelayMs` later. Default: 0.
   */
  readonly minDelayMs?: number;
  readonly maxDelayMs: number;
  /** The role whose transition the sequence provokes. A system that needs survivors gets faults only there. */
  readonly role: string;
  /** The chance that the fault hits another node that takes part, and not the node of the transition. */
  readonly peerChance: number;
  /** The longest outage. */
  readonly maxLength?: number;
}

/** Adds a step that interrupts a transition. Returns the time at which it is planned to end. */
export function interrupt(sequence: SequenceBuilder, interruption: Interruption): number {
  const { during, startAt, minDelayMs = 0, maxDelayMs, role, peerChance, maxLength = 0.8 } = interruption;
  const { random, roles, limits } = sequence;
  const { needsSurvivor, electsLeaders } = limits.system;

  const hitsPeer = needsSurvivor !== true && roles.length > 1 && random.chance(peerChance);
  const ownNode = needsSurvivor === true ? role : transitionNode;
  const node = hitsPeer ? transitionPeer : ownNode;

  const hasSource = during === "catch-up" || during === "snapshot-transfer";
  const canDepose = hitsPeer && hasSource && electsLeaders === true;
  // A node that is already ending can only be ended harder. And one that starts or ends takes no admin action.
  const isEnding = during === "shutdown" && !hitsPeer;
  const isServing = hitsPeer || (during !== "start" && !isEnding);
  const stops = stopsOf(sequence, node).filter(([{ kind }]) => !isEnding || kind === "kill" || kind === "power-cut");
  const step = drawAllowed(sequence, [
    ...stops,
    ...outagesOf(sequence, node).filter(([{ kind }]) => !isEnding || kind !== "pause-program"),
    ...(isServing ? adminActionsOf(sequence, node, 2) : []),
    ...(canDepose ? [[deposeSource(sequence), 6] as const] : []),
  ]);
  if (step === null) return startAt;

  const isDelayed = maxDelayMs >= 1 && random.chance(0.6);
  const delayMs = minDelayMs + (isDelayed ? Math.ceil(logUniform(random, maxDelayMs / 20, maxDelayMs)) : 0);
  const delay = delayMs > 0 ? { wait_ms: delayMs } : {};
  const length = logUniform(random, maxLength / 8, maxLength);
  sequence.add(startAt, step.until === undefined ? length : 2.5, { ...step, when: during, ...delay });
  return startAt + length;
}

/** The statuses and the links are read only so often, so a shorter delay would not make a transition visible. */
const minLatencyMs = 100;

/** Delays these links until the sequence is over. `lastAt` is its planned end. Returns the delay in ms. */
export function stretchByLinks(sequence: SequenceBuilder, links: string[], lastAt: number): number {
  // A round trip stays well below an election timeout, or the group could never elect a leader.
  const latencyMs = Math.max(sequence.toMs(sequence.between(0.06, 0.14)), Math.min(minLatencyMs, sequence.toMs(0.2)));
  if (links.length > 0) addStretch(sequence, { kind: "link-latency", links, latency_ms: latencyMs }, lastAt);
  return latencyMs;
}

/** Makes each sync of a node slow until the sequence is over. Returns the delay in ms. */
export function stretchByDisk(sequence: SequenceBuilder, role: string, lastAt: number): number {
  const latencyMs = sequence.random.integer(30, 120);
  addStretch(sequence, { kind: "slow-call", target: named(role), latency_ms: latencyMs }, lastAt);
  return latencyMs;
}

/** The later steps wait for transitions, so the sequence may last this many times as long as planned. */
const maxOverrun = 3;

function addStretch(sequence: SequenceBuilder, step: UntimedStep, lastAt: number): void {
  sequence.add(0, maxOverrun * lastAt, { ...step, until: "last-step" });
}
