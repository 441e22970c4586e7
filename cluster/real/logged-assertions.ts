// Finds failed assertions in a node's log.
//
// Many systems check themselves, but only log a failure and serve on. ZooKeeper, for example, compares a hash of its
// data with the leader's after each write. `System.assertionPatterns` names such lines, and they are then judged like
// the assertions of an SDK (assertion-file.ts).
import type { ClusterEvent } from "../cluster.js";
import type { NodeName } from "../names.js";
import type { AssertionPattern, System } from "../system.js";
import { excerptOf } from "./assertion-file.js";

/** A node that has not repeated its complaint for longer than this has recovered. */
const maxPauseMs = 1_000;

/** A series of lines of one assertion. */
interface Complaint {
  readonly sinceMs: number;
  readonly lastMs: number;
}

export class LoggedAssertions {
  /** The assertions that have failed since the node's last start. A node may repeat its complaint for each write. */
  readonly #failed = new Set<string>();
  readonly #complaints = new Map<string, Complaint>();
  readonly #patterns: readonly (readonly [id: string, pattern: AssertionPattern])[];

  constructor(
    private readonly node: NodeName,
    patterns: System["assertionPatterns"],
    private readonly emit: (event: ClusterEvent) => void,
  ) {
    this.#patterns = Object.entries(patterns ?? {});
  }

  /** Takes each line of the log, with the time at which it was read. */
  see(text: string, nowMs: number): void {
    for (const [id, { line, lastsMs = 0 }] of this.#patterns) {
      if (this.#failed.has(id) || text.search(line) === -1) continue;

      const earlier = this.#complaints.get(id);
      const sinceMs = earlier !== undefined && nowMs - earlier.lastMs <= maxPauseMs ? earlier.sinceMs : nowMs;
      this.#complaints.set(id, { sinceMs, lastMs: nowMs });
      if (nowMs - sinceMs < lastsMs) continue;

      this.#failed.add(id);
      this.emit({ type: "assertion", node: this.node, id, state: "failed", line: excerptOf(`"${id}": ${text}`) });
    }
  }

  /** Call this at each start. A failure is then reported again, because a fault may have excused the earlier one. */
  beginLife(): void {
    this.#failed.clear();
    this.#complaints.clear();
  }
}
