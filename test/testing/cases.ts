// How much a test tries: a sample by day, and everything in `npm run nightly`.

/** Whether this is `npm run nightly`. */
export const isNightly = process.env["MINOS_NIGHTLY"] === "1";

/**
 * The number of cases to try: all at night, otherwise the first tenth. Taking the first ones gives
 * a seed the same meaning in both.
 */
export function cases(atNight: number): number {
  return isNightly ? atNight : Math.ceil(atNight / 10);
}
