// The ids that clients submit to an application. Its workload draws them, and canaries falsify them.

/**
 * The ids are whole numbers from this range, so that Minos recognises them in a call of any format. They fit into a
 * signed column of 32 bits. As seconds since 1970 they lie before 2018, so no time stamp of today is taken for an id.
 */
export const effectIds = { min: 1_100_000_000, max: 1_499_999_999 } as const;
