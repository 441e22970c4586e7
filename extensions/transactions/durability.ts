// Checks that the final reads of a list-append workload show every acknowledged append.
//
// Isolation levels without real time allow a lost append, because they can order its transaction after all reads. So
// the isolation checker alone would pass a database that forgets commits. For the same reason a final read may come
// from an old snapshot, and a missing append proves a loss only if that read is known to be recent:
//
// - No final read shows the append, but some final read is recent. That is, it shows another append that began after
//   the missing one was acknowledged, and it went through the node that acknowledged the missing one, or through the
//   leader. This is a lost write.
// - No final read shows the append, and none is known to be recent. The reads may be stale, so the result is unknown.
// - Only some nodes lack the append. No read tells a loss from a replica's lag, so this is unknown too.
import { itemAt, toArray, type JsonValue, type Operation, type TimeNs } from "../../history/index.js";
import {
  arrayOrEmpty,
  canonical,
  indicesByKey,
  isCalledIn,
  resultOf,
  secondsOf,
  show,
  stepsIn,
  violationAt,
  type CheckerResult,
  type Recorded,
  type RunLists,
  type UnknownReason,
  type Violation,
} from "../../checker/index.js";

type DurabilityInput = RunLists & Pick<Recorded, "onlyLeaderServes">;

/** One step of a transaction that appends a value to a key. */
interface Append {
  readonly writer: Operation;
  readonly key: JsonValue;
  readonly value: JsonValue;
  /** The key and the value as one text, which identifies the append, because no value is appended twice to a key. */
  readonly id: string;
}

export function checkDurability({ events, operations, onlyLeaderServes = false }: DurabilityInput): CheckerResult {
  const transactions = toArray(operations);
  const committed = transactions.filter(({ outcome }) => outcome === "ok");
  const isFinalRead = (operation: Operation): boolean => isCalledIn(events, operation, "final-read");

  const idsShownByNode = new Map<Operation["node"], ReadonlySet<string>>();
  for (const [node, reads] of Map.groupBy(committed.filter(isFinalRead), ({ node }) => node))
    idsShownByNode.set(node, new Set(reads.flatMap(appendIdsReadBy)));
  const shows = (node: Operation["node"], { id }: Append): boolean => idsShownByNode.get(node)?.has(id) === true;

  const beganNsById = new Map(transactions.flatMap(appendsOf).map(({ id, writer }) => [id, writer.callNs]));
  const showsAppendBegunAfter = (read: Operation, timeNs: TimeNs): boolean =>
    appendIdsReadBy(read).some((id) => (beganNsById.get(id) ?? -Infinity) > timeNs);

  const violations: Violation[] = [];
  const unknown: UnknownReason[] = [];
  for (const [key, indices] of indicesByKey(committed)) {
    const transactionsOnKey = indices.map((index) => itemAt(committed, index));
    const reads = transactionsOnKey.filter(isFinalRead);
    // A key without final reads is skipped. strength/vacuity.ts makes the run unknown for that.
    if (reads.length === 0) continue;

    const nodes = [...new Set(reads.map(({ node }) => node))];
    const appends = transactionsOnKey.flatMap(appendsOf).filter((append) => canonical(append.key) === canonical(key));
    const isShownAnywhere = (append: Append): boolean => nodes.some((node) => shows(node, append));

    // Find the appends that some nodes show and others lack.
    for (const node of nodes) {
      const [first, ...rest] = appends.filter((append) => !shows(node, append) && isShownAnywhere(append));
      if (first === undefined) continue;
      const message = `the final reads of ${show(key)} through ${node ?? "one node"} lack ${describeAppends(first, rest.length)}, which another node shows: the node lags or has lost data`;
      unknown.push({ code: "not-settled", message });
    }

    // Find the appends that no node shows.
    const [first, ...rest] = appends.filter((append) => !isShownAnywhere(append));
    if (first === undefined) continue;
    const { writer } = first;
    const lack = `final reads of ${show(key)} lack ${describeAppends(first, rest.length)}`;
    const recentRead = reads.find(
      (read) =>
        (onlyLeaderServes || read.node === writer.node) && showsAppendBegunAfter(read, writer.returnNs ?? Infinity),
    );
    if (recentRead === undefined) {
      unknown.push({ code: "not-settled", message: `all ${lack}, but they may be stale` });
    } else {
      const message = `All ${lack}. They do show appends that began later.`;
      violations.push({ ...violationAt("lost write", ["durability", "missing"], [writer, recentRead], message), key });
    }
  }
  return resultOf("durability", violations, undefined, unknown);
}

function describeAppends({ writer, value }: Append, furtherCount: number): string {
  const [time = ""] = secondsOf(writer.returnNs ?? 0);
  const more = furtherCount === 0 ? "" : `, and ${furtherCount} more`;
  return `client ${writer.process}'s append of ${show(value)}, acknowledged at ${time}${more}`;
}

const appendId = (key: JsonValue, value: JsonValue): string => canonical([key, value]);

function appendsOf(writer: Operation): readonly Append[] {
  const writeSteps = stepsIn(writer.input).filter(({ isWrite }) => isWrite);
  return writeSteps.map(({ key, value }) => ({ writer, key, value, id: appendId(key, value) }));
}

const appendIdsReadBy = ({ output }: Operation): readonly string[] =>
  stepsIn(output).flatMap(({ key, value: list }) => arrayOrEmpty(list).map((element) => appendId(key, element)));
