// What the checkers of leases and of expiring entries assume about the clock of a server.

/**
 * A checker relies only on this share of a time to live. The share is below 1 because a server's clock
 * may run faster than that of Minos.
 */
export const certainShareOfTtl = 0.9;
