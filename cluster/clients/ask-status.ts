// Asks a node for its status, by calling `System.status`. That method is part of the system's "description", the object
// that the user writes to tell Minos about the system (cluster/system.ts). It may have bugs, so this file catches its
// errors, validates its answer and limits the wait.
import { ReasonTally } from "../../history/index.js";
import { DescriptionError, SystemFailed } from "../cluster.js";
import { unlessAborted } from "../../common/index.js";
import type { Address, NodeName } from "../names.js";
import type { NodeStatus } from "../status.js";
import type { System } from "../system.js";
import type { Thresholds } from "../thresholds.js";

export interface StatusQuestion {
  readonly system: Pick<System, "status">;
  /** The node to ask. */
  readonly node: NodeName;
  /** All nodes of the cluster. */
  readonly nodes: readonly NodeName[];
  readonly thresholds?: Thresholds;
  /** The address of the node's port for status requests. */
  readonly admin: Address;
  /** Ends the wait, even if `System.status` ignores the signal. */
  readonly signal: AbortSignal;
}

/** The system's `status()` has thrown, timed out, or returned something that is not a valid status. */
export class StatusError extends Error {
  override readonly name = "StatusError";
  constructor(
    message: string,
    /** The mistake is in the description, not in the node or the network. */
    readonly blamesDescription: boolean,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** Calls `status()`. Rejects with a StatusError if it throws, answers wrongly or times out. */
export async function askStatus({ system, admin, signal, ...asked }: StatusQuestion): Promise<NodeStatus> {
  const { node, nodes } = asked;
  let answer: NodeStatus;
  try {
    answer = await unlessAborted(signal, system.status(admin, signal, asked));
  } catch (error) {
    if (signal.aborted) throw new StatusError(`status() gave no answer: ${errorText(signal.reason)}`, false);
    throw new StatusError(`status() threw \`${errorText(error)}\``, !isNetworkError(error), { cause: error });
  }

  const problem = problemOf(answer, node, nodes);
  if (problem !== null) throw new StatusError(`status() returned ${problem}`, true);
  return answer;
}

/** Returns why a node is not ready, or null if it is. */
export function whyNotReady(status: Promise<NodeStatus>): Promise<string | null> {
  return status.then(({ ready }) => (ready ? null : "status() returned `ready: false`"), errorText);
}

/** Collects the reasons why a node was not ready while Minos waited for it. */
export class Readiness {
  readonly #reasons = new ReasonTally();
  /** Whether the last recorded reason is a mistake of `System.status` itself. */
  #blamesDescription = false;

  /**
   * Returns whether the status says that the node is ready, and records the reason if not. `until` is the signal that
   * ends the wait for the boot. A request that fails after that has probably just been aborted, which tells the user
   * nothing, so its reason is recorded only if there is no other.
   */
  async isReady(status: Promise<NodeStatus>, until?: AbortSignal): Promise<boolean> {
    const reason = await whyNotReady(status);
    if (reason !== null && (until?.aborted !== true || this.#reasons.rows.length === 0)) {
      this.#reasons.add(reason);
      this.#blamesDescription = await status.then(
        () => false,
        (error: unknown) => error instanceof StatusError && error.blamesDescription,
      );
    }
    return reason === null;
  }

  /**
   * Creates the error for a boot that has timed out. It is a DescriptionError if the last recorded reason is a mistake
   * of `System.status`, and a plain SystemFailed otherwise.
   */
  error(node: NodeName, withinMs: number, hint: string, logTail: readonly string[]): SystemFailed {
    const ErrorClass = this.#blamesDescription ? DescriptionError : SystemFailed;
    return new ErrorClass(this.message(node, withinMs), hint, logTail);
  }

  /** For example: "n2 was not ready within 20 s: status() threw `field start is missing` (212 times)". */
  message(node: NodeName, withinMs: number): string {
    return `${node} was not ready within ${withinMs / 1000} s: ${this.#reasons.text()}`;
  }
}

/** Codes of the operating system, such as ECONNREFUSED, and of `fetch` (UND_ERR_…), but not Node.js' own ERR_…. */
const networkErrorCode = /^(?:E(?!RR_)[A-Z]+|UND_ERR)/;

/** Whether the error or its cause comes from a socket, `fetch` or a time-out. */
function isNetworkError(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const code = "code" in error ? String(error.code) : "";
  if (networkErrorCode.test(code) || error.name === "AbortError" || error.name === "TimeoutError") return true;
  return isNetworkError(error instanceof AggregateError ? error.errors[0] : error.cause);
}

/** An error's message together with its cause. `fetch` alone only says "fetch failed". */
export function errorText(error: unknown): string {
  if (typeof error === "string") return error;
  if (!(error instanceof Error)) return JSON.stringify(error) ?? String(error);

  const cause: unknown = error instanceof AggregateError ? error.errors[0] : error.cause;
  const message = error.message === "" ? error.name : error.message;
  if (!(cause instanceof Error)) return message;

  const causeText = errorText(cause);
  if (message.includes(causeText)) return message;
  return error instanceof AggregateError ? causeText : `${message}: ${causeText}`;
}

/** Describes what is wrong with a status, in words that follow "status() returned". Returns null if it is valid. */
function problemOf(answer: unknown, node: NodeName, nodes: readonly NodeName[]): string | null {
  if (typeof answer !== "object" || answer === null) return `${abbreviated(answer)} in place of a status`;
  const { node: reported, ready, groups } = answer as Readonly<Record<string, unknown>>;
  if (reported !== node) return `\`node: ${abbreviated(reported)}\` when ${node} was asked`;
  if (typeof ready !== "boolean") return `\`ready: ${abbreviated(ready)}\`, which is neither true nor false`;
  if (!Array.isArray(groups)) return `\`groups: ${abbreviated(groups)}\`, which is not a list`;

  const isNode = (name: unknown): boolean => nodes.some((knownNode) => knownNode === name);
  for (const entry of groups as readonly unknown[]) {
    const { group, members, leader = null } = (entry ?? {}) as Readonly<Record<string, unknown>>;
    if (typeof group !== "number") return `a group with \`group: ${abbreviated(group)}\`, which is not a number`;
    if (!Array.isArray(members) || !members.every(isNode))
      return `\`members: ${abbreviated(members)}\`, which are not all nodes of this cluster (${nodes.join(", ")})`;
    if (leader !== null && !isNode(leader))
      return `\`leader: ${abbreviated(leader)}\`, which is not a node of this cluster (${nodes.join(", ")})`;
  }
  return null;
}

const abbreviated = (value: unknown): string => (JSON.stringify(value) ?? String(value)).slice(0, 80);
