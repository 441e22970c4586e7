// Judges locks on leases with fencing tokens. Each key is a lock. `lease-acquire` answers a token if it gets the lock
// (a "grant"), and null if not. `fenced-write` sends a token to a guarded resource, which answers whether it accepts
// it.
//
// A lease may expire while its holder goes on, so two clients may both believe that they hold the lock. That is
// correct. The guarantees are:
// - mutual exclusion: no other client gets the lock before its holder releases it or the lease can expire.
// - renewals: a lease lasts its whole length again from each renewal that was answered with true.
// - rising tokens: each holder gets a greater token than all earlier holders.
// - fencing: after a write with some token, no write with a smaller one is accepted.
// Source: https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html
import { plural } from "../../../common/index.js";
import {
  clockRateOf,
  sessionOf,
  some,
  speedIn,
  toArray,
  type Operation,
  type ReadonlyList,
} from "../../../history/index.js";
import {
  answers,
  clientOf,
  describeWith,
  endNs,
  keysIn,
  listsOf,
  maxShown,
  needsNormalSpeed,
  numberIn,
  resultOf,
  selectOperations,
  shapedModel,
  successfulOperations,
  takes,
  unknownUnless,
  violationAt,
  yesOrNo,
  type CheckerResult,
  type Clock,
  type Recorded,
  type Violation,
} from "../../../checker/index.js";
import { certainShareOfTtl } from "./time-to-live.js";

const name = "lease";

/** A grant, a renewal or a fenced write, with its token. */
interface TokenUse {
  readonly operation: Operation;
  readonly token: number;
  /**
   * No greater token may be answered before this time. For a grant or a renewal, it is the earliest moment at which the
   * lease can have ended. For a write, it is the call.
   */
  readonly untilNs: number;
}

const ttlMsOf = ({ input }: Operation): number => numberIn(input, "ttl_ms") ?? 0;

/**
 * Finds the uses for which a greater token was answered before their `untilNs`. Returns each as a pair with that use of
 * the greater token. Only uses for which `canBeGreater` is true can be the greater one.
 */
function afterGreaterToken(uses: readonly TokenUse[], canBeGreater: (greater: TokenUse) => boolean = () => true) {
  const pairs: (readonly [greater: TokenUse, smaller: TokenUse])[] = [];
  const byFallingToken = uses.toSorted((one, other) => other.token - one.token);
  let earliestGreater: TokenUse | null = null;
  for (const usesOfToken of Map.groupBy(byFallingToken, ({ token }) => token).values()) {
    for (const use of usesOfToken)
      if (earliestGreater !== null && endNs(earliestGreater.operation) < use.untilNs)
        pairs.push([earliestGreater, use]);
    for (const use of usesOfToken.filter(canBeGreater))
      if (earliestGreater === null || endNs(use.operation) < endNs(earliestGreater.operation)) earliestGreater = use;
  }
  return pairs.reverse();
}

/** Finds the grants whose leases certainly overlap that of an earlier grant, and returns each with that earlier one. */
function overlapping(grants: readonly TokenUse[]) {
  const pairs: (readonly [earlier: TokenUse, later: TokenUse])[] = [];
  // Of the grants so far, the one whose lease certainly lasts until the latest time.
  let longest: TokenUse | undefined;
  for (const grant of grants.toSorted((one, other) => endNs(one.operation) - endNs(other.operation))) {
    if (longest !== undefined && leasesOverlap([longest, grant])) pairs.push([longest, grant]);
    if (longest === undefined || grant.untilNs > longest.untilNs) longest = grant;
  }
  return pairs;
}

/** Whether each of two grants was answered before the lease of the other can have ended. */
const leasesOverlap = ([first, second]: readonly [TokenUse, TokenUse]): boolean =>
  endNs(first.operation) < second.untilNs && endNs(second.operation) < first.untilNs;

/** Whether two grants are one lease: a holder that acquires the lock again may get the token that it already has. */
const isSameLease = ([first, second]: readonly [TokenUse, TokenUse]): boolean =>
  first.token === second.token &&
  (first.operation.process === second.operation.process ||
    sessionOf(first.operation) === sessionOf(second.operation)) &&
  leasesOverlap([first, second]);

/** Says which guarantee two conflicting grants break. */
function grantViolation(pair: readonly [TokenUse, TokenUse], clock?: Clock): Violation {
  const [first, second] = pair;
  const message = describeWith(clock, (at) => {
    const both = pair
      .map(({ operation, token }) => `${clientOf(operation)} got the lock with token ${token} ${at(operation)}`)
      .join(", and ");
    if (leasesOverlap(pair))
      return `Mutual exclusion broke: ${both}, though neither lease can have ended before the other began.`;
    const why = first.token === second.token ? "" : ", though its lease cannot have ended before the other began";
    return `Fencing tokens did not rise: ${both}${why}.`;
  });

  const operations = [first.operation, second.operation];
  return violationAt(
    leasesOverlap(pair) ? "lock held twice" : "token not rising",
    [name, "grants"],
    operations,
    message,
  );
}

function fencingViolation([newer, old]: readonly [TokenUse, TokenUse], clock?: Clock): Violation {
  const message = describeWith(
    clock,
    (at) =>
      `Fencing broke: a write with token ${old.token} by ${clientOf(old.operation)} began ${at(old.operation, "call")} and was accepted, though a write with token ${newer.token} had been accepted ${at(newer.operation)}.`,
  );
  return violationAt("stale token accepted", [name, "writes"], [newer.operation, old.operation], message);
}

/**
 * Finds the leases that ended although a renewal still held. The end shows as a refused renewal of the same token, or
 * as the grant of a greater token.
 */
function endedEarly(operations: ReadonlyList<Operation>, renewals: readonly TokenUse[], clock?: Clock): Violation[] {
  const endsLease = (token: number, { function: called, input, output }: Operation): boolean =>
    called === "lease-renew" ? output === false && numberIn(input, "token") === token : Number(output ?? token) > token;
  // The grants, which answer a token, and the refused renewals, which answer false.
  const grantsAndRefusals = toArray(successfulOperations(operations, "lease-acquire", "lease-renew"))
    .filter(({ output }) => output !== null && output !== true)
    .sort((one, other) => endNs(one) - endNs(other));

  return [...Map.groupBy(renewals, ({ token }) => token)].flatMap(([token, ofToken]) => {
    const end = grantsAndRefusals.find((change) => endsLease(token, change));
    const renewal = end === undefined ? undefined : ofToken.findLast(({ untilNs }) => endNs(end) < untilNs)?.operation;
    if (end === undefined || renewal === undefined) return [];

    const outcome =
      end.output === false ? "was told that it had ended" : `got the lock with token ${Number(end.output)}`;
    const message = describeWith(
      clock,
      (at) =>
        `A renewed lease ended early: ${clientOf(renewal)} renewed the lease of token ${token} for ${ttlMsOf(renewal)} ms, in a call that began ${at(renewal, "call")} and succeeded, but ${clientOf(end)} ${outcome} ${at(end)}.`,
    );
    return violationAt("lease ended early", [name, "renewals"], [renewal, end], message);
  });
}

const isAccepted = ({ operation }: TokenUse): boolean => operation.output === true;

/** The leases of one lock. */
interface Leases {
  /** The acquires that got the lock, in order of token. */
  readonly grants: readonly TokenUse[];
  /** The successful renewals whose leases certainly lasted for some time. */
  readonly renewals: readonly TokenUse[];
  /** How many acquires did not get the lock. */
  readonly refused: number;
  /** How many leases expired: the grant of the next token was answered before any release of theirs had begun. */
  readonly expired: number;
}

/** Each grant, paired with the one that has the next token. */
const neighboursIn = (grants: readonly TokenUse[]) =>
  grants.slice(1).map((next, index) => [grants[index] ?? next, next] as const);

/** What is known of the clock by which the nodes measure leases. */
interface NodesClock {
  /** How many times as fast as the clock of the history it runs. */
  readonly rate: number;
  /** From this time on, a clock may be wrong, so no lease is certain to last beyond it. */
  readonly steadyUntilNs: number;
}

/** Works out how long each lease certainly lasted. */
function leasesOf(operations: ReadonlyList<Operation>, { rate, steadyUntilNs }: NodesClock): Leases {
  const released = selectOperations(operations, (called, outcome) => called === "lease-release" && outcome !== "fail");
  const releases = Map.groupBy(released, ({ input }) => input);
  // When the release of a lease began. A release that was over before the lease was requested belongs to an earlier
  // holder of the same token.
  const releasedNs = ({ token, operation }: Omit<TokenUse, "untilNs">): number =>
    releases.get(token)?.find((release) => endNs(release) >= operation.callNs)?.callNs ?? Infinity;

  const leaseOf = (operation: Operation, token: number): TokenUse => {
    const { callNs } = operation;
    // The lease may begin as soon as the request is sent, so its time to live counts from the call.
    const expiresNs = Math.min(callNs + (certainShareOfTtl * ttlMsOf(operation) * 1e6) / rate, steadyUntilNs);
    return { operation, token, untilNs: Math.max(callNs, Math.min(releasedNs({ token, operation }), expiresNs)) };
  };

  const attempts = toArray(successfulOperations(operations, "lease-acquire"));
  const grants = attempts
    .filter(({ output }) => output !== null)
    .map((operation) => leaseOf(operation, Number(operation.output)))
    .sort((one, other) => one.token - other.token);
  const renewals = toArray(successfulOperations(operations, "lease-renew"))
    .filter(({ output }) => output === true)
    .map((operation) => leaseOf(operation, numberIn(operation.input, "token") ?? 0))
    // A renewal that began after a clock fault is not certain to last for any time: the lease may seem to have ended
    // and still be renewed. Such a renewal promises nothing, and is left out.
    .filter(({ operation, untilNs }) => untilNs > operation.callNs);

  const expired = neighboursIn(grants).filter(([grant, next]) => endNs(next.operation) < releasedNs(grant)).length;
  return { grants, renewals, refused: attempts.length - grants.length, expired };
}

/** The violations of mutual exclusion and of rising tokens. `grants` are in order of token. */
function judgeGrants(grants: readonly TokenUse[], clock?: Clock): Violation[] {
  const heldTwice = overlapping(grants).filter((pair) => !isSameLease(pair));

  const sameToken = neighboursIn(grants).filter((pair) => pair[0].token === pair[1].token && !isSameLease(pair));
  const notRising = [...sameToken, ...afterGreaterToken(grants)];
  // A pair whose leases overlap would only repeat that the lock was held twice.
  const misordered = notRising.filter((pair) => heldTwice.length === 0 || !leasesOverlap(pair));

  const shown = [...heldTwice.slice(0, maxShown), ...misordered.slice(0, maxShown)];
  return shown.map((pair) => grantViolation(pair, clock));
}

/**
 * Judges the writes that began after a write with a greater token had been accepted. All of them must be refused, and
 * `fenced` in the result counts those that were.
 */
function judgeFencing(operations: ReadonlyList<Operation>, clock?: Clock) {
  const writes = toArray(successfulOperations(operations, "fenced-write")).map((operation): TokenUse => ({
    operation,
    token: Number(operation.input),
    untilNs: operation.callNs,
  }));
  const late = afterGreaterToken(writes, isAccepted);
  const unfenced = late.filter(([, old]) => isAccepted(old));

  const violations = unfenced.slice(0, maxShown).map((pair) => fencingViolation(pair, clock));
  return { violations, fenced: late.length - unfenced.length };
}

function judgeLock(operations: ReadonlyList<Operation>, nodesClock: NodesClock, clock?: Clock) {
  const { grants, renewals, refused, expired } = leasesOf(operations, nodesClock);
  const fencing = judgeFencing(operations, clock);

  const violations = [
    ...judgeGrants(grants, clock),
    ...endedEarly(operations, renewals, clock).slice(0, maxShown),
    ...fencing.violations,
  ];
  return { violations, granted: grants.length, refused, expired, fenced: fencing.fenced };
}

const unjudged = "mutual exclusion was not judged, because a clock fault may end a lease at any time";
const partlyJudged = "mutual exclusion was judged only until the first clock fault, which may end a lease at any time";

const assumedSteady =
  "the file's times were taken for nanoseconds, and its nemesis for complete: a clock that jumped unrecorded may end a lease early";

/** Matches the name of a fault of Jepsen that is known to leave the clocks alone, unless it also says "clock". */
const faultWithoutClock = /partition|kill|pause|resume|crash/;

/**
 * No request over a network is answered faster than this. So a shorter duration in a history shows that its times are
 * not in nanoseconds.
 */
const minLatencyNs = 20_000;

/**
 * Returns the time from which clocks may have been wrong, with advice on what the user can do about it. Returns null if
 * they never were. `isForeign` says that the history was not recorded by Minos.
 */
function firstClockFault(run: Recorded, isForeign: boolean) {
  const { faults, clock = "times" } = run;
  const { operations, others } = listsOf(run);
  const isImpossiblyFast = (operation: Operation): boolean => endNs(operation) - operation.callNs < minLatencyNs;
  if (clock !== "times" || (isForeign && some(operations, isImpossiblyFast)))
    return {
      fromNs: -Infinity,
      advice: "give each event a :time in nanoseconds, so that Minos can tell when a lease ends",
    };

  const clockFaultsNs = faults
    .filter(({ kind, isTolerated = false }) => kind.includes("clock") && !isTolerated)
    .map(({ requested }) => requested ?? -Infinity);
  if (clockFaultsNs.length > 0)
    return {
      fromNs: Math.min(...clockFaultsNs),
      advice:
        "let a client be refused the lock before the first clock fault, or keep the clock faults within what the system tolerates",
    };

  // A Jepsen history names many faults just `start`, which does not tell what they did. So every fault counts as a
  // clock fault, unless its name shows that it leaves the clocks alone.
  for (const event of isForeign ? others : []) {
    if (event.type !== "runner" || event.what !== "nemesis") continue;
    const fault = event.detail.function;
    if (fault.includes("clock") || !faultWithoutClock.test(fault))
      return { fromNs: event.time, advice: `pass --function ${fault}=ignored if the fault "${fault}" moved no clock` };
  }
  return null;
}

function check(run: Recorded): CheckerResult {
  const { operations, others } = listsOf(run);
  // A history that Minos has recorded begins with a header event. `others` are the events that belong to no operation.
  const isForeign = run.mode === "history" && others[0]?.type !== "header";
  const clockFault = firstClockFault(run, isForeign);
  const steadyUntilNs = clockFault?.fromNs ?? Infinity;
  const speed = speedIn(others);
  const rate = clockRateOf(speed);
  const judgeLocks = (nodesClock: NodesClock) =>
    keysIn(operations).map((key) => judgeLock(key.operations, nodesClock, run.clock));
  const locks = judgeLocks({ rate, steadyUntilNs });

  // Whether a client was refused a lock while the clocks were still right.
  const isContested = some(
    successfulOperations(operations, "lease-acquire"),
    (attempt) => attempt.output === null && endNs(attempt) < steadyUntilNs,
  );

  const counts = { granted: 0, refused: 0, expired: 0, fenced: 0 };
  for (const field of ["granted", "refused", "expired", "fenced"] as const)
    for (const lock of locks) counts[field] += lock[field];

  // At a higher speed, only those violations count that remain if every lease may end at any time.
  const allViolations = locks.flatMap((lock) => lock.violations);
  const violations =
    speed === undefined
      ? allViolations
      : judgeLocks({ rate, steadyUntilNs: -Infinity }).flatMap((lock) => lock.violations);

  // A valid result needs a history that has put each guarantee to the test.
  const unknown = [
    ...(speed === undefined ? [] : allViolations.map((violation) => needsNormalSpeed(speed, violation))),
    ...unknownUnless(
      isContested,
      clockFault === null ? "no client was refused a lock" : `${unjudged}: ${clockFault.advice}`,
    ),
    ...unknownUnless(counts.expired > 0, "no lock passed to another client because its lease expired"),
    ...unknownUnless(counts.fenced > 0, "no write with an old token followed an accepted write"),
  ];

  const warnings: string[] = [];
  if (isContested && clockFault !== null)
    warnings.push(isForeign ? `${partlyJudged}: ${clockFault.advice}` : partlyJudged);
  const reliesOnClocks = violations.some((found) => ["lock held twice", "lease ended early"].includes(found.class));
  if (isForeign && reliesOnClocks) warnings.push(assumedSteady);

  return {
    ...resultOf(name, violations, counts, violations.length > 0 ? [] : unknown),
    message: `Leases: ${counts.granted} granted, ${counts.refused} refused, ${counts.expired} ended without a release; the system refused ${plural(counts.fenced, "write")} with an old token.`,
    warnings,
  };
}

const tokenShape = "a token, which is an integer";
const trueOrFalse = answers((output) => typeof output === "boolean", "true or false");

export const lease = shapedModel(
  { name, question: "whether holders exclude each other, tokens rise, and writes with old tokens are refused", check },
  {
    "lease-acquire": takes(
      (input) => (numberIn(input, "ttl_ms") ?? 0) > 0,
      "{ttl_ms}",
      answers((output) => Number.isSafeInteger(output ?? 0), `null or ${tokenShape}`),
    ),
    // A release may say that its lease had already ended.
    "lease-release": takes(Number.isSafeInteger, tokenShape, yesOrNo),
    "lease-renew": takes(
      (input) => Number.isSafeInteger(numberIn(input, "token")) && (numberIn(input, "ttl_ms") ?? 0) > 0,
      "{token, ttl_ms}",
      trueOrFalse,
    ),
    "fenced-write": takes(Number.isSafeInteger, tokenShape, trueOrFalse),
  },
);
