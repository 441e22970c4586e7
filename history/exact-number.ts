// Gives each number one text, so that equal numbers are equal however a file writes them, and different numbers stay
// different even if a double cannot tell them apart.

/**
 * A limit that keeps a huge number from taking much time or memory. A text with more characters than this is not
 * normalised, and a number whose exponent is larger than this keeps the form `1e999` instead of being written out.
 */
const maxDigits = 400;

/**
 * The plain decimal text of an EDN number: `5N`, `0x5`, `5.0`, `50e-1M` and `10/2` are all "5".
 * Any other ratio is reduced to its lowest terms. A text that is no number stays as it is.
 */
export function exactNumber(text: string): string {
  const sign = text.startsWith("-") ? "-" : "";
  const unsigned = text.slice(sign.length);
  const magnitude = unsigned.length > maxDigits ? unsigned.replace(precisionSuffix, "") : normaliseUnsigned(unsigned);
  return magnitude === "0" ? magnitude : sign + magnitude;
}

/** Clojure marks a big integer with N, and a big decimal with M. */
const precisionSuffix = /[NM]$/;
const hexadecimal = /^0[xX][\da-fA-F]+$/;
const ratio = /^(\d+)\/(\d+)$/;
/** Captures the whole part, the fraction and the exponent. */
const decimal = /^(\d+)(?:\.(\d*))?(?:[eE]([+-]?\d{1,9}))?[NM]?$/;

function normaliseUnsigned(text: string): string {
  if (hexadecimal.test(text)) return String(BigInt(text));

  const [, numerator, denominator] = ratio.exec(text) ?? [];
  if (numerator !== undefined && denominator !== undefined) return reduceRatio(BigInt(numerator), BigInt(denominator));

  const [, whole, fraction = "", power = "0"] = decimal.exec(text) ?? [];
  return whole === undefined ? text : normaliseDecimal(whole, fraction, Number(power));
}

function reduceRatio(numerator: bigint, denominator: bigint): string {
  const divisor = greatestCommonDivisor(numerator, denominator);
  return `${numerator / divisor}/${denominator / divisor}`.replace(/\/1$/, "");
}

function greatestCommonDivisor(left: bigint, right: bigint): bigint {
  return right === 0n ? left : greatestCommonDivisor(right, left % right);
}

function normaliseDecimal(whole: string, fraction: string, power: number): string {
  // The number is `digits` × 10^`exponent`, where `digits` has no zeros at either end.
  const withTrailingZeros = (whole + fraction).replace(/^0+/, "");
  const digits = withTrailingZeros.replace(/0+$/, "");
  const exponent = power - fraction.length + withTrailingZeros.length - digits.length;

  if (digits === "") return "0";
  if (Math.abs(exponent) > maxDigits) return `${digits}e${exponent}`;
  if (exponent >= 0) return digits + "0".repeat(exponent);
  // The exponent is negative, so its size is the number of digits behind the point. At least one must stand before it.
  const padded = digits.padStart(1 - exponent, "0");
  return `${padded.slice(0, exponent)}.${padded.slice(exponent)}`;
}

/**
 * Converts a result of `exactNumber` to a double. Returns null if that double would print as another number, so no two
 * different numbers get the same double.
 */
export function doubleOf(exact: string): number | null {
  const value = Number(exact);
  const printed = String(value);
  return Number.isFinite(value) && (printed === exact || exactNumber(printed) === exact) ? value : null;
}
