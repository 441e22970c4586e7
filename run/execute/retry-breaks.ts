// Chooses where to break an operation twice: once anywhere, and once more in the retry that follows.
//
// A library that recovers from a break runs code that is seldom used, and may be left in a state that does not survive
// the next break. For example, it replays its transaction on a new connection, and forgets what it has replayed:
//
//   connection 1   INSERT a   INSERT b ✕
//   connection 2   log in   INSERT a   INSERT b   INSERT c ✕
//   connection 3   log in              INSERT b   INSERT c   COMMIT
//
// Only a few combinations of the two places show such a mistake. So each request of the operation is combined with each
// request of the retry, including those of a login, before any combination is repeated.
import type { BreakPoint, Breakage } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";

export interface TwoBreaks {
  readonly first: BreakPoint;
  readonly second: BreakPoint;
}

/** Only this many requests of an operation, and of its retry, are combined. A library that polls may send any number. */
const maxRequests = 32;

const requestsUpTo = (count: number): readonly number[] =>
  Array.from({ length: Math.min(count, maxRequests) }, (_, index) => index + 1);

export class RetryBreaks {
  /** For each function, the most requests with which an operation has recovered from a single break. */
  readonly #retryLengths = new Map<string, number>();
  /** For each function and way of breaking, the combinations that have had their turn in the current round. */
  readonly #tried = new Map<string, Set<string>>();

  /** Notes that an operation of this function has succeeded, with this many requests after its only break. */
  learn(name: string, laterRequests: number): void {
    if (laterRequests > (this.#retryLengths.get(name) ?? 0)) this.#retryLengths.set(name, laterRequests);
  }

  isRetried(name: string): boolean {
    return this.#retryLengths.has(name);
  }

  /** Draws an untried combination for a function that is retried, and that takes `length` requests without a break. */
  draw(name: string, how: Breakage, length: number, random: Random): TwoBreaks {
    const ofRetry = requestsUpTo(this.#retryLengths.get(name) ?? 1);
    const all = requestsUpTo(length).flatMap((request) =>
      ofRetry.map((later) => ({ first: { how, request }, second: { how, request: request + later } })),
    );

    const tried = this.#triedOf(name, how);
    if (all.every((breaks) => tried.has(keyOf(breaks)))) tried.clear();

    const drawn = random.pick(all.filter((breaks) => !tried.has(keyOf(breaks))));
    tried.add(keyOf(drawn));
    return drawn;
  }

  /** Gives a combination another turn, because the relay had to spare its operation. */
  putBack(name: string, breaks: TwoBreaks): void {
    this.#triedOf(name, breaks.first.how).delete(keyOf(breaks));
  }

  #triedOf(name: string, how: Breakage): Set<string> {
    return this.#tried.getOrInsertComputed(`${name} ${how}`, () => new Set<string>());
  }
}

const keyOf = ({ first, second }: TwoBreaks): string => `${first.request} ${second.request}`;
