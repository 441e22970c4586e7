// Finds the times in which the injected faults left a client without a quorum.
//
// A client has a *quorum* if its node is up, and reaches a node that could lead: one that is connected with a majority
// of its replicas. If a system has several tiers, such as two application servers and one database, the client needs
// that in each tier, and the tiers must be connected. So the only database of a system is a majority of its own:
//
//   n1 of n1, n2, n3 is paused    the clients of n1 have no quorum, and those of n2 and n3 have one
//   n1 and n2 are killed          no client has a quorum
//   the only database is killed   the clients of the application servers have no quorum
//
// This file only reads the faults. outages.ts compares the result with what the clients saw.
import { nodeEvents, type HistoryEvent, type NodeEvent, type TimeNs } from "../../history/index.js";
import type { FaultSpan, LossKind } from "../common/faults.js";
import type { PackedRun } from "../common/packed-run.js";
import { showsDown } from "./down-nodes.js";

export interface Period {
  readonly fromNs: TimeNs;
  readonly untilNs: TimeNs;
}

/** A period in which a fault has certainly taken one thing away. */
export interface Loss extends Period {
  readonly of: LossKind;
  readonly name: string;
}

/** Everything that the faults of a run have taken away. A loss that was never healed ends with the history. */
export function lossesOf({
  history,
  faults,
  lossByKind,
}: Pick<PackedRun, "history" | "faults" | "lossByKind">): Loss[] {
  const { others: events, endNs } = history;
  const spans = new Map(faults.map((span) => [span.fault, span]));
  const losses: Loss[] = [];
  for (const event of events) {
    if (event.type !== "fault" || event.stage !== "confirmed-on") continue;

    const period = { fromNs: event.time, untilNs: spans.get(event.fault)?.healRequested ?? endNs };
    for (const name of event.targets) {
      const of = showsDown(event.evidence, name) ? "node" : lossByKind?.get(event.kind);
      if (of !== undefined) losses.push({ ...period, of, name });
    }
  }
  return [...losses, ...restartsOf(events, faults, endNs)];
}

/**
 * The times from each expected exit during a fault to the node's next start. Many faults start a node again before they
 * are confirmed, and some make another node than their target exit by design.
 */
function restartsOf(events: readonly HistoryEvent[], faults: readonly FaultSpan[], endNs: TimeNs): Loss[] {
  const startsByNode = Map.groupBy(nodeEvents(events, "started"), ({ node }) => node);
  const isDuringFault = ({ time }: NodeEvent): boolean =>
    faults.some(({ requested, confirmedOff }) => (requested ?? Infinity) <= time && time <= (confirmedOff ?? endNs));

  return nodeEvents(events, "exited")
    .filter((exit) => exit.expected && isDuringFault(exit))
    .map(({ node, time }) => {
      const start = startsByNode.get(node)?.find((event) => event.time >= time);
      return { of: "node", name: node, fromNs: time, untilNs: start?.time ?? endNs };
    });
}

/** The way that an operation takes. */
export interface Route {
  /** The nodes that the client may ask. There are several if the client chooses its node by itself. */
  readonly servers: readonly string[];
  /** The replicas that hold the operation's key, divided by the service that they run. */
  readonly tiers: readonly (readonly string[])[];
}

/** The periods in which a route had no quorum, in the order of time. */
export function periodsWithoutQuorum(route: Route, losses: readonly Loss[]): readonly Period[] {
  const beginningAt = Map.groupBy(losses, ({ fromNs }) => fromNs);
  const changesNs = [...new Set(losses.flatMap(({ fromNs, untilNs }) => [fromNs, untilNs]))];

  const periods: Period[] = [];
  let active: readonly Loss[] = [];
  let lostSinceNs: TimeNs | null = null;
  for (const timeNs of changesNs.toSorted((left, right) => left - right)) {
    active = [...active, ...(beginningAt.get(timeNs) ?? [])].filter(({ untilNs }) => untilNs > timeNs);
    if (active.length > 0 && !hasQuorum(route, active)) {
      lostSinceNs ??= timeNs;
    } else if (lostSinceNs !== null) {
      periods.push({ fromNs: lostSinceNs, untilNs: timeNs });
      lostSinceNs = null;
    }
  }
  return periods;
}

function hasQuorum({ servers, tiers }: Route, losses: readonly Loss[]): boolean {
  const lost = (of: Loss["of"]) => new Set(losses.filter((loss) => loss.of === of).map(({ name }) => name));
  const downNodes = lost("node");
  const cutLinks = lost("link");
  const cutFromClients = lost("clients");
  const onLostMachine = lost("machine");

  // A request needs its answer, so a link that is cut in one direction connects nothing.
  const areConnected = (one: string, other: string): boolean =>
    !downNodes.has(one) &&
    !downNodes.has(other) &&
    onLostMachine.has(one) === onLostMachine.has(other) &&
    !cutLinks.has(`${one}>${other}`) &&
    !cutLinks.has(`${other}>${one}`);
  const possibleLeadersOf = (tier: readonly string[]): readonly string[] =>
    tier.filter((node) => 2 * tier.filter((peer) => areConnected(node, peer)).length > tier.length);
  const leadersByTier = tiers.map(possibleLeadersOf);

  const reachesEachTier = (node: string): boolean =>
    leadersByTier.every((leaders) => leaders.some((leader) => areConnected(node, leader)));
  // A request may pass several tiers, such as a connection pooler and then the database.
  const areTiersConnected = leadersByTier.every((leaders) => leaders.some(reachesEachTier));
  return areTiersConnected && servers.some((server) => !cutFromClients.has(server) && reachesEachTier(server));
}
