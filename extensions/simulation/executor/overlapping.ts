// The executor of overlapping faults, which the simulation and the network of Maelstrom programs use.
//
// The confirming executor (`nemesis/executors/confirming.ts`) keeps faults apart, and polls for a fraction of a second until it sees each
// take effect. Here, faults may overlap freely and last a millisecond. This executor calls the same actions
// (`../../../nemesis/faults/actions.ts`), but reads their effect at once from its *host*, a cluster whose whole state Minos can see
// (`fault-host.ts`). Faults come from three sources, which run side by side:
//
// - timed faults, each at its `at_ms`;
// - triggers, which inject a fault when a certain message passes (`nemesis/triggers.ts`);
// - scenes, which are scripts of several faults that the host plays (`nemesis/scenes.ts`).
//
// A membership change is the one fault that does not take effect at once. If it is not done when the load ends, it
// stays open, and the final heal (`finalHeal`) completes and undoes it.
import { ClusterError, type NodeName } from "../../../cluster/index.js";
import { messageOf } from "../../../common/index.js";
import type { FaultEvidence, FaultStage } from "../../../history/index.js";
import {
  builtInKinds,
  confirm,
  createObserver,
  defaultExecutorLimits,
  describeFault,
  isChangeOfMembers,
  NodeControl,
  notYet,
  Planner,
  watchTriggers,
  whyDisksMustBeSpared,
  type ActiveFault,
  type Executor,
  type ExecutorRun,
  type FaultAction,
  type HealReport,
  type ListedFault,
  type Observation,
  type Polling,
  type Trigger,
} from "../../../nemesis/index.js";
import type { FaultHost, BeginInjection, Injection } from "./fault-host.js";

/** A fault that was requested and is not over. */
interface OpenFault extends Injection {
  /** The fault's number in the history. Faults are numbered in the order in which they begin. */
  readonly fault: number;
  stage: ActiveFault["stage"];
}

/** The fault of a trigger with `until_next`, which lasts until the trigger fires at another node. */
interface Hold {
  readonly node: NodeName;
  /** Ends the fault early, and resolves when it is over. */
  release(): Promise<void>;
}

/** A fault without a target is planned again after this wait. Each further wait is longer by half. */
const retryMs = 20;
/** The longest wait between two such attempts. */
const retryMaxMs = 250;
const neverAborted = new AbortController().signal;

const notSeenToEnd = ({ fault, spec }: OpenFault): string => `fault ${fault} (${spec.kind}) was not seen to end`;

export class OverlappingExecutor implements Executor {
  readonly tally = { faults: 0, skipped: 0 };
  /** The faults that were requested and are not over. */
  readonly #open = new Set<OpenFault>();
  /** One sentence for each fault that was not seen to end, and that the final heal cannot undo. */
  readonly #stillOn: string[] = [];
  readonly #planner: Planner;
  readonly #control: NodeControl;
  readonly #polling: Polling;
  /** For each trigger with `until_next`, the fault that it keeps on at the moment. */
  readonly #holds = new Map<Trigger, Hold>();
  /** The host's time at which the load began. */
  #originNs = 0;
  /** The signal that aborts when the load ends. This field is null once the final heal has begun. */
  #loadEnded: AbortSignal | null = neverAborted;

  constructor(
    private readonly host: FaultHost,
    private readonly options: ExecutorRun,
  ) {
    const { cluster, kinds, random, nowMs, delay, clients = null } = options;
    this.#polling = { nowMs, delay, pollMs: defaultExecutorLimits.pollMs };
    this.#planner = new Planner(kinds, random);

    const deadline = () => this.#startDeadline();
    const controlOptions = { cluster, clients, ...defaultExecutorLimits, ...this.#polling, deadline };
    this.#control = host.control?.(controlOptions) ?? new NodeControl(controlOptions);
  }

  get checker(): Executor["checker"] {
    return this.host.checker;
  }

  active(): readonly ActiveFault[] {
    return [...this.#open].map(({ fault, spec, targets, stage }) => ({ fault, kind: spec.kind, targets, stage }));
  }

  async run(signal: AbortSignal): Promise<void> {
    const { plan } = this.options;
    const { faults, triggers } = this.options.schedule;
    const unsupported = triggers.findIndex((trigger) => !this.host.takes(trigger));
    if (unsupported >= 0)
      throw new ClusterError(
        `this cluster cannot carry out triggers[${unsupported}]`,
        "remove this trigger from the plan",
      );

    this.#originNs = this.host.nowNs();
    this.#loadEnded = signal;

    const timedFaults = faults.map((fault) => this.#runTimedFault(fault, signal));
    const timedFaultsAndScenes = Promise.all([...timedFaults, this.#playScenes(signal)]);

    /** One promise for each fault that a trigger has injected, which resolves when that fault is over. */
    const triggered: Promise<void>[] = [];
    if (triggers.length > 0) {
      const inject = (trigger: Trigger, node: NodeName, message: string): void => {
        if (!signal.aborted) triggered.push(this.#runTrigger(trigger, node, message, signal));
      };
      this.host.listen(watchTriggers(triggers, () => this.host.nowNs(), inject));
      await this.options.delay(plan.time_limit_ms, signal);
      this.host.listen(null);
    }

    await timedFaultsAndScenes;
    await Promise.all(triggered);
  }

  /** The time since the load began. */
  get #nowMs(): number {
    return (this.host.nowNs() - this.#originNs) / 1e6;
  }

  /** The time until the load ends. */
  get #leftMs(): number {
    return (this.#originNs + this.options.plan.time_limit_ms * 1e6 - this.host.nowNs()) / 1e6;
  }

  /**
   * Called when work on a membership change begins. Returns the function that tells whether its time is up. During the
   * load, a change may take until the load ends. In the final heal, the change and its undoing may each take the plan's
   * `recovery_bound_ms`.
   */
  #startDeadline(): () => boolean {
    const loadEnded = this.#loadEnded;
    const giveUpMs = this.#nowMs + this.options.plan.recovery_bound_ms;
    return loadEnded === null ? () => this.#nowMs >= giveUpMs : () => loadEnded.aborted || this.#leftMs <= 0;
  }

  async #playScenes(signal: AbortSignal): Promise<void> {
    const begin: BeginInjection = async (injection, cause) => {
      const open = injection === null ? null : await this.#begin(injection, cause);
      return async () => {
        if (open !== null) await this.#end(open);
      };
    };

    const skipped = (await this.host.play?.(begin, signal)) ?? 0;
    this.tally.skipped += skipped;
  }

  /** Injects the fault of a trigger that has fired. `message` names the message that has set it off. */
  async #runTrigger(trigger: Trigger, node: NodeName, message: string, signal: AbortSignal): Promise<void> {
    await this.options.delay(trigger.delay_ms, signal);

    // A trigger with `until_next` keeps its fault on one node at a time, so the previous one is released first. This is
    // a loop because the trigger may fire again during that wait, and take yet another node.
    let hold = this.#holds.get(trigger);
    while (hold !== undefined) {
      if (hold.node === node) return;
      await hold.release();
      hold = this.#holds.get(trigger);
    }

    if (signal.aborted || this.#leftMs <= 0) return;
    const forMs = Math.min(trigger.for_ms, Math.ceil(this.#leftMs));
    const injection = this.host.injectionOf(trigger, node, { nowMs: this.#nowMs, forMs }, this.#open);
    if (injection === null) return;

    const cause = `${message} ${trigger.what}, ${trigger.delay_ms} ms before; aims at its ${trigger.target}`;
    if (trigger.until_next !== true) return this.#carryOut(injection, signal, cause);

    const released = new AbortController();
    const endSignal = AbortSignal.any([signal, released.signal]);
    const over = this.#carryOut(injection, endSignal, cause).finally(() => this.#holds.delete(trigger));
    const release = (): Promise<void> => {
      released.abort();
      return over;
    };
    this.#holds.set(trigger, { node, release });
    await over;
  }

  /**
   * Carries out a fault at its `at_ms`. If it has no target then, it waits for one for as long as it was to last.
   * No `await` separates planning from injecting, so the targets cannot change in between.
   */
  async #runTimedFault(scheduled: ListedFault, signal: AbortSignal): Promise<void> {
    await this.options.delay(scheduled.at_ms, signal);
    const spec = this.host.substituteFor?.(scheduled) ?? scheduled;
    const giveUpNs = this.host.nowNs() + spec.for_ms * 1e6;

    for (let attempt = 0; !signal.aborted; attempt += 1) {
      const hostView = this.host.view(spec, this.#open);
      const view = isChangeOfMembers(spec) ? { ...hostView, ...this.#diskAndMemberState } : hostView;
      // The label selects the random stream from which the targets are drawn. It has the fault's time and not its
      // index, so that the fault keeps its targets when shrinking removes other faults from the plan.
      const planned = this.#planner.plan(spec, `swarm ${spec.kind} at ${spec.at_ms}/try ${attempt}`, view);
      if (planned.type === "planned" && this.#allows(spec, planned.action))
        return this.#carryOut({ ...planned, spec }, signal, null);

      if (planned.type === "planned" || !planned.transient || this.host.nowNs() >= giveUpNs) break;
      await this.options.delay(Math.min(retryMaxMs, retryMs * 1.5 ** attempt), signal);
    }

    this.tally.skipped += 1;
  }

  /** What a host's view lacks: the nodes whose disks are damaged, and those that are joining or leaving. */
  get #diskAndMemberState() {
    return { lost: new Set(this.#control.damaged.keys()), changing: this.#control.members.changing };
  }

  /** Whether a planned fault may be injected at its nodes. */
  #allows(spec: ListedFault, action: FaultAction): boolean {
    if (!("nodes" in action)) return true;
    if (this.host.allows?.(spec, action.nodes) === false) return false;
    if (action.harmsDisks !== true) return true;

    // Damage may hit only a minority of each group in one run.
    if (action.nodes.some((node) => this.#control.damaged.has(node))) return false;
    return whyDisksMustBeSpared(action.nodes, { groups: this.options.groups(), ...this.#diskAndMemberState }) === null;
  }

  /** Injects a fault, lets it last for its `for_ms` or until the signal aborts, and ends it. */
  async #carryOut(injection: Injection, signal: AbortSignal, cause: string | null): Promise<void> {
    const open = await this.#begin(injection, cause);

    // A membership change is left to the final heal if its start was not confirmed, or if the load ends while it lasts.
    const isChange = isChangeOfMembers(open.spec);
    if (isChange && open.stage === "requested") return;

    await this.options.delay(Math.min(open.spec.for_ms, isChange ? this.#leftMs : Infinity), signal);
    const isPastDeadline = this.#startDeadline();
    if (!isChange || !isPastDeadline()) await this.#end(open);
  }

  async #begin(injection: Injection, cause: string | null): Promise<OpenFault> {
    const open: OpenFault = { ...injection, fault: this.tally.faults++, stage: "requested" };
    this.#open.add(open);
    this.#record(open, "requested", cause === null ? {} : { extra: { triggered_by: cause } });
    await this.#callAndRecord(open, "begin");
    return open;
  }

  /** Heals a fault, and returns whether that is confirmed. The final heal may call this again for the same fault. */
  async #end(open: OpenFault): Promise<boolean> {
    if (open.stage !== "heal-requested") this.#record(open, "heal-requested", {});
    open.stage = "heal-requested";
    return this.#callAndRecord(open, "end");
  }

  /** Calls `begin` or `end` of the fault's action, and records the outcome. Returns whether it is confirmed. */
  async #callAndRecord(open: OpenFault, step: "begin" | "end"): Promise<boolean> {
    const call = open.action[step](this.options.cluster, this.#control);
    const { confirmed, evidence } = await this.#observeAfter(open, step, call);

    const isLeftToFinalHeal = !confirmed && isChangeOfMembers(open.spec) && this.#loadEnded !== null;
    if (isLeftToFinalHeal) return false;

    if (step === "begin") {
      if (confirmed) open.stage = "confirmed-on";
      this.#record(open, confirmed ? "confirmed-on" : "unconfirmed", evidence);
      return confirmed;
    }

    if (!confirmed && open.action.outlastsFinalHeal?.() === true) {
      const reason = evidence.call_error ?? evidence.missing ?? JSON.stringify(evidence);
      this.#stillOn.push(`${notSeenToEnd(open)}, and may still be on: ${reason}`);
    }
    this.#open.delete(open);
    this.#record(open, confirmed ? "confirmed-off" : "unconfirmed", evidence);
    return confirmed;
  }

  /** Waits for the call of an action, and then finds out whether it has had its effect. */
  async #observeAfter(injection: Injection, step: "begin" | "end", call: Promise<unknown>): Promise<Observation> {
    const { spec, action } = injection;
    const isUserDefined = !builtInKinds().has(spec.kind);
    const isChange = isChangeOfMembers(spec);

    try {
      const result = await call;
      // The action of a membership change waits until the change is seen, and resolves to its evidence.
      if (isChange) return { confirmed: true, evidence: result as FaultEvidence };
    } catch (error) {
      if (isUserDefined || isChange) return notYet({ call_error: messageOf(error) });
      if (!(error instanceof ClusterError)) throw error;
      // An error of `end` is no failure, because another fault may have started or resumed the node already.
      if (step === "begin") return notYet({ call_error: messageOf(error) });
    }
    if (!isUserDefined) return this.host.observe(injection, step);

    // The host cannot observe a fault that a user has defined, so the user's own confirmation is polled.
    const observer = createObserver(this.options.cluster, this.#polling.nowMs);
    const last = await observer.poll({});
    const baseline = { before: [last], last, observationMs: 0 };
    const confirmation = step === "begin" ? action.confirmOn(baseline) : action.confirmOff(baseline, last);
    return confirm(confirmation, observer, this.#polling, defaultExecutorLimits.confirmMs, neverAborted);
  }

  #record({ fault, spec, targets }: OpenFault, stage: FaultStage, evidence: FaultEvidence): void {
    const description = stage === "requested" ? { words: describeFault(spec, targets, this.options.kinds) } : {};
    this.options.record({ type: "fault", fault, stage, kind: spec.kind, spec, targets, evidence, ...description });
  }

  async finalHeal(): Promise<HealReport> {
    this.#loadEnded = null;
    await this.options.cluster.healEverything();

    const hostProblems = this.host.problemsAfterHeal();
    const faultProblems = [...this.#open].map(async (open) => {
      // A membership change whose start was not confirmed may still take effect later. So it is completed first, and
      // only then undone.
      const isIncomplete = open.stage === "requested" && isChangeOfMembers(open.spec);
      const canEnd = !isIncomplete || (await this.#callAndRecord(open, "begin"));
      const hasEnded = canEnd && (await this.#end(open));
      return hasEnded ? [] : [notSeenToEnd(open)];
    });
    const problems = [...(await hostProblems), ...(await Promise.all(faultProblems)).flat()];

    this.#open.clear();
    return { healed: problems.length === 0, problems, linksHealed: true, refused: [], stillOn: this.#stillOn };
  }
}
