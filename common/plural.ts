/** A count with its noun, such as `1 node` or `3 nodes`. The plural is always formed with "s". */
export const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`;
