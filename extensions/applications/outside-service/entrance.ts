// An *entrance* is a port of Minos at which the calls of one node to one address of the outside service arrive. The
// port says who calls, so a call needs nothing that the application would not send to its real provider.
import type { Address } from "../../../cluster/index.js";

export type Protocol = "http" | "smtp";

export interface Entrance {
  readonly caller: string;
  /** The name in `x-minos.outside` that the caller dials. */
  readonly service?: string;
  /** Where the user's mock listens. Without a mock, Minos answers itself. */
  readonly mock?: Address;
  /** Default: the first bytes of a connection to the mock tell the protocol. */
  readonly protocol?: Protocol;
  /** Whether each connection begins with TLS, or a sender of mail may ask for it. Default: neither. */
  readonly tls?: "implicit" | "starttls" | undefined;
  /** The path with which each call must begin, such as `/5f1c`. */
  readonly basePath?: string;
}

/** The service closes no idle connection within this time, because that would be a fault that no plan has. */
export const keepAliveMs = 24 * 3_600_000;
/** A mock may be slow on purpose, or keep a long poll open. After this time, it counts as unreachable. */
export const mockTimeoutMs = 120_000;
