// Follows each id through its steps while the run goes on, and tells which request is the one that an id's cell aims at.
//
// A hit may reach other ids than its own. It may harm them, and it may as well repair them: a kill rolls back the transaction that
// would have doubled an effect, and the restart takes up the job that an error had stranded. An id is *overrun* if the hit of another
// has certainly interrupted its work. If such an id ends well, that says nothing about its own hit.
import { actsAtAnswer, isKill, isSameStep, nameOfStep, outsideServer } from "../cell.js";
import type { Cell, Hit, WayStep } from "../cell.js";
import type { StepTraits, TakenStep } from "../matrix/ways.js";

/** A request or a call, as a relay or the outside service sees it. */
export interface Exchange extends Omit<WayStep, "nth"> {
  /** The replica that has sent it. */
  readonly node: string;
  readonly errorCount: number;
  readonly isRead: boolean;
  hasAnswer: boolean;
  /** Known once the request is answered. */
  transaction?: number | undefined;
}

interface Sighting extends Pick<StepTraits, "hasRequest"> {
  readonly exchange: Exchange;
  readonly step: WayStep;
  readonly timeMs: number;
}

const maxStepsOfLeg = 300;
/** The kind of a commit that follows a write names that write. */
const endOfReads = /^(?:COMMIT|ROLLBACK)$/i;

export class FollowedId {
  /** The cell whose next hit may land. */
  armed: Cell | undefined;
  /** When each hit has landed. */
  readonly hitTimesMs: number[] = [];
  /** Whether the hit of another id may have harmed this one. */
  isStruck = false;
  isOverrun = false;
  submitCount = 0;
  /** The outcome of its latest submit, or undefined while that is under way. */
  outcome: "ok" | "fail" | "info" | undefined;
  /** The nodes that may still work on the id: those that its latest hit has found waiting, and those of its steps since. */
  nodes = new Set<string>();
  /** When its latest step was. */
  seenMs = -Infinity;
  /** How many deliveries of its webhooks are under way. */
  openWebhooks = 0;
  /** The steps before the first hit, and those after each. */
  readonly #legs: Sighting[][] = [[]];

  constructor(
    readonly id: number,
    readonly key: string,
    readonly submittedMs: number,
  ) {}

  get nextHit(): Hit | undefined {
    return this.armed?.hits[this.hitTimesMs.length];
  }

  /** Whether the id has taken this step since its latest hit, or at all if it had none. */
  hasTaken(wanted: WayStep): boolean {
    return this.#legs.at(-1)?.some(({ step }) => isSameStep(step, wanted)) === true;
  }

  /** The steps that the id has taken after so many hits. */
  stepsAfter(hitCount: number): readonly TakenStep[] {
    const leg = this.#legs[hitCount] ?? [];
    const sinceMs = this.hitTimesMs[hitCount - 1] ?? this.submittedMs;
    const commits = new Map(leg.map(({ exchange }) => [exchange.transaction, exchange]));

    return leg.map(({ step, exchange, hasRequest, timeMs }) => ({
      step,
      hasRequest,
      hasAnswer: exchange.hasAnswer,
      errorCount: exchange.errorCount,
      persists: exchange.transaction === undefined ? !exchange.isRead : commits.get(exchange.transaction) === exchange,
      afterMs: timeMs - sinceMs,
    }));
  }

  /** Notes a step, and returns the hit that is due at it, if any. */
  take(exchange: Exchange, hasRequest: boolean, timeMs: number): Hit | undefined {
    const { caller, server, kind, shown } = exchange;
    const leg = this.#legs.at(-1) ?? [];
    const earlier = leg.filter((sighting) => nameOfStep(sighting.step) === nameOfStep(exchange));
    const step = { caller, server, kind, ...(shown !== undefined && { shown }), nth: earlier.length + 1 };
    this.nodes.add(exchange.node);
    this.seenMs = timeMs;
    // An id that is polled for ever must not fill the memory.
    if (leg.length < maxStepsOfLeg) leg.push({ exchange, step, hasRequest, timeMs });

    const hit = this.nextHit;
    const isDue = hit !== undefined && isSameStep(hit.step, step) && (hasRequest || actsAtAnswer(hit.how));
    return isDue ? hit : undefined;
  }

  noteHit(timeMs: number): void {
    const leg = this.#legs.at(-1) ?? [];
    const open = leg.filter((sighting) => !sighting.exchange.hasAnswer || sighting === leg.at(-1));
    this.nodes = this.nodes.intersection(new Set(open.map(({ exchange }) => exchange.node)));

    this.hitTimesMs.push(timeMs);
    this.#legs.push([]);
  }
}

/** A hit that is due. */
export interface Aim extends Hit {
  /** There are several if one request belongs to several ids with this hit. */
  readonly targets: readonly FollowedId[];
}

export class FollowedIds {
  /** How many of the client's own reads are under way. The requests that serve them name ids, and are no steps. */
  openReads = 0;
  readonly #byId = new Map<number, FollowedId>();

  constructor(
    private readonly servers: readonly string[],
    readonly nowMs: () => number,
  ) {}

  get all(): readonly FollowedId[] {
    return [...this.#byId.values()];
  }

  get(id: number): FollowedId | undefined {
    return this.#byId.get(id);
  }

  add(id: number, key: string): FollowedId {
    const followed = new FollowedId(id, key, this.nowMs());
    this.#byId.set(id, followed);
    return followed;
  }

  /** A listing may read within a transaction. The handler of a webhook reads at the same nodes, but asks for its own id. */
  #servesListing({ node, kind, isRead }: Exchange, askedIds: readonly number[]): boolean {
    if (this.openReads === 0 || !this.servers.includes(node)) return false;

    const hasOpenWebhook = askedIds.some((id) => (this.#byId.get(id)?.openWebhooks ?? 0) > 0);
    return isRead ? !hasOpenWebhook : endOfReads.test(kind);
  }

  /** Notes that an exchange is a step of these ids. Returns the first hit that is due at it. */
  see(exchange: Exchange, ids: readonly number[], hasRequest: boolean): Aim | undefined {
    if (this.#servesListing(exchange, hasRequest ? ids : [])) return undefined;

    const aims = ids.flatMap((id) => {
      const target = this.#byId.get(id);
      const hit = target?.take(exchange, hasRequest, this.nowMs());
      return target === undefined || hit === undefined ? [] : { ...hit, target };
    });
    const [first] = aims;
    const targets = aims.filter(({ how }) => how === first?.how).map(({ target }) => target);
    return first && { step: first.step, how: first.how, targets };
  }

  /**
   * Notes that a hit has landed at an exchange of the ids `idsOfRequest`, and what it does to other ids than its targets. A broken
   * connection may have been that of any id at the node. But only the request's own ids, and those at a killed node, certainly feel the hit.
   */
  land(
    { targets, how }: Aim,
    { node, server }: Exchange,
    idsOfRequest: readonly number[],
    isUnderWay: (followed: FollowedId) => boolean,
  ): void {
    const breaksConnection = server !== outsideServer && ["request-lost", "answer-lost", "held"].includes(how);
    for (const other of this.all.filter((followed) => !targets.includes(followed) && isUnderWay(followed))) {
      const isAtNode = other.nodes.has(node);
      other.isOverrun ||= idsOfRequest.includes(other.id) || (isKill(how) && isAtNode);
      other.isStruck ||= other.isOverrun || (breaksConnection && isAtNode);
    }

    for (const target of targets) target.noteHit(this.nowMs());
    if (isKill(how)) for (const followed of this.all) followed.nodes.delete(node);
  }
}
