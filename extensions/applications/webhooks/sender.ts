// Delivers the webhooks of a run, as a provider does: a moment after the call, and again after each error.
//
//   as usual   call ─ answer ───── webhook
//   twice      call ─ answer ───── webhook ───── webhook
//   early      call ─ webhook ─ answer
//   at-once    call ─ answer ───── webhook ‖ webhook
//   late       call ─ answer ─────────────────────────────── webhook
import { longOutageMs, type JsonValue } from "../../../history/index.js";
import type { Recording } from "../../../run/index.js";
import type { ServiceFault } from "../outside-service/desk.js";
import type { ReadCall } from "../outside-service/ledger.js";
import { mailMethod, type ServiceAnswer } from "../outside-service/request.js";
import { webhookDelivered, webhookDue, type DueWebhook, type WebhookDelivery, type WebhookTrouble } from "./events.js";
import { isAcknowledgement, isOpen, repeatPausesMs } from "./evidence.js";
import { inputOf } from "./input.js";

/** What Minos does to one webhook. */
export interface SingleWebhookTrouble {
  readonly trouble: WebhookTrouble;
  /** A late webhook is sent when this has resolved. */
  readonly until?: Promise<unknown>;
}

export interface SenderOptions {
  readonly recording: Pick<Recording, "record" | "nowNs" | "isOn">;
  readonly delay: (ms: number) => Promise<void>;
  /** The nodes that take webhooks. */
  readonly nodes: readonly string[];
  /** Whether the user has said which routes have webhooks. Otherwise that is the route of each id's first call. */
  readonly areRoutesStated: boolean;
  /** How long a submit may take. */
  readonly timeoutMs: number;
  /** Calls the client's function. Resolves to null if Minos could not, which says nothing about the application. */
  readonly send: (node: string, key: JsonValue, input: JsonValue) => Promise<Pick<WebhookDelivery, "error"> | null>;
}

interface SubmittedId {
  readonly key: JsonValue;
  isSubmitOpen: boolean;
  firstRoute?: string;
  webhookCount: number;
}

interface Outgoing {
  readonly due: DueWebhook;
  readonly key: JsonValue;
  readonly input: JsonValue;
  readonly deliveries: WebhookDelivery[];
  /** The position of the node that gets the next delivery. */
  turn: number;
}

interface ActiveFault extends SingleWebhookTrouble {
  disturbedCount: number;
}

/** An application gets this long to store the answer to a call before its webhook comes, and to handle a webhook before what follows it. */
const usualDelayMs = 250;
/** The answer to a call waits at most this long for its early webhook, whose handler may in turn wait for the caller's lock. */
const maxHeadStartMs = 3_000;
/** Each webhook that is under way takes a process of the client. */
const maxUnderWay = 4;

/** A late webhook outlasts a lease, and the short time-outs of a test. */
export const latenessMsOf = (leaseMs = 0): number => Math.max(longOutageMs, 1.5 * leaseMs);

export class WebhookSender {
  /** Gets each webhook that becomes due before any fault does, with the node that will get it, and may disturb it. */
  aim: (due: DueWebhook, node: string) => SingleWebhookTrouble | null = () => null;
  /** Learns that a delivery begins. The function that it returns learns of the end. */
  onDelivery: (due: DueWebhook, node: string) => () => void = () => () => undefined;

  readonly #submitted = new Map<number, SubmittedId>();
  readonly #faults = new Set<ActiveFault>();
  /** The deliveries wait in a few queues, and each has its last one here. The queue whose turn it is comes first. */
  readonly #queues: Promise<unknown>[] = Array.from({ length: maxUnderWay }, () => Promise.resolve());
  #dueCount = 0;

  constructor(private readonly options: SenderOptions) {}

  /** Notes that a submit of this id has begun or ended. Only submitted ids get webhooks. */
  noteSubmit(id: number, key: JsonValue, isSubmitOpen: boolean): void {
    this.#submitted.getOrInsert(id, { key, isSubmitOpen, webhookCount: 0 }).isSubmitOpen = isSubmitOpen;
  }

  /** Begins to disturb all webhooks that become due. The late ones are sent when the fault ends. */
  disturb(trouble: WebhookTrouble): ServiceFault {
    const { promise: until, resolve: release } = Promise.withResolvers<void>();
    const fault: ActiveFault = { trouble, ...(trouble === "late" && { until }), disturbedCount: 0 };
    this.#faults.add(fault);
    return {
      get disturbedCount() {
        return fault.disturbedCount;
      },
      end: () => {
        this.#faults.delete(fault);
        release();
      },
    };
  }

  /** Sends the webhooks of a call that was carried out. Resolves when the call may get its answer. */
  async report(read: ReadCall, ids: readonly number[], answer: ServiceAnswer): Promise<void> {
    const { recording, nodes, timeoutMs, delay } = this.options;

    const headStarts = ids.map((id) => {
      const submitted = this.#submitted.get(id);
      if (submitted === undefined || !this.#hasWebhook(read, submitted)) return undefined;

      submitted.webhookCount += 1;
      const turn = this.#dueCount++;
      // With the id in its name, the requests that name only the event are known to be steps of that id.
      const plain = { id, event: `evt_${id}_${submitted.webhookCount}`, route: read.record.route ?? read.route.name };
      const aimed = this.aim(plain, nodes[turn % nodes.length] ?? "") ?? this.#nextOfFault();
      const due = { ...plain, ...(aimed && { trouble: aimed.trouble }) };
      recording.record(webhookDue.of(due));

      const outgoing = { due, key: submitted.key, input: inputOf(due, read, answer), deliveries: [], turn };
      const firstAttempt = this.#deliverFirst(outgoing, aimed?.until);
      void firstAttempt.then(() => this.#repeat(outgoing));
      if (due.trouble !== "early") return undefined;

      // A submit that has timed out owes no effect, and would hide the loss.
      const limitMs = submitted.isSubmitOpen ? timeoutMs / 2 : maxHeadStartMs;
      return Promise.race([firstAttempt.then(() => delay(usualDelayMs)), delay(limitMs)]);
    });
    await Promise.all(headStarts.filter((headStart) => headStart !== undefined));
  }

  #hasWebhook({ request, route }: ReadCall, submitted: SubmittedId): boolean {
    if (this.options.areRoutesStated) return route.rule.webhook === true;
    if (request.method === mailMethod || route.rule.webhook === false) return false;

    submitted.firstRoute ??= route.name;
    return submitted.firstRoute === route.name;
  }

  #nextOfFault(): SingleWebhookTrouble | undefined {
    const [fault] = this.#faults;
    if (fault !== undefined) fault.disturbedCount += 1;
    return fault;
  }

  async #deliverFirst(outgoing: Outgoing, until: Promise<unknown> | undefined): Promise<void> {
    const { trouble } = outgoing.due;
    if (trouble !== "early") await Promise.all([this.options.delay(usualDelayMs), until]);

    const copies = trouble === "at-once" ? [outgoing, outgoing] : [outgoing];
    await this.#inTurn(() => Promise.all(copies.map((copy) => this.#deliver(copy))));
  }

  async #repeat(outgoing: Outgoing): Promise<void> {
    const { recording, delay } = this.options;
    const { due, deliveries } = outgoing;

    let pauseMs = repeatPausesMs.first;
    while (recording.isOn && isOpen(due, deliveries)) {
      await delay(deliveries.some(isAcknowledgement) ? usualDelayMs : pauseMs);
      await this.#inTurn(() => this.#deliver(outgoing));
      pauseMs = Math.min(2 * pauseMs, repeatPausesMs.longest);
    }
  }

  #inTurn(deliver: () => Promise<unknown>): Promise<unknown> {
    const delivered = Promise.resolve(this.#queues.shift()).then(deliver);
    this.#queues.push(delivered);
    return delivered;
  }

  async #deliver(outgoing: Outgoing): Promise<void> {
    const { recording, nodes, send } = this.options;
    const { due, key, input, deliveries } = outgoing;
    if (!recording.isOn) return;

    const node = nodes[outgoing.turn++ % nodes.length] ?? "";
    const beganNs = recording.nowNs();
    const outcome = await send(node, key, input).finally(this.onDelivery(due, node));
    if (outcome === null) return;

    const delivery = { event: due.event, node, began_ns: beganNs, ...outcome };
    deliveries.push(delivery);
    recording.record(webhookDelivered.of(delivery));
  }
}
