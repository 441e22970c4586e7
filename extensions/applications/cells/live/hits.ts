// Carries the hits out, in a relay on each link between services, at the outside service, and in its webhooks.
import { partOf, type Cluster, type DirectedLink, type NodeName } from "../../../../cluster/index.js";
import { allOrFirstError } from "../../../../common/index.js";
import { redacted, type RequestBreakage } from "../../../../history/index.js";
import type { NodeControl } from "../../../../nemesis/index.js";
import type { Recording } from "../../../../run/index.js";
import type { ServiceFault, SingleTrouble } from "../../outside-service/desk.js";
import type { ReadCall } from "../../outside-service/ledger.js";
import { refusalOfIdMs } from "../../outside-service/refused-ids.js";
import { outsideServiceOf } from "../../outside-service/service.js";
import type { Passage } from "../../requests/conversation.js";
import { LinkRelay } from "../../requests/link-relay.js";
import type { Break } from "../../requests/relayed-connection.js";
import type { RequestTrace } from "../../requests/trace.js";
import { webhookTroubles, type DueWebhook } from "../../webhooks/events.js";
import { kindOfWebhook } from "../../webhooks/kind.js";
import { webhookSenderOf } from "../../webhooks/observer.js";
import type { SingleWebhookTrouble } from "../../webhooks/sender.js";
import { actsAtAnswer, isKill, outsideServer, type Breakage } from "../cell.js";
import { hitLanded } from "../events.js";
import type { Aim, Exchange, FollowedId, FollowedIds } from "./followed-ids.js";

export interface HitsOptions {
  readonly cluster: Cluster;
  readonly control: NodeControl;
  readonly ids: FollowedIds;
  readonly recording: Pick<Recording, "record">;
  /** How long a held answer is delayed. */
  readonly holdMs: number;
  /** How long a late webhook is delayed. */
  readonly lateMs: number;
  /** Whether an id may still have work at its nodes. */
  readonly isUnderWay: (followed: FollowedId) => boolean;
}

const breakagesOfRelay: Partial<Record<Breakage, RequestBreakage>> = {
  "error-answer": "error-answer",
  "other-error": "error-answer",
  "request-lost": "request-lost",
  "answer-lost": "answer-lost",
  "killed-before": "caller-killed",
  "killed-after": "caller-killed",
  held: "answer-withheld",
};

/**
 * Two copies of a webhook race within a millisecond or two, so luck would decide their cell. The first answers that their handlers
 * get are therefore delayed, as by a busy database. Each handler has then looked before the other one acts.
 */
const delaysOfRaceMs = [200, 100, 50, 50, 50, 50, 50, 50];

class AimingRelay extends LinkRelay {
  constructor(
    trace: RequestTrace,
    link: DirectedLink,
    private readonly choose: (passage: Passage) => Break | null,
  ) {
    super(trace, link);
  }

  protected breakAt(passage: Passage): Break | null {
    return this.choose(passage);
  }
}

export class Hits {
  readonly #relays: readonly LinkRelay[];
  /** The exchange of each request that belongs to an id, and the hit that waits for its answer. */
  readonly #open = new WeakMap<Passage["request"], { readonly exchange: Exchange; readonly aim: Aim | undefined }>();
  /** The nodes that Minos has killed, until they are ready again. */
  readonly #restarts = new Map<NodeName, Promise<void>>();
  readonly #refusals = new Set<ServiceFault>();
  /** For each id whose webhook comes twice at once, the delays that its next answers get. */
  readonly #delaysById = new Map<number, number[]>();
  /** When the last hold or refusal ends that ends by itself. */
  #troubleEndsMs = 0;
  /** The first error of a restart. */
  #failure: unknown;

  constructor(private readonly options: HitsOptions) {
    const { links, trace } = partOf(options.cluster, "serviceConnections");
    this.#relays = links.map((link) => new AimingRelay(trace, link, (passage) => this.#breakAt(link, passage)));
  }

  /** Whether all killed nodes are back, and all holds and all refusals that end are over. Throws if a restart has failed. */
  get isCalm(): boolean {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#restarts.size === 0 && this.options.ids.nowMs() >= this.#troubleEndsMs;
  }

  isRestarting(node: string): boolean {
    return this.#restarts.has(node as NodeName);
  }

  async begin(): Promise<void> {
    const { cluster } = this.options;
    const connections = partOf(cluster, "serviceConnections");
    const desk = outsideServiceOf(cluster)?.desk;
    if (desk !== undefined) desk.aim = (call) => this.#troubleOf(call);

    const sender = webhookSenderOf(cluster);
    if (sender !== undefined) {
      sender.aim = (due, node) => this.#troubleOfWebhook(due, node);
      sender.onDelivery = (due, node) => this.#seeDelivery(due, node);
    }
    await allOrFirstError(this.#relays.map((relay) => connections.divert(relay.link, relay)));
  }

  async end(): Promise<void> {
    const { cluster, ids } = this.options;
    const connections = partOf(cluster, "serviceConnections");
    for (const followed of ids.all) followed.armed = undefined;
    for (const relay of this.#relays) relay.release();
    this.endRefusals();

    await Promise.all(this.#restarts.values());
    await allOrFirstError(this.#relays.map(({ link }) => connections.restore(link)));
  }

  endRefusals(): void {
    for (const refusal of this.#refusals) refusal.end();
    this.#refusals.clear();
  }

  /** Kills a node, and starts it again. Resolves when the old process is gone. */
  kill(node: NodeName): Promise<void> {
    const { control } = this.options;
    const relays = this.#relays.filter(({ link }) => link.from === node);
    for (const relay of relays) relay.freeze();

    const earlier = this.#restarts.get(node);
    const killed = control.stopAndWait(node, "kill").finally(() => relays.forEach((relay) => relay.thaw()));
    const restart = killed
      .then(() => control.startIfDown(node))
      .then(() => Promise.all([control.waitUntilReady(node), earlier]))
      .then(
        () => undefined,
        (error: unknown) => {
          this.#failure ??= error;
        },
      )
      .finally(() => this.#restarts.get(node) === restart && this.#restarts.delete(node));
    this.#restarts.set(node, restart);
    return killed.catch(() => undefined);
  }

  #tierOf(node: string): string {
    return partOf(this.options.cluster, "serviceConnections").trace.kinds.tierOf(node);
  }

  #breakAt(link: DirectedLink, passage: Passage): Break | null {
    const { ids } = this.options;
    const { request, moment, kind, errors = [] } = passage;
    if (passage.ids.length === 0) return null;

    const asked = this.#open.get(request);
    const exchange = asked?.exchange ?? {
      caller: this.#tierOf(link.from),
      server: this.#tierOf(link.to),
      kind: redacted(kind),
      ...(request.shown !== undefined && { shown: redacted(request.shown) }),
      node: link.from,
      errorCount: errors.length,
      isRead: passage.isRead,
      hasAnswer: false,
    };

    if (moment === "request") {
      const aim = ids.see(exchange, passage.ids, true);
      const waitsForAnswer = aim !== undefined && actsAtAnswer(aim.how);
      this.#open.set(request, { exchange, aim: waitsForAnswer ? aim : undefined });
      return aim === undefined || waitsForAnswer ? null : this.#breakOf(aim, link, passage, exchange);
    }

    exchange.hasAnswer = true;
    exchange.transaction = request.transaction;
    const ofAnswer = ids.see(exchange, passage.idsOfAnswer, false);
    const aim = asked?.aim ?? ofAnswer;
    return aim?.targets.some(({ armed }) => armed !== undefined) === true
      ? this.#breakOf(aim, link, passage, exchange)
      : this.#delayOfRace(passage);
  }

  #delayOfRace({ ids }: Passage): Break | null {
    const [forMs] = ids.flatMap((id) => this.#delaysById.get(id)?.shift() ?? []);
    return forMs === undefined ? null : { how: "answer-withheld", passes: false, forMs };
  }

  #exchangeOfWebhook({ route }: DueWebhook, node: string): Exchange {
    const kind = redacted(kindOfWebhook(route));
    return {
      caller: this.#tierOf(node),
      server: outsideServer,
      kind,
      node,
      errorCount: 0,
      isRead: false,
      hasAnswer: true,
    };
  }

  /** The trouble of a webhook must be known when its call is carried out, which is before the id comes to that step. */
  #troubleOfWebhook(due: DueWebhook, node: string): SingleWebhookTrouble | null {
    const { ids, control, lateMs } = this.options;
    const exchange = this.#exchangeOfWebhook(due, node);
    const target = ids.get(due.id);
    const hit = target?.nextHit;
    const trouble = webhookTroubles.find((candidate) => hit?.how === `webhook-${candidate}`);
    if (target === undefined || hit?.step.kind !== exchange.kind || trouble === undefined) return null;

    this.#land({ ...hit, targets: [target] }, exchange, []);
    return { trouble, ...(trouble === "late" && { until: control.wait(this.#lastFor(lateMs)) }) };
  }

  #seeDelivery(due: DueWebhook, node: string): () => void {
    const { ids } = this.options;
    const followed = ids.get(due.id);
    if (followed === undefined) return () => undefined;

    followed.take(this.#exchangeOfWebhook(due, node), false, ids.nowMs());
    if (due.trouble === "at-once") this.#delaysById.getOrInsert(due.id, [...delaysOfRaceMs]);
    followed.openWebhooks += 1;
    return () => {
      followed.openWebhooks -= 1;
    };
  }

  #breakOf(aim: Aim, link: DirectedLink, { kind, ids, errors = [] }: Passage, exchange: Exchange): Break | null {
    const { cluster, holdMs } = this.options;
    const { trace } = partOf(cluster, "serviceConnections");
    const how = breakagesOfRelay[aim.how];
    if (how === undefined) return null;

    const land = (): void => {
      trace.listener?.onBreak({ link: trace.kinds.of(link).name, caller: link.from, server: link.to, kind, how, ids });
      this.#land(aim, exchange, ids);
    };
    if (how === "error-answer") {
      const error = errors[aim.how === "error-answer" ? 0 : 1];
      return error === undefined ? null : { how, passes: false, error, onRefused: land };
    }

    land();
    if (isKill(aim.how)) void this.kill(link.from);
    return { how, passes: false, ...(aim.how === "held" && { forMs: this.#lastFor(holdMs) }) };
  }

  #troubleOf({ record, route }: ReadCall): SingleTrouble | null {
    const { ids, control, holdMs } = this.options;
    const node = record.caller as NodeName;
    const exchange = {
      caller: this.#tierOf(node),
      server: outsideServer,
      kind: redacted(record.route ?? record.method),
      node,
      errorCount: 2,
      isRead: !route.hasEffects,
      hasAnswer: true,
    };
    const aim = ids.see(exchange, record.ids, true);
    // A call may come from a service that gets no faults, and a batch is never refused for good (refused-ids.ts).
    if (aim === undefined || (isKill(aim.how) && !this.options.cluster.nodes.includes(node))) return null;
    if (aim.how === "refused-for-good" && record.ids.length > 1) return null;

    this.#land(aim, exchange, record.ids);
    switch (aim.how) {
      case "error-answer":
        return { trouble: "refuse" };
      case "other-error":
        return { trouble: "throttle" };
      case "request-lost":
        return { trouble: "refuse", isUnanswered: true };
      case "answer-lost":
        return { trouble: "lose-answer" };
      case "failed-after":
        return { trouble: "fail-after" };
      case "killed-before":
        return { trouble: "refuse", isUnanswered: true, until: this.kill(node) };
      case "killed-after":
        return { trouble: "lose-answer", until: this.kill(node) };
      case "held":
        return { trouble: "hold", until: control.wait(this.#lastFor(holdMs)) };
      case "refused-long":
      case "refused-for-good":
        for (const { id } of aim.targets) this.#refuse(id, aim.how);
        return null;
      default:
        return null;
    }
  }

  /** The desk refuses the call itself, because it asks for single troubles before it looks at the refused ids. */
  #refuse(id: number, how: Breakage): void {
    const { cluster, control } = this.options;
    const refusal = outsideServiceOf(cluster)?.desk.refuseId(id, how === "refused-long" ? "for-a-while" : "for-good");
    if (refusal === undefined) return;

    this.#refusals.add(refusal);
    if (how === "refused-long") void control.wait(this.#lastFor(refusalOfIdMs)).then(() => refusal.end());
  }

  #lastFor(lengthMs: number): number {
    this.#troubleEndsMs = Math.max(this.#troubleEndsMs, this.options.ids.nowMs() + lengthMs);
    return lengthMs;
  }

  #land(aim: Aim, exchange: Exchange, idsOfRequest: readonly number[]): void {
    const { ids, recording, isUnderWay } = this.options;
    const { targets, step, how } = aim;

    ids.land(aim, exchange, idsOfRequest, isUnderWay);
    for (const { id } of targets) recording.record(hitLanded.of({ id, node: exchange.node, step, how }));
  }
}
