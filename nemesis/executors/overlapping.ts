// The executor of overlapping faults and triggers, for hunts and for rough faults on either clock.
//
// It uses the actions of the confirming executor, but not its fixed schedule or its confirmations. Those keep
// faults apart, and need a part of a second to see one. Overlapping faults may last a millisecond.
import { ClusterError, type NodeName } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import type { FaultEvidence, FaultStage } from "../../history/index.js";
import type { FaultAction } from "../faults/actions.js";
import { Planner } from "./planner.js";
import { confirm, type Polling } from "../faults/confirm.js";
import {
  defaultExecutorLimits,
  type ActiveFault,
  type Executor,
  type ExecutorRun,
  type HealReport,
} from "./contract.js";
import { builtInKinds, describeFault, type Fault } from "../faults/index.js";
import { NodeControl } from "../faults/node-control.js";
import { createObserver } from "../faults/observe.js";
import { whyDisksMustBeSpared } from "../faults/planning.js";
import { notYet, type Observation } from "../faults/confirmation.js";
import { isChangeOfMembers as isChange, type FaultHost, type BeginInjection, type Injection } from "./fault-host.js";
import { watchTriggers, type Trigger } from "../triggers.js";

interface OpenFault extends Injection {
  readonly fault: number;
  stage: ActiveFault["stage"];
}

/** Backoff while a fault waits for a target. */
const retryMs = 20;
const retryMaxMs = 250;
const never = new AbortController().signal;

const unseen = ({ fault, spec }: OpenFault): string => `fault ${fault} (${spec.kind}) was not seen to end`;

export class OverlappingExecutor implements Executor {
  readonly tally = { faults: 0, skipped: 0 };
  readonly #open = new Set<OpenFault>();
  readonly #stillOn: string[] = [];
  readonly #planner: Planner;
  readonly #control: NodeControl;
  readonly #polling: Polling;
  /** For each trigger with `until_next`: the node that it holds now. */
  readonly #held = new Map<Trigger, { readonly node: NodeName; release(): Promise<void> }>();
  #originNs = 0;
  /** Ends the load. Null once the final heal has begun. */
  #loading: AbortSignal | null = never;

  constructor(
    private readonly host: FaultHost,
    private readonly options: ExecutorRun,
  ) {
    const { cluster, kinds, random, nowMs, delay, clients = null } = options;
    this.#polling = { nowMs, delay, pollMs: defaultExecutorLimits.pollMs };
    this.#planner = new Planner(kinds, random);
    const deadline = () => this.#deadline();
    const control = { cluster, clients, ...defaultExecutorLimits, ...this.#polling, deadline };
    this.#control = host.control?.(control) ?? new NodeControl(control);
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
    const unfit = triggers.findIndex((trigger) => !this.host.takes(trigger));
    if (unfit >= 0)
      throw new ClusterError(`this cluster cannot carry out triggers[${unfit}]`, "remove it from the plan");
    this.#originNs = this.host.nowNs();
    this.#loading = signal;
    const timed = Promise.all([...faults.map((fault) => this.#one(fault, signal)), this.#playScenes(signal)]);
    const triggered: Promise<void>[] = [];
    if (triggers.length > 0) {
      const inject = (trigger: Trigger, node: NodeName, message: string): void => {
        if (!signal.aborted) triggered.push(this.#trigger(trigger, node, message, signal));
      };
      this.host.listen(watchTriggers(triggers, () => this.host.nowNs(), inject));
      await this.options.delay(plan.time_limit_ms, signal);
      this.host.listen(null);
    }
    await timed;
    await Promise.all(triggered);
  }

  /** The time since the load began, and until it ends. */
  get #nowMs(): number {
    return (this.host.nowNs() - this.#originNs) / 1e6;
  }

  get #leftMs(): number {
    return (this.#originNs + this.options.plan.time_limit_ms * 1e6 - this.host.nowNs()) / 1e6;
  }

  /** A membership change may take until the load ends. After the heal, each half gets the bound of recovery. */
  #deadline(): () => boolean {
    const loading = this.#loading;
    const giveUpMs = this.#nowMs + this.options.plan.recovery_bound_ms;
    return loading === null ? () => this.#nowMs >= giveUpMs : () => loading.aborted || this.#leftMs <= 0;
  }

  async #playScenes(signal: AbortSignal): Promise<void> {
    const begin: BeginInjection = async (injection, cause) => {
      const open = injection && (await this.#begin(injection, cause));
      return async () => void (open && (await this.#end(open)));
    };
    const skipped = (await this.host.play?.(begin, signal)) ?? 0;
    this.tally.skipped += skipped;
  }

  /** Injects a trigger's fault at the given node. */
  async #trigger(trigger: Trigger, node: NodeName, message: string, signal: AbortSignal): Promise<void> {
    await this.options.delay(trigger.delay_ms, signal);
    for (let held = this.#held.get(trigger); held !== undefined; held = this.#held.get(trigger)) {
      if (held.node === node) return;
      await held.release();
    }
    if (signal.aborted || this.#leftMs <= 0) return;
    const forMs = Math.min(trigger.for_ms, Math.ceil(this.#leftMs));
    const injection = this.host.injectionOf(trigger, node, { nowMs: this.#nowMs, forMs }, this.#open);
    if (injection === null) return;
    const cause = `${message} ${trigger.what}, ${trigger.delay_ms} ms before; aims at its ${trigger.target}`;
    if (trigger.until_next !== true) return this.#carryOut(injection, signal, cause);
    const early = new AbortController();
    const over = this.#carryOut(injection, AbortSignal.any([signal, early.signal]), cause).finally(() =>
      this.#held.delete(trigger),
    );
    const release = (): Promise<void> => {
      early.abort();
      return over;
    };
    this.#held.set(trigger, { node, release });
    await over;
  }

  /** Waits for a target for as long as the fault was to last, and injects it in the step in which it finds one. */
  async #one(listed: Fault, signal: AbortSignal): Promise<void> {
    await this.options.delay(listed.at_ms, signal);
    const spec = this.host.substituteFor?.(listed) ?? listed;
    const giveUpNs = this.host.nowNs() + spec.for_ms * 1e6;
    for (let attempt = 0; !signal.aborted; attempt += 1) {
      const view = { ...this.host.view(spec, this.#open), ...(isChange(spec) ? this.#harmed : {}) };
      // Fork by time, not by index, so that the draws survive the removal of other faults.
      const planned = this.#planner.plan(spec, `swarm ${spec.kind} at ${spec.at_ms}/try ${attempt}`, view);
      if (planned.type === "planned" && this.#allows(spec, planned.action))
        return this.#carryOut({ ...planned, spec }, signal, null);
      if (planned.type === "planned" || !planned.transient || this.host.nowNs() >= giveUpNs) break;
      await this.options.delay(Math.min(retryMaxMs, retryMs * 1.5 ** attempt), signal);
    }
    this.tally.skipped += 1;
  }

  get #harmed() {
    return { lost: new Set(this.#control.damaged.keys()), changing: this.#control.members.changing };
  }

  #allows(spec: Fault, action: FaultAction): boolean {
    if (!("nodes" in action)) return true;
    if (this.host.allows?.(spec, action.nodes) === false) return false;
    if (action.harmsDisks !== true) return true;
    // Damage may hit only a minority of each group in one run.
    if (action.nodes.some((node) => this.#control.damaged.has(node))) return false;
    return whyDisksMustBeSpared(action.nodes, { groups: this.options.groups(), ...this.#harmed }) === null;
  }

  async #carryOut(injection: Injection, signal: AbortSignal, cause: string | null): Promise<void> {
    const open = await this.#begin(injection, cause);
    const canWait = isChange(open.spec);
    if (canWait && open.stage === "requested") return;
    await this.options.delay(Math.min(open.spec.for_ms, canWait ? this.#leftMs : Infinity), signal);
    if (!canWait || !this.#deadline()()) await this.#end(open);
  }

  async #begin(injection: Injection, cause: string | null): Promise<OpenFault> {
    const open: OpenFault = { ...injection, fault: this.tally.faults++, stage: "requested" };
    this.#open.add(open);
    this.#record(open, "requested", cause === null ? {} : { extra: { triggered_by: cause } });
    await this.#step(open, "begin");
    return open;
  }

  async #end(open: OpenFault): Promise<boolean> {
    if (open.stage !== "heal-requested") this.#record(open, "heal-requested", {});
    open.stage = "heal-requested";
    return this.#step(open, "end");
  }

  /** Calls the action, and records what is seen. The final heal goes on with a change that is not done. */
  async #step(open: OpenFault, step: "begin" | "end"): Promise<boolean> {
    const { confirmed, evidence } = await this.#see(open, step, open.action[step](this.options.cluster, this.#control));
    if (!confirmed && isChange(open.spec) && this.#loading !== null) return false;
    if (step === "end" && !confirmed && open.action.outlastsFinalHeal?.() === true)
      this.#stillOn.push(
        `${unseen(open)}, and may still be on: ${evidence.call_error ?? evidence.missing ?? JSON.stringify(evidence)}`,
      );
    if (step === "end") this.#open.delete(open);
    else if (confirmed) open.stage = "confirmed-on";
    this.#record(open, !confirmed ? "unconfirmed" : step === "end" ? "confirmed-off" : "confirmed-on", evidence);
    return confirmed;
  }

  async #see(injection: Injection, step: "begin" | "end", call: Promise<unknown>): Promise<Observation> {
    const { spec, action } = injection;
    const isOwn = !builtInKinds.has(spec.kind);
    try {
      const result = await call;
      if (isChange(spec)) return { confirmed: true, evidence: result as FaultEvidence };
    } catch (error) {
      if (!(isOwn || isChange(spec) || error instanceof ClusterError)) throw error;
      // Another fault may have started or resumed a node already, and that is no failure.
      if (isOwn || isChange(spec) || step === "begin") return notYet({ call_error: messageOf(error) });
    }
    if (!isOwn) return this.host.observe(injection, step);
    // A host does not show a user's fault.
    const observer = createObserver(this.options.cluster, this.#polling.nowMs);
    const last = await observer.poll({});
    const seen = { before: [last], last, observationMs: 0 };
    const confirmation = step === "begin" ? action.confirmOn(seen) : action.confirmOff(seen, last);
    return confirm(confirmation, observer, this.#polling, defaultExecutorLimits.confirmMs, never);
  }

  #record({ fault, spec, targets }: OpenFault, stage: FaultStage, evidence: FaultEvidence): void {
    const description = stage === "requested" ? { words: describeFault(spec, targets, this.options.kinds) } : {};
    this.options.record({ type: "fault", fault, stage, kind: spec.kind, spec, targets, evidence, ...description });
  }

  async finalHeal(): Promise<HealReport> {
    this.#loading = null;
    await this.options.cluster.healEverything();
    const unhealed = this.host.problemsAfterHeal();
    const left = [...this.#open].map(async (open) => {
      const isOn = open.stage !== "requested" || !isChange(open.spec) || (await this.#step(open, "begin"));
      return isOn && (await this.#end(open)) ? [] : [unseen(open)];
    });
    const problems = [...(await unhealed), ...(await Promise.all(left)).flat()];
    this.#open.clear();
    return { healed: problems.length === 0, problems, linksHealed: true, refused: [], stillOn: this.#stillOn };
  }
}
