// Remembers which kinds of requests each link has carried, and in which ways faults have hit them.
//
// Faults work in rounds. Within a round, each kind is hit once in each way, so a rare statement gets as many breaks as a
// frequent ping. Replicas send the same statements, and so share their rounds. The runs of a hunt share the first round.
import { createHash } from "node:crypto";
import { requestMoments } from "../../../history/index.js";
import type { RequestBreakage, RequestMoment, ServerError, Unreadable } from "../../../history/index.js";
import { isHitOfRequest, prefixOfHit, type DirectedLink } from "../../../cluster/index.js";
import type { SharedStates } from "../../../run/index.js";
import { momentOfBreakage } from "./events.js";

/** A link with more kinds than this has values in their names. Further ones are told apart only by their first words. */
const maxKindsOfLink = 300;
/** A kind that has not come for this long is no longer expected to. */
const recentMs = 10_000;

/** One request at one of its moments. */
export interface Sighting {
  readonly kind: string;
  readonly moment: RequestMoment;
  readonly connection: number;
  /** The ids that the request, or its transaction so far, has named. */
  readonly ids: readonly number[];
  /** Set if Minos knows one of the ids only by a key (keys.ts). It misses some keys, so other requests of the kind may lack ids. */
  readonly hasIdOfKey?: boolean;
  /** Whether the request, or its transaction so far, has found or changed something. */
  readonly hasData: boolean;
  /** The errors with which the real server could answer the request. An answer has none. */
  readonly errors?: readonly ServerError[];
  readonly unreadable?: Unreadable | undefined;
}

/** When a kind last came, and whether it has ever come with an id, or with data. */
interface LastSeen {
  timeMs: number;
  hadId: boolean;
  hadData: boolean;
  isRefusable: boolean;
}
const neverSeen: Readonly<LastSeen> = { timeMs: -Infinity, hadId: false, hadData: false, isRefusable: false };

/** The kinds of the links between two tiers. */
export class LinkKinds {
  readonly #lastSeen = new Map<string, Record<RequestMoment, LastSeen>>();
  /** For each way, the kinds that the present round has hit. A way has no entry during its first round. */
  readonly #laterRounds = new Map<RequestBreakage, Set<string>>();
  readonly #states = new Map<string, string>();
  /** For each kind, the requests of its retries that were hit (chooser.ts). */
  readonly hitRetries = new Map<string, Set<string>>();

  constructor(
    readonly name: string,
    private readonly hits: Set<string>,
    private readonly nowMs: () => number,
  ) {}

  has(kind: string): boolean {
    return this.#lastSeen.has(kind);
  }

  /** The kind under which a request counts. It is shortened if the link has too many. */
  bounded(kind: string): string {
    return this.#lastSeen.has(kind) || this.#lastSeen.size < maxKindsOfLink ? kind : `${kind.split(" ", 1)[0]} …`;
  }

  /** Notes a sighting, and returns whether it is the first of its kind and its moment. */
  note({ kind, moment, ids, hasIdOfKey = false, hasData, errors = [] }: Sighting): boolean {
    const moments = this.#lastSeen.get(kind) ?? { request: { ...neverSeen }, answer: { ...neverSeen } };
    this.#lastSeen.set(kind, moments);

    const seen = moments[moment];
    const isFirst = seen.timeMs === -Infinity;
    seen.timeMs = this.nowMs();
    seen.hadId ||= ids.length > 0 && !hasIdOfKey;
    seen.hadData ||= hasData;
    seen.isRefusable ||= errors.length > 0;
    return isFirst;
  }

  /** Whether others of its kind carry work, and this one does not. A poll that has found nothing is not worth a hit. */
  isIdle({ kind, moment, ids, hasData }: Sighting): boolean {
    const { hadId, hadData } = this.#lastSeen.get(kind)?.[moment] ?? neverSeen;
    if (ids.length > 0) return false;
    return hadId || (hadData && !hasData);
  }

  /** The kinds that have lately come at this moment. */
  recent(moment: RequestMoment): readonly string[] {
    return [...this.#lastSeen].filter(([, moments]) => this.#isRecent(moments[moment].timeMs)).map(([kind]) => kind);
  }

  /** The kinds that have lately come, and that can be broken in this way. */
  breakable(how: RequestBreakage): readonly string[] {
    const kinds = this.recent(momentOfBreakage[how]);
    return how === "error-answer" ? kinds.filter((kind) => this.#lastSeen.get(kind)?.request.isRefusable) : kinds;
  }

  /** Whether the link has lately carried work, and will probably carry more. */
  get expectsIds(): boolean {
    return requestMoments.some((moment) => this.recent(moment).some((kind) => this.carriesIds(kind)));
  }

  /** How many of the kinds that have lately come were never hit in this way. */
  neverHitCount(how: RequestBreakage): number {
    return this.breakable(how).filter((kind) => !this.wasEverHit(kind, how)).length;
  }

  carriesIds(kind: string): boolean {
    return Object.values(this.#lastSeen.get(kind) ?? {}).some(({ hadId }) => hadId);
  }

  /** Whether this run or another one of its hunt has hit the kind in this way. */
  wasEverHit(kind: string, how: RequestBreakage): boolean {
    return this.hits.has(this.#stateOf(kind, how));
  }

  wasHitInRound(kind: string, how: RequestBreakage): boolean {
    return this.#laterRounds.get(how)?.has(kind) ?? this.wasEverHit(kind, how);
  }

  noteHit(kind: string, how: RequestBreakage): void {
    this.hits.add(this.#stateOf(kind, how));
    this.#laterRounds.get(how)?.add(kind);
  }

  beginRound(how: RequestBreakage): void {
    this.#laterRounds.set(how, new Set());
  }

  #isRecent(timeMs: number): boolean {
    return this.nowMs() - timeMs < recentMs;
  }

  /** A state holds only a hash of the kind, because nothing masks the file of the states. */
  #stateOf(kind: string, how: RequestBreakage): string {
    const hash =
      this.#states.get(kind) ?? createHash("sha256").update(`${this.name} ${kind}`).digest("hex").slice(0, 12);
    this.#states.set(kind, hash);
    return `${prefixOfHit}${hash} ${how}`;
  }
}

/** The kinds of all links of a run. */
export class RequestKinds {
  /** The run sets this if it is a part of a hunt. */
  shared: SharedStates | null = null;
  /** How often the requests of each id were hit. */
  readonly hitsById = new Map<number, number>();
  readonly #links = new Map<string, LinkKinds>();
  readonly #hits = new Set<string>();

  /** `tiers` gives the tier of each node that has replicas. */
  constructor(
    private readonly tiers: Readonly<Record<string, string>> = {},
    readonly nowMs: () => number = () => performance.now(),
  ) {}

  tierOf(node: string): string {
    return this.tiers[node] ?? node;
  }

  of({ from, to }: DirectedLink): LinkKinds {
    const name = `${this.tierOf(from)}>${this.tierOf(to)}`;
    const kinds = this.#links.get(name) ?? new LinkKinds(name, this.#hits, this.nowMs);
    this.#links.set(name, kinds);
    return kinds;
  }

  /** Tells the other runs of the hunt what this one has hit, and learns what they have. */
  share(): void {
    try {
      const known = this.shared?.read() ?? new Map<string, number>();
      const news = [...this.#hits].filter((state) => !known.has(state));
      if (news.length > 0) this.shared?.add(news);
      for (const state of known.keys()) if (isHitOfRequest(state)) this.#hits.add(state);
    } catch {
      // Without the shared file, some kinds are merely hit twice. The run reports that error at its end.
    }
  }
}
