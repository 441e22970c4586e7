// Watches whether a group serves its clients while a scene has cut some of its links (`play-scenes.ts`).
//
// A group that answers nothing has failed only if it was asked, and asked at a node that could have answered. So the
// watch measures the time since the last success, and counts the requests that such nodes got in that time.
import { linkName, type NodeName } from "../../../cluster/index.js";
import { keysOf } from "../../../checker/index.js";
import type { HistoryEvent, JsonValue } from "../../../history/index.js";

/**
 * The members that must serve clients while these links are cut. Any node that hears a majority is a candidate for
 * leader, and the system is free to choose among them. So a member is sure to reach the leader only if it reaches every
 * candidate, in both directions.
 */
export function membersThatServe(members: readonly NodeName[], cut: ReadonlySet<string>): ReadonlySet<NodeName> {
  const reaches = (from: NodeName, to: NodeName): boolean => from === to || !cut.has(linkName({ from, to }));
  const hearsMajority = (to: NodeName): boolean =>
    2 * members.filter((from) => reaches(from, to)).length > members.length;

  const candidates = members.filter(hearsMajority);
  // In a chain of seven nodes, for example, none hears a majority, and so none has to serve.
  if (candidates.length === 0) return new Set();

  const reachesAllCandidates = (node: NodeName): boolean =>
    candidates.every((candidate) => reaches(candidate, node) && reaches(node, candidate));
  return new Set(members.filter(reachesAllCandidates));
}

/** Measures how long a group has served nothing, and counts the requests in that time. */
export class ServingWatch {
  /** For each client process, when it last called an operation on the group. Only calls since `sinceNs` are kept. */
  readonly #callTimesNs = new Map<number, number>();
  /** The watched group, or null between scenes. */
  #group: number | null = null;
  /** The nodes that must serve. Only requests that are sent to one of them are counted. */
  #nodes: ReadonlySet<string> = new Set();
  /** The time of the last success, or of `begin`, in nanoseconds since the load began. */
  sinceNs = 0;
  /** How many requests the watched nodes have got since `sinceNs`. */
  requestCount = 0;
  /** Whether the watched nodes have got any request since `begin`. */
  hasHadRequest = false;

  /** `groupOf` gives the number of the group that stores a key. */
  constructor(private readonly groupOf: (key: JsonValue) => number) {}

  /** Begins to watch a group, in which `nodes` must serve. */
  begin(group: number, nodes: ReadonlySet<string>, nowNs: number): void {
    this.#group = group;
    this.#nodes = nodes;
    this.hasHadRequest = false;
    this.#restart(nowNs);
  }

  end(): void {
    this.#group = null;
  }

  /** Takes the next event of the history. */
  feed(event: HistoryEvent): void {
    if (this.#group === null) return;

    if (event.type === "invoke") {
      if (!keysOf(event).some((key) => this.groupOf(key) === this.#group)) return;
      if (event.node !== null && this.#nodes.has(event.node)) {
        this.requestCount += 1;
        this.hasHadRequest = true;
      }
      this.#callTimesNs.set(event.process, event.time);
    } else if (event.type === "ok") {
      // Only an operation that was called since `sinceNs` shows that the group serves. An earlier one may have been
      // committed before the links were cut.
      const calledNs = this.#callTimesNs.get(event.process) ?? -1;
      if (calledNs >= this.sinceNs) this.#restart(event.time);
    }
  }

  #restart(nowNs: number): void {
    this.sinceNs = nowNs;
    this.requestCount = 0;
    this.#callTimesNs.clear();
  }
}
