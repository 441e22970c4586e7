// How much a test tries. `npm test` takes a sample, `npm run nightly` takes everything.

/** Whether this is `npm run nightly`. */
export const isNightly = process.env["MINOS_NIGHTLY"] === "1";

/**
 * The number of cases to try: all at night, otherwise the first tenth. Taking the first ones gives
 * a seed the same meaning in both.
 */
export function cases(atNight: number): number {
  return isNightly ? atNight : Math.ceil(atNight / 10);
}
