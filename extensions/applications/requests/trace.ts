// Gathers the requests between the services of one run (history/requests.ts), wherever they were seen.
//
//   no fault of requests   caller ─────────────► server     a capture of packets watches (segments.ts)
//   during such a fault    caller ──► relay ───► server     the relay watches, and breaks (service-relay.ts)
//
// Both give their bytes to a `Conversation`. The requests of the boot are decoded too, because later ones refer to the
// statements that were prepared then. But nothing is recorded or learned until the run begins to listen.
import type { SeenRequestKind, TimeNs } from "../../../history/index.js";
import type { DirectedLink } from "../../../cluster/index.js";
import { SubmittedIds } from "./ids.js";
import { GivenKeys } from "./keys.js";
import type { RequestKinds, Sighting } from "./kinds.js";
import { PacketOrder } from "./packet-order.js";
import type { BrokenRequest, TracedRequest } from "./events.js";

export interface RequestListener {
  /** The time on the clock of the history. */
  nowNs(): TimeNs;
  /** A request has got its answer, or will get none. */
  onRequest(request: TracedRequest): void;
  onNewKind(kind: SeenRequestKind): void;
  onBreak(broken: BrokenRequest): void;
}

export class RequestTrace {
  readonly ids = new SubmittedIds();
  readonly keys = new GivenKeys();
  readonly packets = new PacketOrder();
  listener: RequestListener | null = null;
  #lastNumber = 0;

  constructor(readonly kinds: RequestKinds) {}

  nowNs(): TimeNs {
    return this.listener?.nowNs() ?? 0;
  }

  /** Returns a new number for a connection or a transaction, which is greater than all earlier ones. */
  nextNumber(): number {
    this.#lastNumber += 1;
    return this.#lastNumber;
  }

  learn(link: DirectedLink, sighting: Sighting): void {
    if (this.listener === null) return;

    const kinds = this.kinds.of(link);
    const { kind, moment, unreadable, errors = [] } = sighting;
    if (kinds.note(sighting))
      this.listener.onNewKind({
        link: kinds.name,
        kind,
        moment,
        ...(errors.length > 0 && { refusable: true }),
        ...(unreadable && { unreadable }),
      });
  }

  record(request: TracedRequest): void {
    this.listener?.onRequest({ ...request, time: Math.max(0, request.time) });
  }
}
