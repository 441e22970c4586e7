// The kinds of cells. Parsed EDN is stored as an array of 32-bit integers, called cells (see cells.ts). The first cell
// of each form, which means of each EDN value, has one of these kinds. The kind says what the cells after it hold.

/** A form without parts, such as a string, a keyword or nil. */
export const leaf = 0;
export const vector = 1;
export const list = 2;
export const set = 3;
/** The cells of the first key follow, then those of its value, then those of the second key, and so on. */
export const map = 4;
/** `#tag form`. The tag follows as a leaf, and then the form. */
export const tagged = 5;
/**
 * An integer that is negative or too large for one cell. Two cells follow, `billions` and `rest`, and the integer is
 * `billions * 10^9 + rest`. Both cells have the sign of the integer.
 */
export const long = 6;
/** An integer from 0 to below 10^9. The cell is that integer itself. */
export const integer = 7;
