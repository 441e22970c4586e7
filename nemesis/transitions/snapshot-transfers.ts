// Recognises the transfers of snapshots, from the system's `snapshotLines` and from `receivesSnapshot` in its statuses.
//
//   the source logs `sent`              x
//   the status has `receivesSnapshot`     x  x  x
//   the node logs `receiving`            x
//   the node logs `received`                      x
//                                       |---------|
//
// A system gives any of these signs, and several may belong to one transfer. So all signs for one node and group are
// one transfer, until a line comes for the second time, or no sign has come for a while. A single line shows only that
// there was a transfer. A fault can be seen to interrupt one only with `receiving` or the status.
import type { NodeName, NodeStatus, System } from "../../cluster/index.js";
import type { TimeNs } from "../../history/index.js";
import { groupsWith, type Layout, type Sighting, type Sightings } from "./sightings.js";

const lineKinds = ["sent", "receiving", "received"] as const;
type LineKind = (typeof lineKinds)[number];

interface Transfer {
  readonly sighting: Sighting;
  readonly lines: Set<LineKind>;
  /** What has shown the transfer to be under way at the last look. Null if it may be over. */
  shownBy: "status" | "log" | null;
  /** Whether its end was seen, or the system cannot show an end. */
  isCompleted: boolean;
  lastSignNs: TimeNs;
}

/** A transfer whose line `received` has not come after this time has failed. */
const maxTransferNs = 10e9;

export interface SnapshotTransfersOptions {
  readonly patterns: System["snapshotLines"];
  /** The nodes that are back and may not have caught up yet, the latest last. */
  readonly returned: () => readonly NodeName[];
  /** Called whenever a node is seen to be getting a snapshot. */
  readonly onUnderWay: (node: NodeName, timeNs: TimeNs) => void;
  /** A transfer is over when it has had no sign for this long. */
  readonly quietNs: TimeNs;
}

export class SnapshotTransfers {
  /** The transfers that are not recorded yet, by their node and group. */
  readonly #open = new Map<string, Transfer>();
  /** The node that has last come back. A source may send its snapshot long after that node's first bytes. */
  #lastReturned: NodeName | undefined;

  constructor(
    private readonly sightings: Sightings,
    private readonly layout: Layout,
    private readonly options: SnapshotTransfersOptions,
  ) {}

  get isAnyUnderWay(): boolean {
    return [...this.#open.values()].some(({ shownBy }) => shownBy !== null);
  }

  seeStatus(node: NodeName, { groups }: NodeStatus, timeNs: TimeNs): void {
    for (const { group, receivesSnapshot } of groups) {
      const open = this.#open.get(keyOf(node, group));
      if (receivesSnapshot === true) {
        const transfer = open ?? this.#begin(node, group, "status", timeNs);
        transfer.shownBy = "status";
        transfer.isCompleted = false;
        this.#seeUnderWay(transfer, timeNs);
      } else if (open?.shownBy === "status") {
        open.shownBy = null;
        open.isCompleted = true;
      }
    }
  }

  /** Takes the lines that a node has logged up to `timeNs`. Call this after each look at the log, even without lines. */
  seeLines(node: NodeName, lines: readonly string[], timeNs: TimeNs): void {
    for (const line of lines) {
      for (const kind of lineKinds) {
        const pattern = this.options.patterns?.[kind];
        // A /g pattern would carry its position from line to line, unless it is searched for or copied.
        const match = pattern === undefined || line.search(pattern) === -1 ? null : new RegExp(pattern).exec(line);
        if (match !== null) this.#seeLine(kind, node, match.groups?.["group"], timeNs);
      }
    }

    for (const transfer of this.#open.values()) {
      if (transfer.shownBy === "log" && transfer.sighting.node === node) this.#seeUnderWay(transfer, timeNs);
    }
  }

  /** The node stands still from now on, so a transfer that was under way at the last look cannot have ended. */
  seeHalt(node: NodeName, timeNs: TimeNs, hasExited: boolean): void {
    for (const [key, transfer] of this.#open) {
      if (transfer.sighting.node !== node) continue;
      if (transfer.shownBy !== null) this.#seeUnderWay(transfer, timeNs);
      if (hasExited) this.#close(key);
    }
  }

  tick(nowNs: TimeNs): void {
    this.#lastReturned = this.options.returned().at(-1) ?? this.#lastReturned;

    for (const [key, { sighting, shownBy, lastSignNs }] of this.#open) {
      const hasFailed = shownBy === "log" && nowNs - sighting.beganNs > maxTransferNs;
      const isQuiet = shownBy === null && nowNs - lastSignNs > this.options.quietNs;
      if (hasFailed || isQuiet) this.#close(key);
    }
  }

  #seeLine(kind: LineKind, logger: NodeName, namedGroup: string | undefined, timeNs: TimeNs): void {
    const group = namedGroup === undefined ? (groupsWith(logger, this.layout)[0]?.group ?? 0) : Number(namedGroup);
    const node = kind === "sent" ? this.#receiverFrom(logger, group) : logger;
    if (node === undefined) return;

    const key = keyOf(node, group);
    if (this.#open.get(key)?.lines.has(kind) === true) this.#close(key);

    // A system may end each kind of catch-up with the same line. That line then counts only after `receiving`.
    const open = this.#open.get(key);
    const followsReceiving = this.options.patterns?.receiving === undefined || open?.lines.has("receiving") === true;
    if (kind === "received" && !followsReceiving) return;

    const transfer = open ?? this.#begin(node, group, "log", timeNs);
    transfer.lines.add(kind);
    transfer.lastSignNs = timeNs;
    this.options.onUnderWay(node, transfer.sighting.lastNs);
    if (kind === "sent") {
      transfer.sighting.peers = [logger];
    } else if (this.options.patterns?.received !== undefined) {
      transfer.shownBy = kind === "receiving" ? "log" : null;
      transfer.isCompleted = kind === "received";
    }
  }

  /** A source does not say to whom it has sent. That is a node whose transfer lacks this line, or the last to return. */
  #receiverFrom(source: NodeName, group: number): NodeName | undefined {
    const open = [...this.#open.values()].filter(({ sighting }) => sighting.group === group);
    const receivers = open.filter(({ lines }) => !lines.has("sent")).map(({ sighting }) => sighting.node);
    const members = this.layout.groups().find((layout) => layout.group === group)?.members ?? [];

    const candidates = [...receivers, ...this.options.returned().toReversed(), this.#lastReturned, ...members];
    return candidates.find((node) => node !== undefined && node !== source && members.includes(node));
  }

  #begin(node: NodeName, group: number, seenBy: Sighting["seenBy"], beganNs: TimeNs): Transfer {
    const leader = this.layout.leaderOf(group);
    const peers = leader === null || leader === node ? [] : [leader];
    const first = { kind: "snapshot-transfer", node, peers, group, seenBy, beganNs, isProven: true } as const;

    const sighting = this.sightings.begin(first);
    const transfer: Transfer = { sighting, lines: new Set(), shownBy: null, isCompleted: true, lastSignNs: beganNs };
    this.#open.set(keyOf(node, group), transfer);
    return transfer;
  }

  #seeUnderWay(transfer: Transfer, timeNs: TimeNs): void {
    transfer.sighting.lastNs = Math.max(transfer.sighting.lastNs, timeNs);
    transfer.lastSignNs = transfer.sighting.lastNs;
    this.options.onUnderWay(transfer.sighting.node, timeNs);
  }

  #close(key: string): void {
    const transfer = this.#open.get(key);
    if (transfer !== undefined) this.sightings.end(transfer.sighting, transfer.isCompleted);
    this.#open.delete(key);
  }
}

const keyOf = (node: NodeName, group: number): string => `${node} ${group}`;
