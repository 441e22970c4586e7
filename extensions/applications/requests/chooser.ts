// Decides which requests of a link a fault hits.
//
// A break costs the caller a new connection, and often a pause of seconds. If the next break came at once, it would hit
// the login or a ping, and the caller would never get to its work. So after each break, the chooser waits until the link
// has *resumed its work*, and then takes the most valuable kind that the round (kinds.ts) has not hit:
//
//   BRPOP ✕   login  PING  BRPOP  HSET  HDEL   BRPOP  HSET ✕   login  PING  BRPOP  HSET  HDEL   BRPOP  HSET  HDEL ✕
//
// Some libraries survive one break, and fail if their retry breaks too. So once a kind has had a single break, half of its later
// ones are followed by a second, which goes through the requests of the retry in turn:
//
//   UPDATE ✕  login ✕        …        UPDATE ✕  login  BEGIN ✕        …        UPDATE ✕  login  BEGIN  INSERT ✕
import type { Random } from "../../../common/index.js";
import { type RequestBreakage, type ServerError } from "../../../history/index.js";
import type { DirectedLink } from "../../../cluster/index.js";
import type { LinkKinds, Sighting } from "./kinds.js";
import { isWrite } from "./protocols/sql.js";
import type { RequestTrace } from "./trace.js";
import { momentOfBreakage } from "./events.js";

/** For how long a link must have worked again before a request is hit. */
const waitsMs = {
  /** This lets a retry get through, and keeps the number of unknown outcomes small. */
  least: 60,
  /** An error costs the caller no pause for a new connection, so it would otherwise fail most of the submits. */
  afterError: 1_000,
  /** A kind gives way for this long to a more valuable one, which may never come. */
  forBetterKind: 400,
  /** A kind gives way for longer to one that the plan names or that was never hit, and in a fault with a single hit. */
  forWantedKind: 1_500,
  /** If only kinds that were already hit have come for this long, the round is over. */
  forNextRound: 250,
};
/** A link that should carry ids, and carries only other requests for this long, counts as working all the same. */
const maxResumeMs = 2_000;
/** A link without ids works again after this many requests and answers, which is more than most logins take. */
const sightingsToResume = 8;
/** An application may rightly give up after a few tries. So neither an id nor a reconnect gets more hits than this. */
const maxHitsInRow = 2;
/** A retry is expected within this time, and within so many requests and answers. */
const retryLimits = { ms: 5_000, sightings: 40 };

export interface Choice {
  readonly how: RequestBreakage;
  /** Whether the request belongs to the retry after an earlier break. */
  readonly isRetry: boolean;
  /** Whether the kind has never been hit in this way. A plan names a kind to repeat a hit, so that is never the first. */
  readonly isFirst: boolean;
}

export interface ChooserOptions {
  readonly trace: RequestTrace;
  readonly link: DirectedLink;
  /** The ways in which the fault breaks requests. */
  readonly breakages: readonly RequestBreakage[];
  /** The kinds that come before all others. The beginning of a kind is enough. */
  readonly wanted?: readonly string[] | undefined;
  /** The only error with which requests are answered. */
  readonly error?: ServerError | undefined;
  readonly random: Random;
}

interface Wanted {
  /** The beginning of a kind, in lower case. */
  readonly start: string;
  readonly how: RequestBreakage;
  readonly isSubstitute?: boolean;
}

interface AwaitedRetry {
  readonly broken: Sighting;
  /** The connections with greater numbers were opened after the break. */
  readonly lastConnection: number;
  readonly untilMs: number;
  sightings: number;
}

export class RequestChooser {
  readonly #kinds: LinkKinds;
  /** The kinds that the plan names, each with the ways in which this fault has not hit it yet. */
  #wanted: readonly Wanted[];
  #retries: readonly AwaitedRetry[] = [];
  /** What the link has carried since the last break, or since the start of the fault, which resets its connections. */
  #sinceBreak: { firstMs: number; sightings: number; resumedMs: number | null } | null = null;
  #hitsInRow = 0;
  #hasGivenError = false;
  /** A request without an id may belong to the job that was named last, so its hit counts for that job. */
  #latestIds: readonly number[] = [];
  /** How often each kind has passed in each way since the last hit. */
  readonly #passCounts = new Map<string, number>();

  constructor(private readonly options: ChooserOptions) {
    const { trace, link, breakages, wanted = [] } = options;
    this.#kinds = trace.kinds.of(link);
    this.#wanted = wanted.flatMap((start) => breakages.map((how) => ({ start: start.toLowerCase(), how })));
  }

  /** Call this for each request and each answer. Returns how to break it, or null if it passes. */
  choose(sighting: Sighting): Choice | null {
    const { trace, breakages } = this.options;
    const workedMs = this.#noteProgress(sighting);

    const how = breakages.find((breakage) => this.#canBreak(sighting, breakage));
    if (sighting.ids.length > 0) this.#latestIds = sighting.ids;
    const isSpared = this.#latestIds.some((id) => (trace.kinds.hitsById.get(id) ?? 0) >= maxHitsInRow);
    if (how === undefined || isSpared || this.#hitsInRow >= maxHitsInRow || this.#kinds.isIdle(sighting)) return null;

    const isRetry = this.#takesAsRetry(sighting, how);
    if (!isRetry && !this.#isDue(sighting.kind, how, workedMs)) return null;

    const isNamed = this.#wanted.some((wanted) => isWanted(wanted, sighting.kind, how));
    const choice = { how, isRetry, isFirst: !isNamed && !this.#kinds.wasEverHit(sighting.kind, how) };
    this.#noteHit(sighting, choice);
    return choice;
  }

  #canBreak({ moment, errors = [] }: Sighting, how: RequestBreakage): boolean {
    if (how !== "error-answer") return momentOfBreakage[how] === moment;
    return errors.some((error) => error === (this.options.error ?? error));
  }

  /** Returns for how long the link has worked since its last break, or null if it has not resumed its work. */
  #noteProgress({ ids }: Sighting): number | null {
    const nowMs = this.options.trace.kinds.nowMs();
    this.#sinceBreak ??= { firstMs: nowMs, sightings: 0, resumedMs: null };
    const progress = this.#sinceBreak;
    progress.sightings += 1;

    if (progress.resumedMs === null) {
      const hasWork = ids.length > 0 || (!this.#kinds.expectsIds && progress.sightings >= sightingsToResume);
      if (!hasWork && nowMs - progress.firstMs < maxResumeMs) return null;
      progress.resumedMs = nowMs;
    }

    const workedMs = nowMs - progress.resumedMs;
    if (workedMs >= waitsMs.least) this.#hitsInRow = 0;
    return workedMs;
  }

  #isDue(kind: string, how: RequestBreakage, workedMs: number | null): boolean {
    if (this.#wanted.some((wanted) => isWanted(wanted, kind, how))) return true;

    // Time alone does not show that the other kinds have had their chance, because a poller is mostly idle. They have had
    // it when this kind comes a second time.
    const passCount = this.#passCounts.get(`${how} ${kind}`) ?? 0;
    const hasWorkedFor = (ms: number): boolean => workedMs !== null && workedMs >= ms;
    const hasGivenWayFor = (ms: number): boolean => passCount > 0 && hasWorkedFor(ms);
    if (hasWorkedFor(waitsMs.least)) this.#passCounts.set(`${how} ${kind}`, passCount + 1);

    const showsWork = this.#kinds.carriesIds(kind) || !this.#kinds.expectsIds;
    if (this.#wanted.length > 0 && showsWork && hasGivenWayFor(waitsMs.forWantedKind)) this.#giveUpWanted();
    if (this.#wanted.length > 0) return false;

    // Some kinds come only while the caller connects or recovers, so a kind's first hit need not wait for the work.
    const isNew = !this.#kinds.wasEverHit(kind, how);
    if (!isNew && !hasWorkedFor(this.#hasGivenError ? waitsMs.afterError : waitsMs.least)) return false;

    // Some kinds come only on a connection that has lived for a while, which quick repeats would never allow.
    const awaitsNewKind = !isNew && this.options.breakages.some((way) => this.#kinds.neverHitCount(way) > 0);
    const patienceMs = awaitsNewKind || how === "caller-killed" ? waitsMs.forWantedKind : waitsMs.forBetterKind;
    const givesWayMs = this.#hasBetterKind(kind, how) ? patienceMs : 0;
    if (!this.#kinds.wasHitInRound(kind, how)) return givesWayMs === 0 || hasGivenWayFor(givesWayMs);

    // The kinds that the round still lacks may have had to give way once, and get another chance.
    const minPasses = givesWayMs === 0 ? 1 : 2;
    if (passCount >= minPasses && hasWorkedFor(givesWayMs + waitsMs.forNextRound)) this.#beginRound();
    return false;
  }

  /** A statement may have been reworded and still have its bug. So the most similar kind gets one chance in its place. */
  #giveUpWanted(): void {
    this.#passCounts.clear();
    this.#wanted = this.#wanted.flatMap(({ start, how, isSubstitute }) => {
      const similar = isSubstitute ? undefined : mostSimilar(start, this.#kinds.breakable(how));
      return similar === undefined ? [] : { start: similar.toLowerCase(), how, isSubstitute: true };
    });
  }

  /** The lower its rank, the more a kind is worth a hit. Kinds that were never hit come first, and then those with ids. */
  #rankOf(kind: string, how: RequestBreakage): number {
    const carriesIds = this.#kinds.carriesIds(kind);
    // An ORM sends dozens of reads for each write, and its writes often name a job only by the number of its row.
    if (!this.#kinds.wasEverHit(kind, how)) return carriesIds || isWrite(kind) ? 0 : 1;
    return carriesIds && !this.#kinds.wasHitInRound(kind, how) ? 2 : 3;
  }

  #hasBetterKind(kind: string, how: RequestBreakage): boolean {
    const rank = this.#rankOf(kind, how);
    return this.options.breakages.some((way) =>
      this.#kinds.breakable(way).some((other) => this.#rankOf(other, way) < rank),
    );
  }

  #beginRound(): void {
    for (const how of this.options.breakages) this.#kinds.beginRound(how);
  }

  /** Whether the request is the next one of a retry to be hit. If so, that retry is no longer awaited. */
  #takesAsRetry(sighting: Sighting, how: RequestBreakage): boolean {
    const nowMs = this.options.trace.kinds.nowMs();
    this.#retries = this.#retries.filter(
      ({ untilMs, sightings }) => nowMs < untilMs && sightings < retryLimits.sightings,
    );
    const retry = this.#retries.findLast((awaited) => belongsTo(awaited, sighting));
    if (retry === undefined) return false;

    const { hitRetries } = this.#kinds;
    const hit = hitRetries.get(retry.broken.kind) ?? new Set();
    hitRetries.set(retry.broken.kind, hit);
    retry.sightings += 1;

    const request = `${how} ${sighting.kind}`;
    if (hit.has(request)) {
      // A whole retry has passed without a new request, so the next one is broken from its start again.
      if (retry.sightings === retryLimits.sightings) hit.clear();
      return false;
    }

    hit.add(request);
    this.#retries = this.#retries.filter((awaited) => awaited !== retry);
    return true;
  }

  #noteHit(sighting: Sighting, { how, isRetry, isFirst }: Choice): void {
    const { trace, random } = this.options;
    const { hitsById, nowMs } = trace.kinds;

    this.#kinds.noteHit(sighting.kind, how);
    for (const id of this.#latestIds) hitsById.set(id, (hitsById.get(id) ?? 0) + 1);
    this.#wanted = this.#wanted.filter((wanted) => !isWanted(wanted, sighting.kind, how));
    this.#sinceBreak = null;
    this.#passCounts.clear();
    this.#hitsInRow += 1;
    this.#hasGivenError = how === "error-answer";

    // A second break can also hide a bug, such as a retry that writes twice. So half of the retries pass.
    if (isRetry || isFirst || random.chance(0.5)) return;
    const retry = {
      broken: sighting,
      lastConnection: trace.nextNumber(),
      untilMs: nowMs() + retryLimits.ms,
      sightings: 0,
    };
    this.#retries = [...this.#retries, retry];
  }
}

const isWanted = (wanted: Wanted, kind: string, how: RequestBreakage): boolean =>
  wanted.how === how && kind.toLowerCase().startsWith(wanted.start);

/** A retry names the id of the broken request. Where ids cannot tell, it has the same kind, or a new connection. */
function belongsTo({ broken, lastConnection }: AwaitedRetry, { ids, kind, connection }: Sighting): boolean {
  if (ids.length > 0 && broken.ids.length > 0) return ids.some((id) => broken.ids.includes(id));
  return connection > lastConnection || kind === broken.kind;
}

/** The kind that has the greatest share of its words in common with a text (the Jaccard index), if any has one. */
function mostSimilar(text: string, kinds: readonly string[]): string | undefined {
  const wordsOf = (kind: string): ReadonlySet<string> => new Set(kind.toLowerCase().match(/\w+/g));
  const similarityOf = (kind: string): number => {
    const unionSize = wordsOf(`${text} ${kind}`).size;
    return (wordsOf(text).size + wordsOf(kind).size - unionSize) / unionSize;
  };

  const similar = kinds.filter((kind) => similarityOf(kind) > 0);
  return similar.toSorted((first, second) => similarityOf(second) - similarityOf(first))[0];
}
