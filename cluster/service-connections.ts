// The part of a cluster that the faults of connections need with `of: services`.
import type { Random } from "../common/index.js";
import type { BrokenRequests, RequestBreakage, ServerError } from "../history/index.js";
import type { DirectedLink, NodeName } from "./names.js";

/** The connections that nodes open to other nodes as their clients, as an application does to its database. */
export interface ServiceConnections {
  /** The links from a caller to a node that it may call. They are known before the boot. */
  readonly links: readonly DirectedLink[];
  /** Creates the relays of one fault for the links to these nodes. Nothing happens until they begin. */
  relaysTo(callees: readonly NodeName[], options: BreakOptions): ServiceRelays;
}

export interface BreakOptions {
  /** The ways in which requests are broken. */
  readonly breakages: readonly RequestBreakage[];
  /** The kinds of requests that are hit before all others. */
  readonly wanted?: readonly string[] | undefined;
  /** The only error with which requests are answered. */
  readonly error?: ServerError | undefined;
  readonly random: Random;
}

/** Waits for at most `limitMs` until a condition holds, and tells whether it does. */
export interface Poller {
  pollUntil(holds: () => boolean, limitMs: number): Promise<boolean>;
}

/** The relays of one fault. */
export interface ServiceRelays {
  /** Leads the links through the relays, and waits for their first breaks. */
  begin(poller: Poller): Promise<void>;
  /** Lets new connections go directly again, and closes the relays with their connections. */
  end(): Promise<void>;
  /** Counts the breaks that are alike in their link, their way and their kind. */
  brokenRequests(): readonly BrokenRequests[];
  /** How many requests and answers each relay has seen, by the name of its link. */
  sightings(): Readonly<Record<string, number>>;
}

/** The runs of a hunt tell each other by states with this prefix which kinds of requests they have hit. */
export const prefixOfHit = "hit request ";
export const isHitOfRequest = (state: string): boolean => state.includes(prefixOfHit);

/** By states with this prefix, the runs of a hunt tell each other which site of a lost id each has reported first. */
export const prefixOfSite = "site of a loss: ";
export const isSiteOfLoss = (state: string): boolean => state.includes(prefixOfSite);
