// A sequence is a series of paced faults that overlap. These are its steps. Each keeps to its time, whatever the system
// does, and only after the last one does the run wait for service.
import { linkName, type DirectedLink, type NodeName } from "../../cluster/index.js";
import type { FaultAction } from "../faults/actions.js";
import type { Fault } from "../faults/index.js";
import type { NodeControl } from "../faults/node-control.js";
import { deliveredSince } from "../faults/confirmation.js";
import { isStep, minStepMs } from "../faults/definition.js";

/** A step that has been requested. */
export interface Step {
  readonly action: FaultAction;
  /** Begins it, and looks for its effect. `over` aborts when it is due to end. */
  begin(over: AbortSignal): Promise<void>;
  /** Ends it. The returned function confirms that, which needs the other steps to have ended too. */
  end(): Promise<() => Promise<unknown>>;
}

export interface SequenceOptions {
  readonly control: NodeControl;
  readonly nowMs: () => number;
  readonly delay: (ms: number, signal: AbortSignal) => Promise<void>;
  /** Ends all waits. */
  readonly stopped: AbortSignal;
  readonly groupsOf: (fault: Fault) => ReadonlySet<number> | "all";
  readonly leaderOf: (group: number) => NodeName | null;
  /** Null: the step found no target. */
  readonly request: (spec: Fault, index: number, mayWait: boolean) => Promise<Step | null>;
  readonly timeLimitMs: number;
}

/** The steps of the sequence that begins at `index`; none if that fault is no step. */
export function stepsStartingAt(faults: readonly Fault[], index: number): readonly Fault[] {
  const end = faults.findIndex((one, at) => at >= index && (!isStep(one) || one.series !== faults[index]?.series));
  return faults.slice(index, end < 0 ? undefined : end);
}

/** One odd election must not make all later sequences endless or void. */
const scales = { min: 0.25, max: 4 } as const;

export class Sequences {
  /** How long it took to replace a leader that had fallen silent. */
  readonly #electionsMs: number[] = [];
  #expectedMs = Infinity;

  constructor(private readonly options: SequenceOptions) {}

  /** Resolves when all steps have ended. `index` is the number of the first. No step begins once `isDropped` says so. */
  async carryOut(steps: readonly Fault[], index: number, isDropped: (index: number) => boolean): Promise<void> {
    const { nowMs, delay, stopped, request, leaderOf, control } = this.options;
    const first = steps[0];
    const underWay = [] as Promise<() => Promise<unknown>>[];
    if (first === undefined) return;
    const groups = this.options.groupsOf(first);
    const [group = 0] = groups === "all" ? [] : groups;
    const leader = (): NodeName | null => leaderOf(group);
    const ended: FaultAction[] = [];
    let originMs = nowMs();
    let lastLeader = leader();
    let lastForMs = 0;
    for (const [at, spec] of steps.map((one) => this.#scaled(one)).entries()) {
      if (isDropped(index + at)) break;
      const dueMs = (): number => originMs + (spec.start_ms ?? 0);
      if (nowMs() < dueMs()) await delay(dueMs() - nowMs(), stopped);
      const hasCome = spec.when === "catch-up" ? this.#catchUp(ended, leader) : replaces(lastLeader, leader);
      if (spec.when !== undefined)
        await control.pollUntil(() => stopped.aborted || hasCome(), Math.max(spec.for_ms, lastForMs));
      if (stopped.aborted) break;
      const step = await request(spec, index + at, at === 0 || spec.until !== undefined);
      lastLeader = leader() ?? lastLeader;
      // The later steps keep their distance from one that had to wait.
      if ((spec.when ?? spec.until) !== undefined || at === 0) originMs += nowMs() - dueMs();
      lastForMs = step === null ? 0 : spec.for_ms;
      if (step === null) continue;
      const over = new AbortController();
      const isReplaced = replaces(lastLeader, leader);
      const lasting =
        spec.until === undefined
          ? delay(spec.for_ms, stopped)
          : control.pollUntil(() => stopped.aborted || isReplaced(), spec.for_ms);
      const lasted = lasting.then(() => over.abort());
      // A catch-up that a later step waits for is that of this step's node.
      if (spec.until !== undefined) ended.length = 0;
      if (silences(spec, step.action, leader())) void this.#timeElection(spec, leader, over.signal);
      const begun = Promise.all([step.begin(over.signal), lasted]);
      underWay.push(begun.then(() => step.end()).finally(() => ended.push(step.action)));
    }
    await Promise.all((await Promise.all(underWay)).map((confirmEnd) => confirmEnd()));
  }

  /** The step with its times for the median of the elections so far. The history keeps these, so a repeat has them too. */
  #scaled({ election_ms: plannedMs, ...spec }: Fault): Fault {
    if (plannedMs === undefined) return spec;
    // The statuses lag, so single elections look far too short or too long. The plan's length counts as one more.
    const allMs = [plannedMs, ...this.#electionsMs].toSorted((one, other) => one - other);
    const medianMs = allMs.length < 3 ? plannedMs : (allMs[Math.floor(allMs.length / 2)] ?? plannedMs);
    const scale = Math.min(scales.max, Math.max(scales.min, medianMs / plannedMs));
    this.#expectedMs = scale * plannedMs;
    const times = Object.entries(spec).filter(([name]) => ["start_ms", "for_ms", "latency_ms"].includes(name));
    const scaled = times.map(([name, ms]) => [name, Math.min(this.options.timeLimitMs, Math.ceil(scale * Number(ms)))]);
    const step: Fault = { ...spec, ...Object.fromEntries(scaled) };
    return { ...step, for_ms: Math.max(step.for_ms, Math.min(spec.for_ms, minStepMs)) };
  }

  async #timeElection(spec: Fault, leader: () => NodeName | null, over: AbortSignal): Promise<void> {
    const { nowMs, control } = this.options;
    const isReplaced = replaces(leader(), leader);
    const sinceMs = nowMs();
    await control.pollUntil(() => over.aborted || isReplaced(), spec.for_ms);
    // If the expected election has not come, it takes at least this long.
    if (isReplaced() || spec.for_ms > this.#expectedMs) this.#electionsMs.push(nowMs() - sinceMs);
  }

  /** Returns whether the node of the latest step that has ended gets bytes again, from the leader if there is one. */
  #catchUp(ended: readonly FaultAction[], leader: () => NodeName | null): () => Promise<boolean> {
    const { observer } = this.options.control;
    let before: ReturnType<typeof observer.poll> | undefined;
    return async () => {
      const action = ended.at(-1);
      if (action === undefined) return false;
      const was = await (before ??= observer.poll({ links: true }));
      const is = await observer.poll({ links: true });
      const isBack = (link: DirectedLink): boolean =>
        "links" in action ? action.links.map(linkName).includes(linkName(link)) : action.nodes.includes(link.to);
      return [...is.links].some(
        ([name, { link }]) =>
          isBack(link) && link.from === (leader() ?? link.from) && deliveredSince(was, is, name) > 0,
      );
    };
  }
}

const replaces = (old: NodeName | null, leader: () => NodeName | null) => (): boolean => (leader() ?? old) !== old;

/** Whether the others hear nothing from the leader for a while, and so must wait for their time-outs. */
function silences(spec: Fault, action: FaultAction, leader: NodeName | null): boolean {
  if ("nodes" in action) return spec.kind === "pause" && action.nodes.some((node) => node === leader);
  return "mode" in spec && spec.mode !== "reset" && action.links.filter(({ from }) => from === leader).length > 1;
}
