// Sends the steps of one program to a fresh object, and judges each answer by the model as any run does.
//
// Leaving out a call changes the state that the later ones meet. A recorded input may then be one that the model would never
// draw, such as the number of a message that was not sent, and its answer could accuse a correct system. So each input is drawn
// again in the state that it meets, and a call that does not suit that state is left out. Hypothesis shrinks in a similar way
// (MacIver and Donaldson, ECOOP 2020).
import type { JsonValue, NodeName } from "../../../cluster/index.js";
import { createRandom, messageOf } from "../../../common/index.js";
import { untilReplicasAgree } from "../audit.js";
import type { CalmPeriod } from "../calm-period.js";
import { distanceBetween } from "../difference.js";
import { drawAgain, type NamedOperation } from "../draws.js";
import type { Draw, ObjectProblem } from "../events.js";
import type { ObjectRequest } from "../model.js";
import { frozenJson, operationOf, resultsOfStep } from "../step.js";
import { TrackedObject, type ObjectSite } from "../tracked-object.js";
import { untilAnswered } from "../until-answered.js";
import { describeProblem } from "../violations.js";
import { isCall, isFault, type Call, type DrawnRequest, type Step } from "./steps.js";

export interface Candidate {
  readonly steps: readonly Step[];
  /**
   * What a call keeps if its draw gives another input than before. With `inputs`, "remove 7" stays, or becomes the most similar input
   * that the model draws. With `choices`, it stays the removal of the oldest entry, whatever number that has by then.
   */
  readonly keeps: "inputs" | "choices";
}

/** A step as it has happened. */
export interface Played {
  /** The index of the step in its candidate. */
  readonly index: number;
  readonly step: Step;
  readonly answer?: JsonValue;
}

export interface Outcome {
  readonly played: readonly Played[];
  /** The wrong answer to the last of those steps, or null. */
  readonly problem: ObjectProblem | null;
  /** Why the lack of a wrong answer proves nothing, or null if each step has happened and was judged. */
  readonly whyUnjudged: string | null;
}

/** So many other seeds are tried for a call whose own random numbers do not give its input. */
const otherSeedCount = 24;

export class Replay implements Outcome {
  readonly played: Played[] = [];
  problem: ObjectProblem | null = null;
  whyUnjudged: string | null = null;
  readonly #object: TrackedObject;
  #nextIndex = 0;

  constructor(
    readonly candidate: Candidate,
    key: string,
    site: Omit<ObjectSite, "onProblem" | "onExcuse">,
  ) {
    this.#object = new TrackedObject(key, {
      ...site,
      onProblem: (problem) => {
        if (problem.kind === "wrong answer") this.problem = problem;
        else this.giveUp(describeProblem(problem));
      },
      onExcuse: (_key, why) => this.giveUp(why),
    });
    this.#object.settle();
  }

  get #nextStep(): Step | undefined {
    return this.#object.isOver || this.whyUnjudged !== null ? undefined : this.candidate.steps[this.#nextIndex];
  }

  /** The fault that the replay waits for, or undefined if it is over. */
  get nextFault(): string | undefined {
    const step = this.#nextStep;
    return step !== undefined && isFault(step) ? step.fault : undefined;
  }

  giveUp(why: string): void {
    this.whyUnjudged ??= why;
  }

  disturb(): void {
    this.#object.disturb();
  }

  /** Sends the calls up to the next fault, and repeats each until it is answered. */
  sendCalls(period: CalmPeriod): Promise<void> {
    return this.#guarded(async () => {
      if (this.played.length > 0 && this.#nextStep !== undefined) {
        await untilReplicasAgree(this.#object, period);
        this.#object.settle();
      }

      for (let step = this.#nextStep; step !== undefined && isCall(step); step = this.#nextStep) {
        const { during_fault: _isDuringFault, ...call } = step;
        await this.#send(call, async (request, node) => {
          const entry = await untilAnswered(this.#object, request, node, period);
          if (entry?.outcome === "unreliable" && this.#nextIndex === this.candidate.steps.length)
            this.giveUp(`the model did not rely on the answer to ${call.function}`);
          if (entry === null && !this.#object.isOver) this.giveUp(`the run ended before ${call.function} was answered`);
        });
      }
      if (this.#object.isGivenUp) this.giveUp(`an object was given up, because ${this.#object.whyOver}`);
    });
  }

  /** Notes that the next fault is on, and sends each of its calls once. */
  sendCallsDuringFault(): Promise<void> {
    return this.#guarded(async () => {
      const fault = this.#nextStep;
      if (fault === undefined) return;
      this.played.push({ index: this.#nextIndex, step: fault });
      this.#nextIndex += 1;

      for (let step = this.#nextStep; step !== undefined && isCall(step) && step.during_fault; step = this.#nextStep) {
        await this.#send(step, async (request, node) => {
          const { outcome } = await this.#object.perform(request, node);
          if (outcome !== "ok" && this.#nextIndex === this.candidate.steps.length)
            this.giveUp(`${request.function} got no answer that the model relies on`);
        });
      }
    });
  }

  async #send(call: Call, perform: (request: ObjectRequest, node: NodeName) => Promise<void>): Promise<void> {
    const index = this.#nextIndex;
    this.#nextIndex += 1;
    const request = this.#requestFor(call);
    if (request === null) {
      // The other calls may still show the failure, so only the last one cannot be spared.
      if (index === this.candidate.steps.length - 1) this.giveUp(`the model draws no ${call.function} in this state`);
      return;
    }

    const { overlapping_read: wantedRead, ...write } = call;
    const read = wantedRead === undefined ? null : this.#requestFor(wantedRead);
    if (read !== null) this.#object.overlappingReads.set(request, read);

    await perform(request, call.node as NodeName);
    const entry = this.#object.journal.at(-1);
    const hasOverlapped = entry?.overlapping_reads?.every(({ outcome }) => outcome === "ok") === true;
    if (wantedRead !== undefined && !hasOverlapped && !this.#object.isOver)
      this.giveUp(`${wantedRead.function} got no answer that the model relies on during ${call.function}`);

    this.played.push({
      index,
      step: { ...write, ...this.#withDraw(request), ...(read !== null && { overlapping_read: this.#withDraw(read) }) },
      ...(entry?.outcome === "ok" && { answer: entry.seen }),
    });
  }

  #withDraw(request: ObjectRequest): DrawnRequest {
    const draw = this.#object.draws.get(request);
    return { ...request, ...(draw !== undefined && { draw }) };
  }

  #requestFor({ function: name, input, draw }: DrawnRequest): ObjectRequest | null {
    const request = { function: name, input: frozenJson(input) };
    const named = [name, operationOf(this.#object.site.model, request)] as const;
    if (draw === undefined) return request;

    let nearest = { request: null as ObjectRequest | null, distance: Infinity };
    for (const drawn of this.#drawsOf(named, draw)) {
      const distance = distanceBetween(drawn.input, input);
      if (this.candidate.keeps === "choices" || distance === 0) return drawn;
      if (distance < nearest.distance) nearest = { request: drawn, distance };
    }
    return nearest.request;
  }

  /** What the model draws for a call now: first with its own random numbers, and then with others. */
  *#drawsOf(named: NamedOperation, draw: Draw): Generator<ObjectRequest> {
    for (let offset = 0; offset <= otherSeedCount; offset += 1) {
      const random = offset === 0 ? draw.random : createRandom(offset, draw.random.join()).state();
      const request = drawAgain(this.#object, named, { ...draw, random });
      if (request !== null && (draw.audit_index === undefined || this.#suitsAudit(request))) yield request;
    }
  }

  /** A write of an audit may count on an earlier one, such as the creation of the object, which a replay may have left out. */
  #suitsAudit(request: ObjectRequest): boolean {
    const { possible, site } = this.#object;
    if (operationOf(site.model, request).kind !== "write") return true;
    return possible.states.some((state) => resultsOfStep(site.model, state, request, undefined).length > 0);
  }

  /** A model may throw, or its possible states may be too many. Either spoils only this replay. */
  async #guarded(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.giveUp(messageOf(error));
    }
  }
}
