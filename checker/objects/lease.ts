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
import { some, toArray, type Operation, type Sequence } from "../../history/index.js";
import type { Recorded } from "../common/judge-input.js";
import { successfulOperations, keysIn, selectOperations } from "../common/keys.js";
import { sequencesOf } from "../common/packed-run.js";
import { answers, shapedModel, takes, yesOrNo } from "../common/shapes.js";
import { groupBy, numberIn } from "../common/values.js";
import { resultOf, violationAt, type CheckerResult, type Violation } from "../common/verdict.js";
import type { Clock } from "../explain/moments.js";
import { endNs, maxShown, unknownUnless, clientOf, describeWith } from "./common.js";

const name = "lease";

/**
 * A lease certainly lasts this share of its time to live, because a server's clock may run faster than that of Minos.
 */
const certainShareOfTtl = 0.9;

/** A grant, a renewal or a fenced write, with its token. */
interface TokenUse {
  readonly operation: Operation;
  readonly token: number;
  /** No greater token may be answered before this time. For a grant, it is the earliest end of its lease. */
  readonly untilNs: number;
}

const ttlMsOf = ({ input }: Operation): number => numberIn(input, "ttl_ms") ?? 0;

/**
 * Pairs each use with one of a greater token that was answered before its `untilNs`, and for which `counts` is true.
 */
function overtaken(uses: readonly TokenUse[], counts: (greater: TokenUse) => boolean = () => true) {
  const pairs: (readonly [greater: TokenUse, smaller: TokenUse])[] = [];
  const falling = uses.toSorted((one, other) => other.token - one.token);
  let first: TokenUse | null = null;
  for (const same of groupBy(falling, ({ token }) => token).values()) {
    for (const use of same) if (first !== null && endNs(first.operation) < use.untilNs) pairs.push([first, use]);
    for (const use of same.filter(counts))
      if (first === null || endNs(use.operation) < endNs(first.operation)) first = use;
  }
  return pairs.reverse();
}

/** Pairs each grant with an earlier one whose lease certainly overlaps its own. */
function overlapping(grants: readonly TokenUse[]) {
  const pairs: (readonly [earlier: TokenUse, later: TokenUse])[] = [];
  let longest: TokenUse | undefined;
  for (const grant of grants.toSorted((one, other) => endNs(one.operation) - endNs(other.operation))) {
    if (longest !== undefined && overlap([longest, grant])) pairs.push([longest, grant]);
    if (longest === undefined || grant.untilNs > longest.untilNs) longest = grant;
  }
  return pairs;
}

/** Whether each of two grants was answered before the lease of the other can have ended. */
const overlap = ([first, second]: readonly [TokenUse, TokenUse]): boolean =>
  endNs(first.operation) < second.untilNs && endNs(second.operation) < first.untilNs;

/** A holder that asks again may get the lease that it has. */
const isRenewal = ([first, second]: readonly [TokenUse, TokenUse]): boolean =>
  first.token === second.token && first.operation.process === second.operation.process && overlap([first, second]);

/** Says which guarantee two conflicting grants break. */
function grantViolation(pair: readonly [TokenUse, TokenUse], clock?: Clock): Violation {
  const [first, second] = pair;
  const message = describeWith(clock, (at) => {
    const both = pair
      .map(({ operation, token }) => `${clientOf(operation)} got the lock with token ${token} ${at(operation)}`)
      .join(", and ");
    if (overlap(pair))
      return `Mutual exclusion broke: ${both}, though neither lease can have ended before the other began.`;
    const why = first.token === second.token ? "" : ", though its lease cannot have ended before the other began";
    return `Fencing tokens did not rise: ${both}${why}.`;
  });

  const operations = [first.operation, second.operation];
  return violationAt(overlap(pair) ? "lock held twice" : "token not rising", [name, "grants"], operations, message);
}

function fencingViolation([newer, old]: readonly [TokenUse, TokenUse], clock?: Clock): Violation {
  const message = describeWith(
    clock,
    (at) =>
      `Fencing broke: a write with token ${old.token} by ${clientOf(old.operation)} began ${at(old.operation, "call")} and was accepted, though a write with token ${newer.token} had been accepted ${at(newer.operation)}.`,
  );
  return violationAt("stale token accepted", [name, "writes"], [newer.operation, old.operation], message);
}

/** Finds the first answer that shows the end of a lease while one of its renewals still held. */
function endedEarly(operations: Sequence<Operation>, renewals: readonly TokenUse[], clock?: Clock): Violation[] {
  const endsLease = (token: number, { function: called, input, output }: Operation): boolean =>
    called === "lease-renew" ? output === false && numberIn(input, "token") === token : Number(output ?? token) > token;
  const changes = toArray(successfulOperations(operations, "lease-acquire", "lease-renew"))
    .filter(({ output }) => (output ?? true) !== true)
    .sort((one, other) => endNs(one) - endNs(other));

  return [...groupBy(renewals, ({ token }) => token)].flatMap(([token, ofToken]) => {
    const end = changes.find((change) => endsLease(token, change));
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

/** Judges one lock. From `steadyUntilNs` on, a clock may be wrong, so any lease may end at any time. */
function judgeLock(operations: Sequence<Operation>, steadyUntilNs: number, clock?: Clock) {
  const released = selectOperations(operations, (called, outcome) => called === "lease-release" && outcome !== "fail");
  const releases = groupBy(released, ({ input }) => input);
  // A release that was over before the call belongs to an earlier holder of the same token.
  const releasedNs = ({ token, operation }: Omit<TokenUse, "untilNs">): number =>
    releases.get(token)?.find((release) => endNs(release) >= operation.callNs)?.callNs ?? Infinity;
  const leaseOf = (operation: Operation, token: number): TokenUse => {
    const { callNs } = operation;
    // The lease may begin as soon as the request is sent.
    const expiresNs = Math.min(callNs + certainShareOfTtl * ttlMsOf(operation) * 1e6, steadyUntilNs);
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
    // After a clock fault, a lease may even end and come back.
    .filter(({ operation, untilNs }) => untilNs > operation.callNs);
  const neighbours = grants.slice(1).map((next, index) => [grants[index] ?? next, next] as const);

  const writes = toArray(successfulOperations(operations, "fenced-write")).map((operation): TokenUse => ({
    operation,
    token: Number(operation.input),
    untilNs: operation.callNs,
  }));
  const late = overtaken(writes, isAccepted);
  const unfenced = late.filter(([, old]) => isAccepted(old));

  const repeated = neighbours.filter((pair) => pair[0].token === pair[1].token && !isRenewal(pair));
  const conflicts = [...repeated, ...overtaken(grants)];
  const heldTwice = overlapping(grants).filter((pair) => !isRenewal(pair));
  const misordered = conflicts.filter((pair) => heldTwice.length === 0 || !overlap(pair));

  return {
    violations: [
      ...[...heldTwice.slice(0, maxShown), ...misordered.slice(0, maxShown)].map((pair) => grantViolation(pair, clock)),
      ...endedEarly(operations, renewals, clock).slice(0, maxShown),
      ...unfenced.slice(0, maxShown).map((pair) => fencingViolation(pair, clock)),
    ],
    granted: grants.length,
    refused: attempts.length - grants.length,
    expired: neighbours.filter(([grant, next]) => endNs(next.operation) < releasedNs(grant)).length,
    fenced: late.length - unfenced.length,
  };
}

const unjudged = "mutual exclusion was not judged, because a clock fault may end a lease at any time";
const partlyJudged = "mutual exclusion was judged only until the first clock fault, which may end a lease at any time";

const assumedSteady =
  "the file's times were taken for nanoseconds, and its nemesis for complete: a clock that jumped unrecorded may end a lease early";

/** No request over a network is answered faster, so a shorter duration shows that the times are not in nanoseconds. */
/** Matches the name of a fault of Jepsen that is known to leave the clocks alone, unless it also says "clock". */
const faultWithoutClock = /partition|kill|pause|resume|crash/;

const minLatencyNs = 20_000;

/**
 * When clocks may first have been wrong, and what the user can do about it. Null if they never were.
 * `isForeign` says that the history was not recorded by Minos.
 */
function firstClockFault(run: Recorded, isForeign: boolean) {
  const { faults, clock = "times" } = run;
  const { operations, others } = sequencesOf(run);
  if (
    clock !== "times" ||
    (isForeign && some(operations, (operation) => endNs(operation) - operation.callNs < minLatencyNs))
  )
    return { fromNs: -Infinity, advice: "the length of a lease needs a :time in nanoseconds on each event" };

  const movedNs = faults
    .filter(({ kind, isTolerated = false }) => kind.includes("clock") && !isTolerated)
    .map(({ requested }) => requested ?? -Infinity);
  if (movedNs.length > 0)
    return {
      fromNs: Math.min(...movedNs),
      advice: "the history must show a refused client before the first clock fault, or the system must tolerate it",
    };

  // Jepsen calls many faults just `start`, so only some names rule a clock out.
  for (const event of isForeign ? others : []) {
    if (event.type !== "runner" || event.what !== "nemesis") continue;
    const fault = event.detail.function;
    if (fault.includes("clock") || !faultWithoutClock.test(fault))
      return { fromNs: event.time, advice: `say --function ${fault}=ignored if the fault "${fault}" moved no clock` };
  }
  return null;
}

function check(run: Recorded): CheckerResult {
  const { operations, others } = sequencesOf(run);
  const isForeign = run.mode === "history" && others[0]?.type !== "header";
  const clockFault = firstClockFault(run, isForeign);
  const steadyUntilNs = clockFault?.fromNs ?? Infinity;
  const locks = keysIn(operations).map((key) => judgeLock(key.operations, steadyUntilNs, run.clock));

  const isContested = some(
    successfulOperations(operations, "lease-acquire"),
    (attempt) => attempt.output === null && endNs(attempt) < steadyUntilNs,
  );

  const counts = { granted: 0, refused: 0, expired: 0, fenced: 0 };
  for (const field of ["granted", "refused", "expired", "fenced"] as const)
    for (const lock of locks) counts[field] += lock[field];
  const violations = locks.flatMap((lock) => lock.violations);

  // A valid result needs a history that has put each guarantee to the test.
  const unknown = [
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
    message: `Leases: ${counts.granted} granted, ${counts.refused} refused, ${counts.expired} ended without a release; ${counts.fenced} writes with an old token were refused.`,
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
