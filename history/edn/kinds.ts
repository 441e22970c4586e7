// The kinds of cells, which are the integers that stand for parsed EDN (see cells.ts).

/** A form without parts, such as a string, a keyword or nil. */
export const leaf = 0;
export const vector = 1;
export const list = 2;
export const set = 3;
/** The keys and values of a map follow in turn. */
export const map = 4;
/** `#tag form`. The tag follows as a leaf, and then the form. */
export const tagged = 5;
/**
 * An integer that is negative or too large for one cell. Two cells follow, both with its sign: its billions, and the
 * rest.
 */
export const long = 6;
/** An integer from 0 to below 10^9, which is its own cell. */
export const integer = 7;
