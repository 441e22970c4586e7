// Records whether the nodes that a partition has separated still reached each other through other services.
//
// A partition cuts the links between nodes. If their data takes a *detour*, it cuts only their heartbeats, and tests
// little (run/judge/not-tested/fault-rules.ts). So Minos reads the connections and the byte counts of all containers
// at the start and at the end of each cut (cluster/traffic.ts). An arrow says who has opened a connection:
//
//   n1 ─► proxy ─► proxy ─► n2     a detour
//   n1 ─► broker ◄─ n2             a detour, if the broker passes data on, which a collector of logs does not
//   n1 ◄─ mirror ─► n2             a detour, if nothing says that this service stands in front of the nodes
//   n1 ◄─ balancer ─► n2           none, because clients call it, or it has the name of a balancer or a monitor
//
// A host outside that the user has allowed counts as such a service. A volume that both nodes mount is a detour too, if
// a file in it has changed since the first cut.
import { parseTraffic, type TrafficReading, type WatchedContainer } from "../../../cluster/index.js";
import type { RunnerDetails } from "../../../history/index.js";
import { servingIn } from "../../prepare/prepare.js";
import type { Observer, RunContext } from "../observer.js";

export interface ReadContainer extends Omit<WatchedContainer, "readTables">, TrafficReading {}

/** What is known of the cluster, and of one partition in it. */
export interface Cut {
  /** The links that were cut, such as "n1>n2". */
  readonly links: readonly string[];
  readonly nodes: readonly string[];
  /** The containers that clients connect to. */
  readonly servers: readonly string[];
  /** The service of each node, if the system has several. */
  readonly services: Readonly<Record<string, string>> | undefined;
}

export function collectDetours({ test, cluster, recording }: RunContext): Observer | null {
  const { traffic, nodes } = cluster;
  if (traffic === undefined) return null;

  const layout = { nodes, servers: servingIn(test).servers, services: test.system.services };
  const readAll = (): Promise<readonly ReadContainer[]> =>
    Promise.all(
      traffic.containers().map(async (container) => ({ ...container, ...parseTraffic(await container.readTables()) })),
    );

  /** The reading at the start of each partition that is on. */
  const firstReadings = new Map<number, ReturnType<typeof readAll>>();
  let recorded: Promise<unknown> = Promise.resolve();
  /** The first partition that has cut each link, and the time of day at which the first of all began. */
  const firstCuts = new Map<string, number>();
  let firstCutAtMs: number | undefined;

  async function recordSharedVolumes(): Promise<void> {
    if (firstCutAtMs === undefined) return;

    for (const { path, nodes: sharers } of (await traffic?.changedVolumes?.(firstCutAtMs)) ?? []) {
      for (const [link, fault] of firstCuts) {
        const between = link.split(">").toSorted();
        if (between.every((node) => sharers.includes(node)))
          recording.record({
            type: "runner",
            what: "detour",
            detail: { fault, between, through: [`the volume at ${path}`] },
          });
      }
    }
  }

  async function recordDetour(fault: number, cut: Cut, firstReading: ReturnType<typeof readAll>): Promise<void> {
    const [before, after] = await Promise.all([firstReading, readAll()]);
    for (const detour of findDetours(before, after, cut))
      recording.record({ type: "runner", what: "detour", detail: { fault, ...detour } });
  }

  return {
    beforeLoad() {
      recording.subscribe((event) => {
        if (event.type !== "fault" || event.kind !== "partition") return;

        const { fault, stage, targets } = event;
        const cut = { ...layout, links: targets };
        const hasThirdParty = (): boolean => traffic.containers().some(({ name }) => isThirdParty(name, cut));
        if (stage === "confirmed-on" && hasThirdParty()) firstReadings.set(fault, readAll());
        if (stage === "confirmed-on") {
          firstCutAtMs ??= Date.now();
          for (const link of targets) firstCuts.set(link, firstCuts.get(link) ?? fault);
        }

        const firstReading = firstReadings.get(fault);
        if (stage !== "heal-requested" || firstReading === undefined) return;
        firstReadings.delete(fault);
        recorded = Promise.all([recorded, recordDetour(fault, cut, firstReading)]);
      });
    },
    afterFinalReads: async () => {
      await recorded;
      await recordSharedVolumes();
    },
  };
}

/** A replica that a partition leaves connected to both sides is part of its shape, and no way around it. */
function isThirdParty(name: string, { links, nodes, services = {} }: Cut): boolean {
  const ends = links.flatMap((link) => link.split(">"));
  return !nodes.includes(name) || !ends.some((end) => services[end] === services[name]);
}

type Detour = Omit<RunnerDetails["detour"], "fault">;

/** Returns the shortest detour for each pair of nodes between which a link was cut, if it has one. */
export function findDetours(
  before: readonly ReadContainer[],
  after: readonly ReadContainer[],
  cut: Cut,
): readonly Detour[] {
  const earlier = new Map(before.map((container) => [container.name, container]));
  const dials = dialsDuring(earlier, after);
  const thirdParties = after.filter(({ name }) => isThirdParty(name, cut));
  const relays = thirdParties.filter((relay) => hasRelayed(earlier.get(relay.name), relay)).map(({ name }) => name);
  const inFront = inFrontOfNodes(thirdParties, dials, cut);

  const pairs = new Map(cut.links.map((link) => link.split(">").toSorted()).map((pair) => [pair.join(), pair]));
  return [...pairs.values()].flatMap(([from = "", to = ""]) => {
    const through = shortestWay(from, to, { dials, relays, inFront });
    return through === null ? [] : [{ between: [from, to], through }];
  });
}

interface Dial {
  /** Null if the caller is no container, as the clients are. */
  readonly caller: string | null;
  readonly callee: string | null;
}

/** Who has had a connection to whom. One that was closed before the first reading does not count. */
function dialsDuring(earlier: ReadonlyMap<string, ReadContainer>, after: readonly ReadContainer[]): readonly Dial[] {
  const nameAt = new Map(after.flatMap(({ name, addresses }) => addresses.map((address) => [address, name] as const)));
  const dials = new Map<string, Dial>();

  for (const { name, connections } of after) {
    const closed = (earlier.get(name)?.connections ?? []).filter(({ isOpen }) => !isOpen);
    const oldIds = new Set(closed.map(({ id }) => id));
    for (const { remoteAddress, isDialled } of connections.filter(({ id }) => !oldIds.has(id))) {
      const peer = nameAt.get(remoteAddress) ?? null;
      const dial = isDialled ? { caller: name, callee: peer } : { caller: peer, callee: name };
      dials.set(`${dial.caller} ${dial.callee}`, dial);
    }
  }
  return [...dials.values()];
}

/** A service that passes data on sends at least this share of what it receives. A sink only acknowledges. */
const minShareSent = 0.2;
/** Fewer bytes than this may be the error of the estimate, which takes all headers to have one size. */
const minSentBytes = 64;

/** A service whose bytes are not known may have passed data on, so its connections alone decide. */
function hasRelayed(before: ReadContainer | undefined, after: ReadContainer): boolean {
  const first = before?.payloadBytes ?? null;
  const last = after.payloadBytes;
  if (first === null || last === null) return true;

  const sent = last.sent - first.sent;
  return sent >= minSentBytes && sent >= minShareSent * (last.received - first.received);
}

/**
 * The services that have a reason of their own to call several nodes: those that get clients or faults, those that are
 * named like it, and all that these call in turn.
 */
function inFrontOfNodes(thirdParties: readonly ReadContainer[], dials: readonly Dial[], cut: Cut): ReadonlySet<string> {
  const hasClients = (name: string): boolean =>
    cut.servers.includes(name) || dials.some(({ caller, callee }) => caller === null && callee === name);
  const first = thirdParties.filter(({ name, isUsualCaller }) => isUsualCaller || hasClients(name));

  const inFront = new Set(first.map(({ name }) => name));
  // The loop also visits the names that it adds.
  for (const name of inFront) {
    const callees = thirdParties.filter((other) =>
      dials.some((dial) => dial.caller === name && dial.callee === other.name),
    );
    for (const callee of callees) inFront.add(callee.name);
  }
  return new Set([...inFront, ...cut.nodes]);
}

interface Graph {
  readonly dials: readonly Dial[];
  readonly relays: readonly string[];
  readonly inFront: ReadonlySet<string>;
}

/** Searches breadth first for the services that link two nodes. Returns null if none do. */
function shortestWay(from: string, to: string, { dials, relays, inFront }: Graph): readonly string[] | null {
  // `hasCalledPrevious` says whether the last service of a way has opened its connection to the one before it.
  const ways = [{ last: from, through: [] as readonly string[], hasCalledPrevious: false }];
  const visited = new Set<string>();

  for (const { last, through, hasCalledPrevious } of ways) {
    for (const { caller, callee } of dials) {
      const isCaller = caller === last;
      const next = isCaller ? callee : caller;
      if (next === null || (!isCaller && callee !== last)) continue;
      if (isCaller && hasCalledPrevious && inFront.has(last)) continue;
      if (next === to && through.length > 0) return through;

      const step = `${next} ${isCaller}`;
      if (!relays.includes(next) || through.includes(next) || visited.has(step)) continue;
      visited.add(step);
      ways.push({ last: next, through: [...through, next], hasCalledPrevious: !isCaller });
    }
  }
  return null;
}
