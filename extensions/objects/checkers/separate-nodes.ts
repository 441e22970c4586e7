// Warns of nodes that seem to share nothing with the others.
//
// A bank promises only its total, and a queue only that each message comes out. Both promises hold in a cluster that has
// fallen apart for good, as long as each part keeps them by itself. That is no violation of these models, but a reader would
// take "valid" to mean that the nodes have worked together.
import { canonical, endNs, show, successfulOperations } from "../../../checker/index.js";
import type { Operation, ReadonlyList } from "../../../history/index.js";
import type { Message } from "../engines/messages.js";

/** Returns a warning if two nodes still show different balances after the last transfer of one bank. */
export function warningsOfBalances(operations: ReadonlyList<Operation>): readonly string[] {
  let lastTransferNs = -Infinity;
  for (const transfer of successfulOperations(operations, "transfer"))
    lastTransferNs = Math.max(lastTransferNs, endNs(transfer));

  const lastReadByNode = new Map<string, Operation>();
  for (const read of successfulOperations(operations, "balances", "get"))
    if (read.node !== null && read.callNs > lastTransferNs) lastReadByNode.set(read.node, read);

  const [first, ...others] = lastReadByNode.values();
  const different = others.find(({ output }) => canonical(output) !== canonical(first?.output ?? null));
  if (first === undefined || different === undefined) return [];

  return [
    `in the end, bank ${show(first.key)} had the balances ${show(first.output)} through ${first.node}, and ` +
      `${show(different.output)} through ${different.node}, so these nodes may not have the same transfers`,
  ];
}

/** A node may deliver fewer messages than this to its own clients by chance. */
const minOwnMessages = 20;

/** Counts which messages of a queue have passed from one node to another. */
export class MessageRoutes {
  /** For each node, how many messages it has both taken and delivered. */
  readonly #own = new Map<string, number>();
  /** The nodes that have delivered a message of another node, or whose message another one has delivered. */
  readonly #connected = new Set<string>();

  add({ puts, takes }: Message): void {
    const from = puts[0]?.operation.node ?? null;
    for (const { operation } of takes) {
      const to = operation.node;
      if (from === null || to === null) continue;

      if (from === to) this.#own.set(from, (this.#own.get(from) ?? 0) + 1);
      else this.#connected.add(from).add(to);
    }
  }

  /** Returns a warning for each of several nodes that has delivered only its own messages, and those alone. */
  warnings(): readonly string[] {
    const nodes = this.#connected.union(new Set(this.#own.keys()));
    if (nodes.size < 2) return [];

    return [...this.#own]
      .filter(([node, count]) => count >= minOwnMessages && !this.#connected.has(node))
      .map(([node]) => `no message passed between ${node} and another node, so ${node} may have a queue of its own`);
  }
}
