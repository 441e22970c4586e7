// How much a test tries: a sample by day, and everything in `npm run nightly`.

/** Whether this is `npm run nightly`. */
export const isNightly = process.env["MINOS_NIGHTLY"] === "1";

/**
 * The number of cases to try: all at night, otherwise the first `byDay`. Taking the first ones gives
 * a seed the same meaning in both.
 */
export function cases(atNight: number, byDay = Math.ceil(atNight / 10)): number {
  return isNightly ? atNight : byDay;
}

/** Like `cases`, for a test whose long series does not fit into the night. `MINOS_CASES` asks for that series. */
export const longCases = (atNight: number, byDay: number): number =>
  Number(process.env["MINOS_CASES"] ?? cases(atNight, byDay));
