// Takes the calls to the outside service, and disturbs them while a fault is on. This file has no sockets and no clock.
//
// Each trouble leaves the caller in a different doubt:
//
//   lose-answer   The call is carried out, and its connection is closed. The caller cannot know that it succeeded.
//   fail-after    The call is carried out, and gets 500. The caller may wrongly conclude that it has failed.
//   refuse        The call gets 503, and has no effect. The caller must try again.
//   throttle      The call gets 429, and has no effect. The caller must try again, although the status blames it.
//   hold          The call gets no answer until the fault ends, which can outlast the lease of the calling worker.
//                 Every second repeat that comes meanwhile gets 409, which is no final refusal either.
//
// refused-ids.ts has the troubles that hit only one id.
import { errorAnswer } from "./answers.js";
import { hasHeaderOfIetf } from "./idempotency-keys.js";
import { Ledger, type Decision, type ReadCall } from "./ledger.js";
import { OpenCalls } from "./open-calls.js";
import { mailMethod, type ServiceAnswer, type ServiceRequest } from "./request.js";
import { refuses, type IdRefusal } from "./refused-ids.js";
import { isRefusal, type IdTrouble, type ServiceCall, type ServiceTrouble } from "../effects/events.js";

/** A fault of the outside service that has begun. */
export interface ServiceFault {
  /** How many calls it has disturbed so far. */
  readonly disturbedCount: number;
  /** Ends the fault, and lets the calls that it holds go on. */
  end(): void;
}

/** A trouble for a single call. A call that is held is carried out late. */
export interface SingleTrouble {
  readonly trouble: ServiceTrouble;
  /** The caller hears nothing before this has resolved. */
  readonly until?: Promise<unknown>;
  /** Set if the connection of a refused call is closed in place of the answer. */
  readonly isUnanswered?: true;
}

interface ActiveFault {
  readonly trouble: ServiceTrouble;
  /** How many calls it has seen on each route. */
  readonly seenCounts: Map<string, number>;
  disturbedCount: number;
  /** `hold` hits only the first caller, so that another worker is free to take its work over. */
  heldCaller: string | null;
  /** For each call that is held, the function that lets it go on. */
  readonly releases: (() => void)[];
}

const errorsOfRefusals = {
  refuse: "refuse",
  throttle: "throttle",
  "refuse-id": "refuse",
  "refuse-id-for-good": "invalid",
} as const;

export class Desk {
  readonly ledger = new Ledger();
  readonly openCalls = new OpenCalls();
  /** Gets each call when its result is decided. */
  onCall: (call: ServiceCall) => void = () => undefined;
  /** Gets each call that has had an effect for these ids, after `onCall`. The answer waits until this has resolved. */
  onCarriedOut: (read: ReadCall, ids: readonly number[], answer: ServiceAnswer) => Promise<void> | void = () =>
    undefined;
  /** Gets each held call whose caller has given up. */
  onAbandoned: (call: Pick<ServiceCall, "caller" | "ids">) => void = () => undefined;
  /** Gets each call before any fault does, and may disturb it. */
  aim: (read: ReadCall) => SingleTrouble | null = () => null;

  readonly #faults = new Set<ActiveFault>();
  readonly #refusedIds = new Set<IdRefusal>();
  readonly #held = new Map<ServiceRequest, ReadCall>();
  /** How many calls all faults together have held. */
  #heldCount = 0;
  /** How many calls have come while a call with their key was held. */
  #rivalCount = 0;

  /** Begins to disturb calls. If faults overlap, the one that began first decides. */
  disturb(trouble: ServiceTrouble): ServiceFault {
    const fault: ActiveFault = { trouble, seenCounts: new Map(), disturbedCount: 0, heldCaller: null, releases: [] };
    this.#faults.add(fault);
    return {
      get disturbedCount() {
        return fault.disturbedCount;
      },
      end: () => this.#end(fault),
    };
  }

  /** Begins to refuse the calls of this id, or with null those of the next id that comes. That goes before any other fault. */
  refuseId(id: number | null, length: "for-a-while" | "for-good"): ServiceFault {
    const trouble: IdTrouble = length === "for-good" ? "refuse-id-for-good" : "refuse-id";
    const refusal: IdRefusal = { trouble, id, route: null, disturbedCount: 0 };
    this.#refusedIds.add(refusal);
    return {
      get disturbedCount() {
        return refusal.disturbedCount;
      },
      end: () => this.#refusedIds.delete(refusal),
    };
  }

  /** Lets all ids through again that are being refused. */
  acceptAllIds(): void {
    this.#refusedIds.clear();
  }

  /** An id that is refused for good stays so. Otherwise the ids behind it would seem to have come late by themselves. */
  endAllFaults(): void {
    for (const refusal of this.#refusedIds) if (refusal.trouble === "refuse-id") this.#refusedIds.delete(refusal);
    for (const fault of this.#faults) this.#end(fault);
  }

  /** Resolves to the answer of a call, or to null if its connection must be closed without one. */
  take(request: ServiceRequest): Promise<ServiceAnswer | null> {
    const read = this.ledger.read(request);
    return this.openCalls.measure(read, this.#answer(read));
  }

  async #answer(read: ReadCall): Promise<ServiceAnswer | null> {
    const { request } = read;
    if (this.#getsConflict(read))
      return this.#record({ call: { ...read.record, result: "conflict" }, answer: errorAnswer(request, "conflict") });

    const aimed = this.aim(read);
    if (aimed !== null) return this.#disturbOnce(read, aimed);

    const refusal = this.#refusedIds.values().find((ofId) => !this.ledger.hasCarriedOut(read) && refuses(ofId, read));
    if (refusal !== undefined) return this.#refuse(read, refusal.trouble);

    const [fault] = this.#faults;
    if (fault === undefined || !this.#hits(fault, read)) return this.#accept(read);

    fault.disturbedCount += 1;
    if (fault.trouble !== "hold") return this.#fail(read, fault.trouble);

    // A real service may be slow before or after it does its work, so the held calls take turns at both.
    this.#heldCount += 1;
    return this.#hold(read, new Promise<void>((resolve) => fault.releases.push(resolve)), this.#heldCount % 2 === 1);
  }

  async #accept(read: ReadCall, trouble?: ServiceTrouble): Promise<ServiceAnswer> {
    const decision = await this.ledger.accept(read);
    const answer = this.#record(decision, trouble);
    await this.#announce(read, decision);
    return answer;
  }

  async #announce(read: ReadCall, { call, answer }: Decision): Promise<void> {
    const ids = call.ids.filter((id) => call.repeated_ids?.includes(id) !== true);
    if (call.result === "carried-out") await this.onCarriedOut(read, ids, answer);
  }

  async #disturbOnce(read: ReadCall, { trouble, until, isUnanswered }: SingleTrouble): Promise<ServiceAnswer | null> {
    if (trouble === "hold") return this.#hold(read, until, false);

    const answer = await this.#fail(read, trouble);
    await until;
    return isUnanswered === true ? null : answer;
  }

  async #fail(read: ReadCall, trouble: Exclude<ServiceTrouble, "hold">): Promise<ServiceAnswer | null> {
    const { request } = read;
    if (isRefusal(trouble)) return this.#refuse(read, trouble);

    const decision = await this.ledger.accept(read);
    const { call } = decision;
    // In SMTP, an error promises that the mail was not accepted. A server that fails after its work can only fall silent.
    const error = trouble === "fail-after" && request.method !== mailMethod ? errorAnswer(request, trouble) : null;
    if (error !== null && call.result === "carried-out") this.ledger.noteError(read, error);

    if (error === null) this.onCall({ ...call, trouble: "lose-answer" });
    else this.#record({ call, answer: error }, trouble);
    await this.#announce(read, decision);
    return error;
  }

  #refuse({ request, route, record }: ReadCall, trouble: keyof typeof errorsOfRefusals): ServiceAnswer {
    const call: ServiceCall = { ...record, result: route.hasEffects ? "refused" : "lookup" };
    return this.#record({ call, answer: errorAnswer(request, errorsOfRefusals[trouble]) }, trouble);
  }

  /** Records a call that was not meant for this address, and that gets this answer without any effect. */
  turnAway(request: ServiceRequest, answer: ServiceAnswer): ServiceAnswer {
    return this.#record({ call: { ...this.ledger.read(request).record, result: "misaddressed" }, answer });
  }

  /** Notes that the connection of a call has closed. That matters only while the call waits for its answer. */
  noteClosed(request: ServiceRequest): void {
    this.openCalls.close(request, { isAbandoned: true });
    const record = this.#held.get(request)?.record;
    if (record !== undefined) this.onAbandoned({ caller: record.caller, ids: record.ids });
  }

  /** Some providers let a repeat wait for the open call, and others refuse it. So the repeats take turns at both. */
  #getsConflict({ request, route, slot }: ReadCall): boolean {
    const mayConflict = route.rule.conflicts ?? hasHeaderOfIetf(request);
    if (!mayConflict || slot === undefined || !this.#held.values().some((held) => held.slot === slot)) return false;

    this.#rivalCount += 1;
    return this.#rivalCount % 2 === 1;
  }

  #hits(fault: ActiveFault, { request, route }: ReadCall): boolean {
    if (isRefusal(fault.trouble)) return true;
    if (!route.hasEffects) return false;
    if (fault.trouble === "hold") {
      fault.heldCaller ??= request.caller;
      return request.caller === fault.heldCaller;
    }

    // Every second answer of a route gets through, so that a caller who tries again comes to its next piece of work.
    const seenCount = (fault.seenCounts.get(route.name) ?? 0) + 1;
    fault.seenCounts.set(route.name, seenCount);
    return seenCount % 2 === 1;
  }

  /** A call that is carried out late exposes an application that looks an id up, finds nothing, and sends it again. */
  async #hold(
    read: ReadCall,
    released: Promise<unknown> | undefined,
    isCarriedOutEarly: boolean,
  ): Promise<ServiceAnswer> {
    this.#held.set(read.request, read);
    const decide = (): Promise<ServiceAnswer> => this.#accept(read, "hold");
    const earlyAnswer = isCarriedOutEarly ? decide() : null;

    await released;
    this.#held.delete(read.request);
    return earlyAnswer ?? decide();
  }

  #end(fault: ActiveFault): void {
    this.#faults.delete(fault);
    for (const release of fault.releases.splice(0)) release();
  }

  #record({ call, answer }: Decision, trouble?: ServiceTrouble): ServiceAnswer {
    this.onCall({ ...call, status: answer.status, ...(trouble !== undefined && { trouble }) });
    return answer;
  }
}
