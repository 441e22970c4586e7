// Some clusters are at their weakest under a few families, which are called their *favourites*. A hunt gives them more
// of its time in such a cluster. Otherwise a costly cluster of five nodes, for example, would mostly get trials that three
// nodes can take as well.
import type { ScheduleLimits } from "../../check-schedule.js";

/** A group with this many members still has a majority while two of them are out. */
const minLargeGroup = 5;
/** A favourite has this many times its usual weight. */
const favouriteFactor = 4;

/**
 * Whether a client of the user's talks to a released server of somebody else. The client's library is then the part
 * that is new. The candidates of an election have a family of their own.
 */
export const testsClientLibrary = ({ system, leaseMs }: ScheduleLimits): boolean =>
  system.clientCommand !== undefined && system.buildHash === null && system.version !== "" && leaseMs === undefined;

export const isSingleNode = ({ groups }: ScheduleLimits): boolean =>
  groups.length === 1 && groups.every(({ members }) => members.length === 1);

/** Whether the system consists of services that call each other, and that follow no leader. */
export const isApplication = ({ callingLinks = [], system }: ScheduleLimits): boolean =>
  callingLinks.length > 0 && system.electsLeaders !== true;

const clusterTraits = {
  /** No peer repairs what the only node has lost in a crash. */
  "single-node": isSingleNode,
  /** Two members can fall behind at once, and one of them can then lead the other. */
  "large-group": ({ groups, system }) =>
    system.electsLeaders === true && groups.some(({ members }) => members.length >= minLargeGroup),
  /** Safety rests on a leader that notices the end of its lease. */
  "leader-lease": ({ system }) => system.electsLeaders === true && system.timing.leaseMs !== undefined,
  /** The services keep their state elsewhere, so they lose work between two requests, or when their database crashes. */
  application: isApplication,
  "client-library": testsClientLibrary,
  /** The makers of a system have tested its crashes and partitions, but seldom under this platform or this operator. */
  platform: ({ hasPlatform }) => hasPlatform === true,
} as const satisfies Record<string, (limits: ScheduleLimits) => boolean>;

export type ClusterTrait = keyof typeof clusterTraits;

const isFavourite = (
  { favouriteOf = [] }: { readonly favouriteOf?: readonly ClusterTrait[] },
  limits: ScheduleLimits,
): boolean => favouriteOf.some((trait) => clusterTraits[trait](limits));

/** The weight that a hunt gives a family in this cluster. */
export const weightIn = (
  family: Parameters<typeof isFavourite>[0] & { readonly weight: number },
  limits: ScheduleLimits,
): number => family.weight * (isFavourite(family, limits) ? favouriteFactor : 1);

/** Whether a run gives a family more time. A preset with a fixed order keeps its own weights. */
export const isFavoured = (
  family: Parameters<typeof isFavourite>[0] & { readonly isRandomised?: boolean | undefined },
  limits: ScheduleLimits,
): boolean => family.isRandomised === true && isFavourite(family, limits);
