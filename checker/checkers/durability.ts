// Checks that the final reads of each node show every acknowledged append. Isolation levels without
// real time allow a lost append, because they can order its transaction after all reads.
import { itemAt, toArray, type Operation, type TimeNs } from "../../history/index.js";
import { placesByKey, stepsIn } from "../common/access.js";
import { isCalledIn } from "../common/events.js";
import type { Recorded } from "../common/judge-input.js";
import type { Sequences } from "../common/packed-run.js";
import { canonical, groupBy, arrayOrEmpty, show } from "../common/values.js";
import { resultOf, violationAt, type CheckerResult, type UnknownReason, type Violation } from "../common/verdict.js";
import { secondsOf } from "../explain/moments.js";

type DurabilityInput = Sequences & Pick<Recorded, "onlyLeaderServes">;

/**
 * An append that no final read shows is lost, if the node that acknowledged it (or the leader)
 * shows an append that began later. Otherwise the read may use an old snapshot: that is unknown.
 * An append that only some nodes lack is unknown too: no read tells a loss from a replica's lag.
 */
export function checkDurability({ events, operations, onlyLeaderServes = false }: DurabilityInput): CheckerResult {
  const isFinal = (operation: Operation): boolean => isCalledIn(events, operation, "final-read");
  const all = toArray(operations);
  const committed = all.filter(({ outcome }) => outcome === "ok");
  const shownThrough = new Map(
    [...groupBy(committed.filter(isFinal), ({ node }) => node)].map(([node, reads]) => [
      node,
      new Set(reads.flatMap(elementsRead)),
    ]),
  );
  const shows = (node: Operation["node"], { element }: Append): boolean =>
    shownThrough.get(node)?.has(element) === true;
  const beganNs = new Map(all.flatMap((one) => appendsOf(one).map(({ element }) => [element, one.callNs])));
  const showsLater = (read: Operation, thanNs: TimeNs): boolean =>
    elementsRead(read).some((element) => (beganNs.get(element) ?? -Infinity) > thanNs);
  const violations: Violation[] = [];
  const unknown: UnknownReason[] = [];
  for (const [key, places] of placesByKey(committed)) {
    const own = places.map((place) => itemAt(committed, place));
    const reads = own.filter(isFinal);
    // The check for vacuity reports missing final reads.
    if (reads.length === 0) continue;
    const nodes = [...new Set(reads.map(({ node }) => node))];
    const appends = own.flatMap(appendsOf).filter((one) => canonical(one.key) === canonical(key));
    const isShown = (append: Append): boolean => nodes.some((node) => shows(node, append));
    for (const node of nodes) {
      const [first, ...others] = appends.filter((one) => !shows(node, one) && isShown(one));
      if (first === undefined) continue;
      const lack = `the final reads of ${show(key)} through ${node ?? "one node"} lack ${appendText(first, others.length)}`;
      unknown.push({
        code: "not-settled",
        message: `${lack}, which another node shows: the node lags or has lost data`,
      });
    }
    const [first, ...others] = appends.filter((one) => !isShown(one));
    if (first === undefined) continue;
    const { node, returnNs } = first.writer;
    const lack = `final reads of ${show(key)} lack ${appendText(first, others.length)}`;
    const proof = reads.find(
      (read) => (onlyLeaderServes || read.node === node) && showsLater(read, returnNs ?? Infinity),
    );
    if (proof === undefined) unknown.push({ code: "not-settled", message: `all ${lack}, but they may be stale` });
    else {
      const message = `All ${lack}. They do show appends that began later.`;
      violations.push({
        ...violationAt("lost write", ["durability", "missing"], [first.writer, proof], message),
        key,
      });
    }
  }
  return resultOf("durability", violations, undefined, unknown);
}

function appendText({ writer, value }: Append, more: number): string {
  const [at = ""] = secondsOf(writer.returnNs ?? 0);
  return `client ${writer.process}'s append of ${show(value)}, acknowledged at ${at}${more === 0 ? "" : `, and ${more} more`}`;
}

type Append = ReturnType<typeof appendsOf>[number];

const appendsOf = (writer: Operation) =>
  stepsIn(writer.input).flatMap(({ isWrite, key, value }) =>
    isWrite ? [{ writer, key, value, element: canonical([key, value]) }] : [],
  );

const elementsRead = ({ output }: Operation): readonly string[] =>
  stepsIn(output).flatMap(({ key, value }) => arrayOrEmpty(value).map((one) => canonical([key, one])));
