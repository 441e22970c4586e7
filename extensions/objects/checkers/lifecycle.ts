// Judges the whole life of data. Each key is a bucket, such as a table or a stream, and its entries are numbers that
// are never used again. Deleted entries must not return, and no others may vanish:
//
//   operations       |- put 7 -|                      |- clear -|
//   a listing    lacks 7 | either |     shows 7       |  either  |   lacks 7
//
// Each entry is judged by itself, so a clear need not be atomic, and no search is needed. An indeterminate operation
// never ends, which leaves the answer open until a listing has settled it. An entry may expire late, and on each
// replica at another time, so expiry fits no linearizable model. lifecycle-excuses.ts says when it may be gone.
import { plural } from "../../../common/index.js";
import { clockRateOf, filter, speedIn, type JsonValue, type Operation } from "../../../history/index.js";
import {
  answers,
  clientOf,
  describeWith,
  endNs,
  isMarkedAsFinal,
  keysIn,
  listsOf,
  maxShown,
  needsNormalSpeed,
  numberIn,
  recoveryNs,
  resultOf,
  shapedModel,
  show,
  takes,
  unknownUnless,
  violationAt,
  yesOrNo,
  type CheckerResult,
  type Clock,
  type Recorded,
  type Violation,
} from "../../../checker/index.js";
import {
  bucketOf,
  calledAfter,
  firstWithout,
  isPut,
  type Bucket,
  type Deletion,
  type Entry,
} from "./lifecycle-entries.js";
import { earliestExpiryNs, isExpiring, underReplicatedFromNs, type NodeClocks } from "./lifecycle-excuses.js";

const name = "lifecycle";
const earlyExpiry = "entry expired early";

interface Context {
  readonly bucket: Bucket;
  readonly clocks: NodeClocks;
  readonly clock: Clock | undefined;
  readonly isFinal: (listing: Operation) => boolean;
  /** Whether the whole system is known to be one node, so that one copy and one clock are behind all listings. */
  readonly isSingleNode: boolean;
}

/** What the listings have shown of an entry without a violation. */
type Fate = "kept" | "deleted" | "expired" | "unobserved";

const listingOf = (listing: Operation): string => `a listing of bucket ${show(listing.key)} by ${clientOf(listing)}`;

function judgeEntry(entry: Entry, context: Context): Violation | Fate {
  const { puts, removes, shownBy } = entry;
  const { bucket, clocks } = context;
  const [firstPut] = puts;
  const tooEarly = shownBy.find((listing) => endNs(listing) < (firstPut?.callNs ?? Infinity));
  if (tooEarly !== undefined) return entryFromNowhere(entry, tooEarly, context);
  if (firstPut === undefined) return "unobserved";

  // The first answer that proves the entry to exist is an acknowledgement, or a listing that shows it.
  const proof = [...puts, ...shownBy].reduce((first, other) => (endNs(other) < endNs(first) ? other : first));
  const missing = firstWithout(entry, endNs(proof), bucket);
  const deletions = [...removes, ...bucket.clearsAndDrops].filter(({ doneNs }) => doneNs >= firstPut.callNs);
  const causes = deletions.filter(({ operation }) => missing !== undefined && operation.callNs <= endNs(missing));
  const mayBeDeleted = causes.length > 0;
  if (missing !== undefined && !mayBeDeleted && endNs(missing) < earliestExpiryNs(puts, clocks))
    return lostEntry(entry, proof, missing, context);

  // After this time, no put can bring the entry back.
  const writtenNs = puts.length === 1 ? endNs(proof) : Math.max(...puts.map(endNs));
  for (const { operation, visibleNs } of deletions) {
    const [returned] = operation.callNs > writtenNs ? calledAfter(visibleNs, shownBy) : [];
    if (returned !== undefined) return returnedEntry(entry, [proof, operation, returned], context);
  }
  if (missing === undefined) return shownBy.length > 0 ? "kept" : "unobserved";

  const returned = missing.callNs > writtenNs ? showingAgain(entry, missing, causes, context) : undefined;
  if (returned !== undefined) return returnedEntry(entry, [proof, missing, returned], context);
  return mayBeDeleted ? "deleted" : "expired";
}

/**
 * Finds a listing that must not show the entry, because `missing` has shown it to be gone. `causes` are the deletions
 * that may have taken it. Nodes may disagree while a drop spreads. They may also let an entry expire by their own
 * clocks, so such an entry must stay away only from much later final reads, and only if all clocks were right. A single
 * node has nobody to disagree with.
 */
function showingAgain(
  { puts, shownBy }: Entry,
  missing: Operation,
  causes: readonly Deletion[],
  { clocks, isFinal, isSingleNode }: Context,
): Operation | undefined {
  if (puts.some(isExpiring)) {
    if (clocks.faults.length > 0 || clocks.rate === Infinity) return undefined;
    if (!isSingleNode) return [...calledAfter(endNs(missing) + recoveryNs, shownBy)].find(isFinal);
  }

  const drops = causes.filter(({ operation }) => operation.function === "bucket-drop");
  const haveDropsSpread = (listing: Operation): boolean =>
    isFinal(listing) || drops.every(({ visibleNs }) => listing.callNs > visibleNs);
  return [...calledAfter(endNs(missing), shownBy)].find(haveDropsSpread);
}

function entryFromNowhere({ id }: Entry, listing: Operation, { clock }: Context): Violation {
  const message = describeWith(
    clock,
    (at) =>
      `Entry ${id} was in ${listingOf(listing)} ${at(listing)}, although no put can have stored it there by then.`,
  );
  return violationAt("value from nowhere", [name, "listing"], [listing], message);
}

function lostEntry({ id, puts, shownBy }: Entry, proof: Operation, missing: Operation, { clock }: Context): Violation {
  const put = puts.findLast((candidate) => endNs(candidate) < missing.callNs) ?? proof;
  const lastSeen = shownBy.findLast((listing) => endNs(listing) < missing.callNs);
  const [seenAgain] = calledAfter(endNs(missing), shownBy);
  const wasPermanent = !puts.some(isExpiring) || (put === puts.at(-1) && !isExpiring(put));

  const message = describeWith(clock, (at) => {
    const lifetime = isExpiring(put) ? ` for ${numberIn(put.input, "ttl_ms")} ms` : "";
    const renewed = isExpiring(put) ? "extended" : "made permanent";
    const stored = isPut(put) ? `${put === puts[0] ? "stored" : renewed}${lifetime}` : "listed";
    const cannotExpire = wasPermanent ? "" : ", and its time cannot have been over";
    const again = seenAgain === undefined ? "" : ` It was listed again ${at(seenAgain)}.`;
    return `Entry ${id} was ${stored} ${at(put)}, but ${listingOf(missing)} lacked it ${at(missing)}. No client had deleted it${cannotExpire}.${again}`;
  });

  const loss = seenAgain === undefined ? "lost write" : "stale read";
  const operations = lastSeen === undefined ? [put, missing] : [put, lastSeen, missing];
  return violationAt(wasPermanent ? loss : earlyExpiry, [name, "listing"], operations, message);
}

/** How each function has ended an entry, or has shown its end. */
const endings: Readonly<Record<string, string>> = {
  "bucket-remove": "it was removed",
  "bucket-clear": "its bucket was emptied",
  "bucket-drop": "its bucket was dropped",
  "bucket-list": "a listing showed it to be gone",
};

function returnedEntry(
  { id }: Entry,
  operations: readonly [Operation, Operation, Operation],
  { clock }: Context,
): Violation {
  const [proof, ending, listing] = operations;
  const message = describeWith(
    clock,
    (at) =>
      `Entry ${id} existed ${at(proof)}, and ${endings[ending.function]} ${at(ending)}. But ${listingOf(listing)} that began ${at(listing, "call")} showed it.`,
  );
  return violationAt("deleted entry returned", [name, ending.function], operations, message);
}

function clocksOf(run: Recorded): NodeClocks {
  const { others } = listsOf(run);
  // Only a history of Minos certainly has its times in nanoseconds, and a record of each fault of a clock.
  const isOfMinos = run.mode !== "history" || others[0]?.type === "header";
  const faults = run.faults.filter(({ kind }) => kind.includes("clock"));
  return { rate: isOfMinos ? clockRateOf(speedIn(others)) : Infinity, faults };
}

/** The node that a client asks may pass a listing on, so the nodes that the operations name do not tell this. */
function hasSingleNode({ groups = [], nodes = [], routesTo = [] }: Recorded): boolean {
  const members = groups.flatMap((group) => group.members);
  return members.length > 0 && new Set([...members, ...nodes, ...routesTo]).size === 1;
}

/** Judges each entry of each bucket, and counts what that has shown. */
function judgeBuckets(run: Recorded, clocks: NodeClocks) {
  const lists = listsOf(run);
  const isFinal = (listing: Operation): boolean => isMarkedAsFinal(lists, listing);
  const isSingleNode = hasSingleNode(run);
  const violations: Violation[] = [];
  const counts = { listed: 0, expiring: 0, kept: 0, deleted: 0, expired: 0, unobserved: 0, excused_listings: 0 };

  for (const key of keysIn(lists.operations)) {
    const operations = [...filter(key.operations, ({ outcome }) => outcome !== "fail")];
    const writes = operations.filter((operation) => operation.function !== "bucket-list");
    const resizes = writes.filter((write) => write.function === "bucket-resize");
    const excusedFromNs = underReplicatedFromNs(resizes, run.faults);

    // The answer null says that a node knows no such bucket, which it may take from an old copy of its catalogue.
    const answered = operations
      .filter((operation) => operation.function === "bucket-list" && operation.outcome === "ok")
      .filter((listing) => listing.output !== null || isFinal(listing));
    const listings = answered.filter((listing) => endNs(listing) < excusedFromNs);
    counts.excused_listings += answered.length - listings.length;

    const bucket = bucketOf(writes, listings, listings.find(isFinal)?.callNs ?? Infinity);
    for (const entry of bucket.entries) {
      const result = judgeEntry(entry, { bucket, clocks, clock: run.clock, isFinal, isSingleNode });
      if (typeof result === "string") counts[result] += 1;
      else violations.push(result);
      if (entry.shownBy.length > 0) counts.listed += 1;
      if (entry.puts.some(isExpiring)) counts.expiring += 1;
    }
  }
  return { counts, found: violations.sort((first, second) => (first.timeNs ?? 0) - (second.timeNs ?? 0)) };
}

function check(run: Recorded): CheckerResult {
  const clocks = clocksOf(run);
  const { counts, found } = judgeBuckets(run, clocks);

  const speed = speedIn(listsOf(run).others);
  const violations = found.filter((violation) => speed === undefined || violation.class !== earlyExpiry);
  const unknown = [
    ...(speed === undefined ? [] : found.slice(0, 1).map((violation) => needsNormalSpeed(speed, violation))),
    ...unknownUnless(counts.listed > 0, "no listing showed an entry"),
    ...unknownUnless(counts.deleted > 0, "no listing followed the deletion of an entry"),
  ];

  const warnings: string[] = [];
  if (counts.expiring > 0 && counts.expired === 0) warnings.push("expiry was not tested: no entry was seen to expire");
  if (counts.expiring > 0 && clocks.rate === Infinity)
    warnings.push(
      "the loss of entries with a time to live was not judged, because that needs a history.jsonl of Minos",
    );
  if (counts.excused_listings > 0)
    warnings.push(
      `Minos did not judge ${plural(counts.excused_listings, "listing")} of buckets that had been shrunk too far for the faults of this run`,
    );

  return {
    ...resultOf(name, violations.slice(0, maxShown), counts, violations.length > 0 ? [] : unknown),
    message: `Entries: ${counts.deleted} were deleted, ${counts.expired} expired and ${counts.kept} stayed.`,
    warnings,
  };
}

const isListing = (output: JsonValue): boolean =>
  output === null || (Array.isArray(output) && output.every((entry) => Number.isSafeInteger(entry)));

const takesEntry = takes(Number.isSafeInteger, "an entry, which is an integer");
const takesIntegers = (...fields: readonly string[]) =>
  takes((input) => fields.every((field) => Number.isSafeInteger(numberIn(input, field))), `{${fields.join(", ")}}`);

export const lifecycle = shapedModel(
  { name, question: "whether deleted entries stay away, and no others vanish", check, traits: { provesWrite: isPut } },
  {
    "bucket-put": takesEntry,
    "bucket-put-expiring": takesIntegers("entry", "ttl_ms"),
    "bucket-remove": takesEntry,
    "bucket-list": answers(isListing, "a list of integers, or null"),
    "bucket-create": yesOrNo,
    "bucket-change": yesOrNo,
    "bucket-resize": takesIntegers("replicas", "members"),
    "bucket-clear": yesOrNo,
    "bucket-drop": yesOrNo,
  },
);
