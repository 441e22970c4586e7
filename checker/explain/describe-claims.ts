// Puts claims (claims.ts) into words. Each claim gives one clause, and the clauses of a violation are joined into its
// message. The first claim is usually an answer, such as "get by process 3 returned 7 at 1.203 s". So most other
// clauses begin with the comma or colon that continues such a sentence.
import { countWhile, plural } from "../../common/index.js";
import { drainPlaceOf, History, itemAt, ListView } from "../../history/index.js";
import type { Operation, ReadonlyList } from "../../history/index.js";
import { fieldOf, show } from "../common/values.js";
import type { Claim } from "./claims.js";
import { withMoments, type Clock, type Moments } from "./moments.js";

/** For these functions, an input of null is a value, and is printed. For any other function it means "no input". */
const functionsWithInput: readonly string[] = ["put", "append", "add", "remove", "contains", "enqueue", "echo"];

/** The function and its input, such as `put 9`, `cas 1→2` or `get`. */
function describeCall({ function: name, input }: Operation): string {
  if (name === "cas") return `cas ${show(fieldOf(input, "expected") ?? null)}→${show(fieldOf(input, "new") ?? null)}`;
  if (name === "dequeue" && drainPlaceOf(input) !== null) return "dequeue of a drain";
  return input === null && !functionsWithInput.includes(name) ? name : `${name} ${show(input)}`;
}

/** Names an operation as the subject of a sentence, such as `put 9 by process 1 (n2)`. */
export function subject(operation: Operation): string {
  const { function: name, input, node } = operation;
  // A drain (one request that empties a queue) is recorded as several dequeues, each under an invented process. The
  // input of such a dequeue names the process that really sent the drain.
  const process = (name === "dequeue" ? drainPlaceOf(input)?.client : undefined) ?? operation.process;
  // The name of a node comes from the file, and may hold a line break. That is spelled out, as it is in a value.
  const onNode = node == null ? "" : ` (${JSON.stringify(node).slice(1, -1)})`;
  return `${describeCall(operation)} by process ${process}${onNode}`;
}

/**
 * What an answer said: `returned 7`, `answered "mismatch", having seen 5`, `was answered`.
 * `moment` is empty, or a text such as ` at 1.203 s` with its leading space.
 */
function describeAnswer({ function: name, output }: Operation, moment: string): string {
  const previous = fieldOf(output, "previous");
  if (previous !== undefined) return `said${moment} that it replaced ${show(previous)}`;

  const status = fieldOf(output, "status");
  if (status !== undefined) {
    const observed = fieldOf(output, "observed");
    const saw = observed === undefined || status === "ok" ? "" : `, having seen ${show(observed)}`;
    return `answered ${show(status)}${saw}${moment}`;
  }

  if (output !== null || name === "get" || name === "dequeue") return `returned ${show(output)}${moment}`;
  return `was answered${moment}`;
}

const maxErrorLength = 100;

/** The error that a client recorded, in one line. */
function errorSuffix(error: string | null): string {
  return error === null ? "" : ` (${error.replaceAll(/\s+/g, " ").slice(0, maxErrorLength)})`;
}

/** Describes an answered operation, such as `get by process 3 returned 7 at 1.203 s`. */
function describeAnswered(operation: Operation, moments: Moments): string {
  return `${subject(operation)} ${describeAnswer(operation, ` ${moments.at(operation, "return")}`)}`;
}

/** Describes answered operations for one sentence, with enough digits to distinguish times. */
export function answers(...operations: readonly Operation[]): readonly string[] {
  return withMoments((moments) => operations.map((operation) => describeAnswered(operation, moments)));
}

/** What an operation did and when, for a list. */
export function line(operation: Operation, moments: Moments): string {
  const span = moments.span(operation);
  const { outcome, error } = operation;
  if (outcome === "fail") return `${subject(operation)} failed${errorSuffix(error)}, ${span}`;
  if (outcome === "info") return `${subject(operation)}, indeterminate, ${span}`;
  return `${subject(operation)} ${describeAnswer(operation, "")}, ${span}`;
}

/**
 * Builds a message from claims. `operations` must include all that the claims name. The result also has `named`, the
 * `Operation.index` of each operation that the message mentions, in order of appearance.
 */
export function describeClaims(claims: readonly Claim[], operations: ReadonlyList<Operation>, clock: Clock = "times") {
  const byIndex = finderIn(operations);
  return withMoments((moments) => {
    const writer = new ClaimWriter(byIndex, moments);
    const message = `${claims.map((claim) => writer.say(claim)).join("")}.`;
    return { message, named: [...writer.named] };
  }, clock);
}

/** Finds an operation by its `Operation.index`. */
export type OperationFinder = Pick<Map<number, Operation>, "get">;

/**
 * Returns a finder for these operations. An array may be in any order. Any other list must be sorted by index,
 * because it gets a binary search.
 */
export function finderIn(operations: ReadonlyList<Operation>): OperationFinder {
  if (Array.isArray(operations)) return new Map(operations.map((operation: Operation) => [operation.index, operation]));
  // In a `History`, an operation's index is its position, so a view of one needs no search.
  if (operations instanceof ListView && operations.all instanceof History)
    return { get: (index) => operations.all.at(index) };
  const indexAt = (position: number): number => itemAt(operations, position).index;
  return { get: (index) => operations.at(countWhile(operations.length, (position) => indexAt(position) < index)) };
}

/** Writes the clauses of one message. Most of its private methods take an `Operation.index`, and return a phrase. */
class ClaimWriter {
  /** The operations that the message has mentioned so far. */
  readonly named = new Set<number>();

  constructor(
    readonly operations: OperationFinder,
    readonly moments: Moments,
  ) {}

  /** Looks up an operation, and notes that the message mentions it. */
  at(index: number): Operation {
    const operation = this.operations.get(index);
    if (operation?.index !== index)
      throw new Error(`the explanation refers to operation ${index}, but Minos cannot find that operation`);
    this.named.add(index);
    return operation;
  }

  #subject(index: number): string {
    return subject(this.at(index));
  }

  #answer(index: number): string {
    return describeAnswered(this.at(index), this.moments);
  }

  #beforeItBegan(index: number): string {
    const operation = this.at(index);
    return `before the ${operation.function} began ${this.moments.at(operation, "call")}`;
  }

  /** The clause for one claim, with the punctuation that joins it to the clause before. */
  say(claim: Claim): string {
    switch (claim.says) {
      case "answer":
        return this.#answer(claim.operation);
      case "no order":
        return noOrder(claim.operations.length - 1);
      case "no linearization":
        return `The ${claim.operations.length} operations on this key have no linearization; there was no time to find out which of them contradict each other`;
      case "unless denied":
        return `, unless ${this.#subject(claim.operation)} took effect, which ${this.#failure(claim.operation)}`;
      case "unless again":
        return ", unless one of them took effect more than once";
      case "contradicts itself":
        return ", an answer that contradicts itself";
      case "from nowhere":
        return `, but no operation that could have left ${show(claim.value)} there had begun by then`;
      case "denied":
        return `, but ${this.#denial(claim.operation)}, and no other operation that could have left ${show(claim.value)} there had begun by then`;
      case "time-out":
        return ". A time-out does not tell whether an operation happened: record it as info, not as fail";
      case "sent again":
        return `: it was sent ${claim.attempts} times, and an earlier attempt took effect`;
      case "saw itself":
        return `, but ${this.#sinceWhen(claim.since)}${show(claim.value)} can only have come of that operation itself: ${this.#howItTookEffect(claim.operation)}`;
      case "came of":
        return `, which only ${this.#indeterminate(claim.operation)} can have led to`;
      case "replaced":
        return `, but ${this.#subject(claim.by)} had replaced ${show(claim.value)} ${this.#byReturn(claim.by)}, ${this.#beforeItBegan(claim.before)}`;
      case "left behind":
        return `, but ${this.#hadEnded(claim.by)} ${this.#byReturn(claim.by)}, ${this.#beforeItBegan(claim.before)}, and nothing since then can have led to ${show(claim.value)}`;
      case "still there":
        return claim.since === null
          ? `, but ${show(claim.value)} was there at first, and nothing can have taken it away`
          : `, but ${this.#answer(claim.since)}, and nothing since then can have taken ${show(claim.value)} away`;
      case "same replaced":
        return `, and ${this.#rival(claim.other, claim.shownBy)}: both replaced the same ${show(claim.value)}`;
      case "seen too":
        return `, and ${this.#answer(claim.operation)}`;
      case "gone": {
        const write = this.named.has(claim.operation) ? "write" : this.#subject(claim.operation);
        return `: the acknowledged ${write} is gone`;
      }
      case "not gone":
        return `: the ${this.at(claim.after).function} saw a stale value, because ${this.#subjectAtReturn(claim.operation)} still found ${show(claim.value)}`;
      case "not seen again":
        return `; ${show(claim.value)} was not seen again`;
      case "never acknowledged":
        return `; ${this.#subject(claim.operation)}, which wrote ${show(claim.value)}, was never acknowledged`;
      case "may have come again": {
        const write = this.at(claim.operation);
        const begun = this.moments.at(write, "call");
        return `: ${subject(write)}, begun ${begun}, may have taken effect again, because ${whyAgain(write, claim.attempts)}`;
      }
      case "held twice":
        return `, ${this.#holders(claim)}: the lock was held twice`;
      case "no process held it": {
        const afterFirst = claim.heldAtFirst ? " after the one who held it at first" : "";
        return `, though no process can have held the lock: ${counted(claim.released, "release")} had been answered by then, and ${counted(claim.acquired, "acquire")} begun${afterFirst}`;
      }
      case "left in":
        return `, but ${this.#answer(claim.since)}, ${this.#beforeItBegan(claim.operation)}, and no dequeue that may have taken ${show(claim.value)} had begun by then`;
      case "never delivered":
        return `, but ${this.#answer(claim.since)}, and no dequeue returned that message${otherLosses(claim)}`;
      case "taken again": {
        const howOften = claim.put === 1 ? "once" : `${claim.put} times`;
        return `, ${this.#takers(claim)}, though it was put in ${howOften} at most`;
      }
      case "holds twice":
        return `, which holds ${show(claim.value)} twice`;
      case "lacks":
        return `, which lacks ${show(claim.value)}, but ${this.#answer(claim.since)}, ${this.#beforeItBegan(claim.operation)}`;
      case "shown again":
        return `; ${this.#subjectAtReturn(claim.operation)} shows it again`;
      case "not shown again":
        return "; no later operation shows it";
      case "too little":
        return `, but at least ${claim.least} was there: every acknowledged addition counted, and every subtraction that may have happened`;
      case "too much":
        return `, but at most ${claim.most} can have been there: every addition that may have happened counted, and every acknowledged subtraction`;
      case "no place":
        return ", which no order of the operations on this key explains together with the other answers";
      case "forked reads": {
        const holds = show(claim.holds);
        const lacks = show(claim.lacks);
        return `, which holds ${holds} but not ${lacks}, while ${this.#subjectAtReturn(claim.other)} holds ${lacks} but not ${holds}`;
      }
      case "skips":
        return `, which holds ${show(this.at(claim.later).input)} but not ${show(this.at(claim.since).input)}, though ${this.#answeredBeforeCall(claim)}`;
      case "behind": {
        const additions =
          claim.added === 0
            ? ""
            : `and the additions that began after that and were acknowledged by then add ${claim.added}, `;
        return `, but ${this.#answer(claim.since)}, ${additions}${this.#beforeItBegan(claim.operation)}`;
      }
      case "overtook":
        return `, but ${this.#answeredBeforeCall(claim)}`;
      case "out later":
        return `, and ${show(this.at(claim.operation).output)} came out only afterwards: ${this.#answer(claim.operation)}`;
      case "never out":
        return `, and no dequeue returned that older message${otherLosses(claim)}`;
      case "copies left":
        return `, but the acknowledged enqueues and the dequeues so far leave ${counted(claim.count, "message")} inside${unknownDequeuesClause(claim.unknown)}`;
      case "less than before":
        return `, though ${this.#answer(claim.before)}: the same process had seen more`;
      case "log lacks writes":
        return this.#missingWrites(claim);
      case "log lacks": {
        const write = claim.operation === null ? "" : `: ${this.#answer(claim.operation)}`;
        return `. The log that the group decided lacks an acknowledged write${write}`;
      }
      case "log repeats":
        return ". More answers fit the log that the group decided if a repeated request takes effect again";
      case "log agrees":
        return ". The writes agree with the log that the group decided; reads do not go through it";
    }
  }

  #answeredBeforeCall({ since, later }: { readonly since: number; readonly later: number }): string {
    return `${this.#answer(since)}, before ${this.#subject(later)} began ${this.moments.at(this.at(later), "call")}`;
  }

  /** Gives a phrase such as `get by process 3 at 1.203 s`. */
  #subjectAtReturn(index: number): string {
    return `${this.#subject(index)} ${this.moments.at(this.at(index), "return")}`;
  }

  /** Gives a phrase such as `by 1.203 s`. */
  #byReturn(index: number): string {
    return this.moments.by(this.at(index), "return");
  }

  #indeterminate(index: number): string {
    return `${this.#subject(index)}, which is indeterminate,`;
  }

  /** Says that a write failed, or what it answered if it was refused. */
  #denial(index: number): string {
    const operation = this.at(index);
    if (operation.outcome !== "fail") return this.#answer(index);
    return `${this.#subject(index)} ${this.#failure(index)}`;
  }

  #failure(index: number): string {
    const operation = this.at(index);
    return `failed ${this.moments.at(operation, "return")}${errorSuffix(operation.error)}`;
  }

  #hadEnded(index: number): string {
    const operation = this.at(index);
    if (operation.function !== "get") return `${this.#subject(index)} was over`;
    return `${this.#subject(index)} had returned ${show(operation.output)}`;
  }

  #sinceWhen(index: number | undefined): string {
    return index === undefined ? "" : `${this.#hadEnded(index)} ${this.#byReturn(index)}, and since then `;
  }

  #howItTookEffect(index: number): string {
    const status = fieldOf(this.at(index).output, "status") ?? "ok";
    return status === "ok" ? "it took effect more than once" : "it took effect all the same";
  }

  #missingWrites({ key, lacking, among }: Extract<Claim, { readonly says: "log lacks writes" }>): string {
    const writes = lacking === 1 ? "an acknowledged write" : `${lacking} acknowledged writes`;
    const which = among.length === lacking ? "the first of them" : `among ${among.length}, the first of which`;
    const [first = -1] = among;
    return `The log that the group decided lacks ${writes} of key ${show(key)}; ${which}: ${this.#answer(first)}`;
  }

  #holders(claim: Extract<Claim, { readonly says: "held twice" }>): string {
    const { other, acquired, released, heldAtFirst } = claim;
    if (released === 0 && other !== null) return `though ${this.#answer(other)} and no release had begun by then`;
    const releases = released === 0 ? "no release" : `only ${counted(released, "release")}`;
    const acquires = acquired === 1 ? "" : `the last of ${acquired} acquires, `;
    const atFirst = heldAtFirst ? "the lock was held at first and " : "";
    return `${acquires}though ${atFirst}${releases} had begun by then`;
  }

  #takers({ other, taken }: Extract<Claim, { readonly says: "taken again" }>): string {
    const operation = this.at(other);
    if (taken > 2) return `as ${taken - 1} others did`;
    return `as ${subject(operation)} did ${this.moments.at(operation, "return")}`;
  }

  /** Names the other operation of the claim "same replaced". */
  #rival(index: number, shownBy: number | null): string {
    if (shownBy !== null) return `${this.#indeterminate(index)} took effect too, because ${this.#answer(shownBy)}`;
    return `so did ${this.#subjectAtReturn(index)}`;
  }
}

/** Gives "no release", "1 release" or "2 releases". */
function counted(count: number, name: string): string {
  return count === 0 ? `no ${name}` : plural(count, name);
}

function noOrder(others: number): string {
  if (others === 0) return ", which no order of the operations explains";
  return `, which no order of it and ${plural(others, "other operation")} explains`;
}

function whyAgain({ outcome }: Operation, attempts: number | null): string {
  return outcome === "info" || attempts === null ? "it is indeterminate" : `it was sent ${attempts} times`;
}

function unknownDequeuesClause(unknown: number): string {
  return unknown === 0 ? "" : `, and indeterminate dequeues can have taken at most ${unknown}`;
}

function otherLosses({ count, unknown }: { readonly count: number; readonly unknown: number }): string {
  return count === 1 ? "" : `. In all, ${count} acknowledged messages are missing${unknownDequeuesClause(unknown)}`;
}
