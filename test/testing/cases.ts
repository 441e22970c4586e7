// How much a test tries. `npm test` takes a sample, `npm run nightly` takes everything.

/** Whether this is `npm run nightly`. */
export const isNightly = process.env["MINOS_NIGHTLY"] === "1";

/**
 * Of the cases that a test tries at night, a tenth by day. The first ones, so that a seed means the
 * same in both.
 */
export function cases(atNight: number): number {
  return isNightly ? atNight : Math.ceil(atNight / 10);
}
