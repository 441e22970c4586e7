// Takes the calls to the outside service, and disturbs them while a fault is on. This file has no sockets and no clock.
//
// Each trouble leaves the caller in a different doubt:
//
//   lose-answer   The call is carried out, and its connection is closed. The caller cannot know that it succeeded.
//   refuse        The call gets 503, and has no effect. The caller must try again.
//   hold          The call gets no answer until the fault ends, which can outlast the lease of the calling worker.
import type { ServiceCall, ServiceTrouble } from "../../history/index.js";
import { idsIn, isLookup, Ledger, type Decision, type ServiceAnswer, type ServiceRequest } from "./ledger.js";

/** Sends an answer, or with null closes the connection without one. */
export type Respond = (answer: ServiceAnswer | null) => void;

/** A fault of the outside service that has begun. */
export interface ServiceFault {
  /** How many calls it has disturbed so far. */
  readonly disturbedCount: number;
  /** Ends the fault, and lets the calls that it holds go on. */
  end(): void;
}

interface ActiveFault {
  readonly trouble: ServiceTrouble;
  seenCount: number;
  disturbedCount: number;
  /** `hold` hits only the first caller, so that another worker is free to take its work over. */
  heldCaller: string | null;
  /** For each call that is held, the function that lets it go on. */
  readonly releases: (() => void)[];
}

export class Desk {
  readonly ledger = new Ledger();
  /** Gets each call when its result is decided. */
  onCall: (call: ServiceCall) => void = () => undefined;
  /** Gets each held call whose caller has given up. */
  onAbandoned: (call: Pick<ServiceCall, "caller" | "ids">) => void = () => undefined;

  readonly #faults = new Set<ActiveFault>();
  /** How many calls all faults together have held. */
  #heldCount = 0;

  /** Begins to disturb calls. If faults overlap, the one that began first decides. */
  disturb(trouble: ServiceTrouble): ServiceFault {
    const fault: ActiveFault = { trouble, seenCount: 0, disturbedCount: 0, heldCaller: null, releases: [] };
    this.#faults.add(fault);
    return {
      get disturbedCount() {
        return fault.disturbedCount;
      },
      end: () => this.#end(fault),
    };
  }

  endAllFaults(): void {
    for (const fault of this.#faults) this.#end(fault);
  }

  take(request: ServiceRequest, respond: Respond): void {
    const [fault] = this.#faults;
    if (fault === undefined || !this.#hits(fault, request)) return respond(this.#record(this.ledger.accept(request)));

    const { trouble } = fault;
    fault.disturbedCount += 1;
    if (trouble === "refuse") return respond(this.#record(this.ledger.refuse(request), trouble));
    if (trouble === "hold") return this.#hold(fault, request, respond);

    this.#record(this.ledger.accept(request), trouble);
    respond(null);
  }

  /** Notes that a caller has closed its connection before the service answered. */
  abandon({ caller, target, body }: ServiceRequest): void {
    this.onAbandoned({ caller, ids: idsIn(`${target} ${body ?? ""}`) });
  }

  #hits(fault: ActiveFault, request: ServiceRequest): boolean {
    if (fault.trouble === "refuse") return true;
    if (isLookup(request)) return false;

    fault.seenCount += 1;
    // Every second answer gets through, so that a caller who tries again comes to its next piece of work.
    if (fault.trouble === "lose-answer") return fault.seenCount % 2 === 1;

    fault.heldCaller ??= request.caller;
    return request.caller === fault.heldCaller;
  }

  /**
   * A real service may be slow before or after it does its work, so the held calls take turns at both. A call that is
   * carried out late exposes an application that looks an id up, finds nothing, and sends it again.
   */
  #hold(fault: ActiveFault, request: ServiceRequest, respond: Respond): void {
    this.#heldCount += 1;
    const decide = (): ServiceAnswer => this.#record(this.ledger.accept(request), "hold");
    const earlyAnswer = this.#heldCount % 2 === 1 ? decide() : null;
    fault.releases.push(() => respond(earlyAnswer ?? decide()));
  }

  #end(fault: ActiveFault): void {
    this.#faults.delete(fault);
    for (const release of fault.releases.splice(0)) release();
  }

  #record({ call, answer }: Decision, trouble?: ServiceTrouble): ServiceAnswer {
    this.onCall(trouble === undefined ? call : { ...call, trouble });
    return answer;
  }
}
