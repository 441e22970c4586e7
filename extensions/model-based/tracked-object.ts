// One object under test. It sends one operation at a time, and judges each answer against the possible states. Only a crash, and
// the reads of a second client during an atomic write, can overlap an operation.
//
// After a problem, nobody knows the object's state. So the object is then over, and its program goes on with a new key.
import type { ClientReply, ClientRequest, JsonValue, NodeName } from "../../cluster/index.js";
import { orElse, type Random } from "../../common/index.js";
import { isSameJson, type TimeNs } from "../../history/index.js";
import type { Draw, JournalEntry, ObjectProblem, SentCall } from "./events.js";
import type { Disturbance, FaultsSeen } from "./faults-seen.js";
import type { ObjectModel, ObjectRequest, ObjectView, Problem } from "./model.js";
import type { Answer, Crashed, Happening } from "./possibilities.js";
import { PossibleStates } from "./possible-states.js";
import { calling, frozenJson, operationOf, resultsOfStep } from "./step.js";
import { countIn, lateWrite, type ModelTally } from "./tally.js";

/** Who sends a request. The reads that overlap a write need a connection of their own. */
export type Sender = "writer" | "reader";

/** What an object needs of its run. */
export interface ObjectSite {
  readonly model: ObjectModel;
  readonly random: Random;
  readonly faultsSeen: FaultsSeen;
  readonly tally: ModelTally;
  readonly nowNs: () => TimeNs;
  /** Sends one request. It never rejects, and each node takes one request of each sender at a time. */
  readonly invoke: (node: NodeName, request: ClientRequest, sender: Sender) => Promise<ClientReply>;
  readonly onProblem: (problem: ObjectProblem) => void;
  /** Is told that an object may have been wrong since that time, although Minos reports no problem. */
  readonly onExcuse: (key: string, why: string, sinceNs: TimeNs) => void;
}

/** A problem is stored with this many of the latest operations, and of the answers that the model allows. */
const maxStored = { operations: 2_000, answers: 8 };
/** A write that hangs gets no more reads than this. */
const maxOverlappingReads = 200;

export const isAnswered = ({ outcome }: SentCall): boolean => outcome === "ok" || outcome === "unreliable";

export const answerOf = ({ function: name, input, seen }: Pick<SentCall, "function" | "input" | "seen">): Answer => ({
  type: "answered",
  request: { function: name, input },
  seen,
});

function concurrently(...sequences: readonly (readonly Happening[])[]): Happening {
  const [only, ...others] = sequences.flat();
  return only !== undefined && others.length === 0 ? only : { type: "concurrent", sequences };
}

export class TrackedObject {
  readonly journal: JournalEntry[] = [];
  /** How each drawn request came about. */
  readonly draws = new WeakMap<ObjectRequest, Draw>();
  /** The read that is to overlap a write, if there is one. */
  readonly overlappingReads = new WeakMap<ObjectRequest, ObjectRequest>();
  /** Why the object takes no further operation, or null while it does. */
  whyOver: string | null = null;
  /** Whether the object is over without having contradicted its model. */
  isGivenUp = false;
  /** How often only a late write has explained an answer. */
  lateWriteCount = 0;
  readonly #possible: PossibleStates;
  /** How many of the run's crashes the possible states know of. */
  #crashCount: number;
  #isPerforming = false;
  #drawCount = 0;
  #isCalm: boolean;
  #disturbance: Disturbance;
  #audited: { readonly state: unknown; readonly timeNs: TimeNs };
  #stateBeforeLastWrite: unknown;
  /** How many writes were acknowledged since a fault last began or ended, or a node exited. */
  #writesSinceDisturbance = 0;

  constructor(
    readonly key: string,
    readonly site: ObjectSite,
  ) {
    this.#possible = new PossibleStates(site.model);
    this.#crashCount = site.faultsSeen.crashes.length;
    this.#disturbance = site.faultsSeen.current();
    this.#isCalm = site.faultsSeen.kindsOfRun.size === 0;
    this.#audited = { state: site.model.initial, timeNs: site.nowNs() };
    this.#stateBeforeLastWrite = site.model.initial;
  }

  get isOver(): boolean {
    return this.whyOver !== null;
  }

  /** The states after all crashes so far. A crash during an operation is left for `perform`, which allows either order. */
  get possible(): PossibleStates {
    if (!this.#isPerforming) for (const crashed of this.#takeCrashes()) this.#possible.apply(crashed);
    return this.#possible;
  }

  get unseenWriteCount(): number {
    return this.#possible.unseenWriteCount;
  }

  #takeCrashes(): readonly Crashed[] {
    const { model, faultsSeen } = this.site;
    const crashes = faultsSeen.crashes.slice(this.#crashCount);
    this.#crashCount += crashes.length;
    return model.afterCrash === undefined ? [] : crashes;
  }

  view(): ObjectView {
    const { states, pending } = this.possible;
    return {
      state: states[0],
      states,
      pending,
      audited: this.#audited.state,
      isCalm: this.#isCalm,
      faultsOfRun: this.site.faultsSeen.kindsOfRun,
      ...this.#disturbance,
    };
  }

  nextDraw(): Draw {
    this.#drawCount += 1;
    return { random: this.site.random.state(), unique: this.#drawCount };
  }

  /** Notes the faults that are on now. */
  disturb(): void {
    const { faults, restarted } = this.site.faultsSeen.current();
    for (const kind of faults) this.#disturbance.faults.add(kind);
    for (const node of restarted) this.#disturbance.restarted.add(node);
    this.#isCalm = false;
    this.#writesSinceDisturbance = 0;
  }

  /** Notes that the faults are over, and that the replicas have had their time. */
  settle(): void {
    this.possible.settle();
    this.#isCalm = true;
  }

  /** Notes that every read and every replica has agreed with the model. */
  markAudited(): void {
    this.#audited = { state: this.possible.states[0], timeNs: this.site.nowNs() };
    this.#disturbance = this.site.faultsSeen.current();
    this.site.tally.completeAudits += 1;
  }

  /** Sends a write or a read, and judges its answer. */
  async perform(request: ObjectRequest, node: NodeName): Promise<JournalEntry> {
    const read = this.overlappingReads.get(request);
    if (read === undefined) return this.#perform(request, () => this.send(request, node));

    // A read that goes ahead opens the reader's connection, which may take longer than the whole write.
    const ahead = await this.#perform(read, () => this.send(read, node, "reader"));
    if (this.isOver || !isAnswered(ahead)) return ahead;
    return this.#perform(request, () => this.#sendWithReads(request, read, node));
  }

  async #perform(request: ObjectRequest, send: () => Promise<JournalEntry>): Promise<JournalEntry> {
    const [before] = this.possible.states;

    this.#isPerforming = true;
    const entry = await send().finally(() => {
      this.#isPerforming = false;
    });

    this.journal.push(entry);
    await this.#judge(request, entry, before);
    return entry;
  }

  async #sendWithReads(write: ObjectRequest, read: ObjectRequest, node: NodeName): Promise<JournalEntry> {
    const reads: SentCall[] = [];
    const written = new AbortController();

    const keepReading = async (): Promise<void> => {
      do reads.push(await this.send(read, node, "reader"));
      while (!written.signal.aborted && reads.length < maxOverlappingReads && reads.at(-1)?.outcome === "ok");
    };
    const writing = this.send(write, node).finally(() => written.abort());
    const [entry] = await Promise.all([writing, keepReading()]);

    const differsFromPrevious = ({ outcome, seen }: SentCall, index: number): boolean =>
      index === 0 || outcome !== "ok" || !isSameJson(seen, reads[index - 1]?.seen);
    return { ...entry, overlapping_reads: reads.filter(differsFromPrevious) };
  }

  /** Sends an operation, and leaves its answer to the caller. */
  async send(request: ObjectRequest, node: NodeName, sender: Sender = "writer"): Promise<SentCall> {
    const { model, tally, nowNs, invoke } = this.site;
    const draw = this.draws.get(request);
    const call = { time_ns: nowNs(), node, ...request, ...(draw !== undefined && { draw }) };

    tally.sent.add(request.function);
    const { outcome, output, error } = await invoke(node, { key: this.key, ...request }, sender);
    if (outcome !== "ok") {
      tally.lastErrors.set(request.function, error ?? outcome);
      return { outcome, seen: error, ...call };
    }

    tally.answered.add(request.function);
    const seen = frozenJson(output);
    const isReliable = calling(
      `\`isReliable\` of ${request.function}`,
      () => operationOf(model, request).isReliable?.(seen, this.view()) ?? true,
    );
    if (!isReliable) tally.unreliableAnswers += 1;
    return { outcome: isReliable ? "ok" : "unreliable", seen, ...call };
  }

  async #judge(request: ObjectRequest, entry: JournalEntry, before: unknown): Promise<void> {
    const { node, outcome, seen, overlapping_reads: overlapping = [] } = entry;
    const { model, tally } = this.site;
    const possible = this.#possible;
    const isWrite = operationOf(model, request).kind === "write";

    const own: Happening[] = [];
    if (outcome === "ok") own.push({ type: "answered", request, seen });
    else if (isWrite && outcome !== "fail") own.push({ type: "unanswered", request });

    const crashes = this.#takeCrashes();
    const reads = overlapping.filter((read) => read.outcome === "ok").map(answerOf);
    const withReads = (count: number): Happening => concurrently(own, crashes, reads.slice(0, count));
    for (const happening of [...own, ...reads])
      if (happening.type === "answered") countIn(tally.judged, happening.request.function);

    if (!possible.apply(withReads(reads.length))) {
      const isOwnRight = possible.explains(withReads(0));
      const wrongRead = isOwnRight ? reads.find((_, index) => !possible.explains(withReads(index + 1))) : undefined;
      const wrong = wrongRead ?? answerOf(entry);
      const meanwhile = [concurrently(crashes), ...(isOwnRight ? [withReads(0)] : [])];
      const expected = possible.expected(wrong.request, wrong.seen, meanwhile);

      const problem = { kind: "wrong answer", ...wrong.request, node, seen: wrong.seen, expected } as const;
      await this.report({ ...problem, ...(isOwnRight && { during: request }) }, [withReads(reads.length)]);
      return;
    }
    if (outcome !== "ok") return;

    if (isWrite) this.#writesSinceDisturbance += 1;
    if (!isWrite) tally.wouldNoticeLoss ||= this.#needsLastWrite(request, seen);
    else if (possible.states[0] !== before) this.#stateBeforeLastWrite = before;
  }

  /** The read was not drawn for the earlier state, so the model may throw there without having a mistake. */
  #needsLastWrite(read: ObjectRequest, seen: JsonValue): boolean {
    const results = orElse(null, () => resultsOfStep(this.site.model, this.#stateBeforeLastWrite, read, seen));
    return results !== null && !results.some(({ output }) => isSameJson(output, seen));
  }

  /** Gives the object up if the model excuses the problem, and returns whether it does. */
  isExcused(problem: Problem): boolean {
    const reason = calling("`excuse`", () => {
      const answer: unknown = this.site.model.excuse?.(problem, this.view()) ?? null;
      if (answer === null || (typeof answer === "string" && answer !== "")) return answer;
      throw new Error("it must return a reason as a text, or null");
    });

    if (reason !== null) this.giveUp(reason);
    return reason !== null;
  }

  /**
   * Ends the object, and records the problem unless the model excuses it. If a late write explains the `evidence`, which
   * includes the wrong answer, there is no problem, and the object goes on with that write.
   */
  async report(
    problem: Problem & Pick<ObjectProblem, "is_of_one_node" | "during">,
    evidence: readonly Happening[] = [],
  ): Promise<void> {
    if (this.isExcused(problem)) return;

    // Faults go on during the searches, and must not change how the problem is described.
    const possible = this.#possible;
    const isBeforeFaults = this.site.faultsSeen.kindsOfRun.size === 0;
    const recentWrites = this.#writesSinceDisturbance;

    if (evidence.length > 0 && (await this.possible.acceptLateWrites(evidence))) {
      this.lateWriteCount += 1;
      this.site.tally.lateWrites += 1;
      this.noteExcuse(lateWrite);
      return;
    }

    const undoneWrites = await writesUndoneByFault(possible, problem, recentWrites);
    this.whyOver = "it has contradicted its model";
    this.site.onProblem({
      ...problem,
      expected: problem.expected.slice(0, maxStored.answers),
      model: this.site.model.name,
      object: this.key,
      well_ns: this.#audited.timeNs,
      journal: this.journal.slice(-maxStored.operations),
      writes: this.#latestWrites(),
      ...(isBeforeFaults && { is_before_faults: true }),
      ...(undoneWrites !== null && { undone_writes: undoneWrites }),
    });
  }

  #latestWrites(): readonly string[] {
    const names = new Set(this.journal.map((entry) => entry.function).toReversed());
    return [...names].filter((name) => this.site.model.operations[name]?.kind === "write");
  }

  giveUp(reason: string): void {
    if (this.isOver) return;

    this.whyOver = reason;
    this.isGivenUp = true;
    countIn(this.site.tally.givenUp, reason);
    // A limitation has already applied when a regression was measured, so it hides no bug that was seen in spite of it.
    if (this.site.model.limitations?.includes(reason) !== true) this.noteExcuse(reason);
  }

  /** Notes that nothing since the last complete audit shows this object to be right. */
  noteExcuse(why: string): void {
    this.site.onExcuse(this.key, why, this.#audited.timeNs);
  }
}

/**
 * How many acknowledged writes a fault seems to have undone, or null. A mistake in the system's logic often gives an answer that was
 * right a few writes ago too, so at least one of those writes must be older than the `recentWrites` since the latest disturbance.
 */
async function writesUndoneByFault(
  possible: PossibleStates,
  problem: Problem,
  recentWrites: number,
): Promise<number | null> {
  if (problem.kind !== "wrong answer") return null;

  // The violation stands whether or not Minos can explain it.
  const count = await possible.writesUndoneBy(problem, problem.seen).catch(() => null);
  return count !== null && count > recentWrites ? count : null;
}
