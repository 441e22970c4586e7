// One text for each number, so that equal numbers are equal however a file writes them.

/** A number with more zeros than this keeps its exponent, and a longer one is not converted. */
const maxDigits = 400;

/**
 * The plain decimal text of an EDN number: `5N`, `0x5`, `5.0`, `50e-1M` and `10/2` are all "5".
 * Another ratio is in its lowest terms. Any other text stays as it is.
 */
export function exactNumber(text: string): string {
  const [, sign = "", body = ""] = /^(-?)(.*)$/s.exec(text) ?? [];
  const size = body.length > maxDigits ? body.replace(/[NM]$/, "") : sizeOf(body);
  return size === "0" ? size : sign + size;
}

function sizeOf(text: string): string {
  if (/^0[xX][\da-fA-F]+$/.test(text)) return String(BigInt(text));
  const [, over, under] = /^(\d+)\/(\d+)$/.exec(text) ?? [];
  if (over !== undefined && under !== undefined) {
    const divisor = greatestDivisor(BigInt(over), BigInt(under));
    return `${BigInt(over) / divisor}/${BigInt(under) / divisor}`.replace(/\/1$/, "");
  }
  const [, whole, fraction = "", power = "0"] = /^(\d+)(?:\.(\d*))?(?:[eE]([+-]?\d{1,9}))?[NM]?$/.exec(text) ?? [];
  if (whole === undefined) return text;
  const all = (whole + fraction).replace(/^0+/, "");
  const digits = all.replace(/0+$/, "");
  const exponent = Number(power) - fraction.length + all.length - digits.length;
  if (digits === "") return "0";
  if (Math.abs(exponent) > maxDigits) return `${digits}e${exponent}`;
  if (exponent >= 0) return digits + "0".repeat(exponent);
  const padded = digits.padStart(1 - exponent, "0");
  return `${padded.slice(0, exponent)}.${padded.slice(exponent)}`;
}

function greatestDivisor(one: bigint, other: bigint): bigint {
  return other === 0n ? one : greatestDivisor(other, one % other);
}

/** The double that prints as this number, or null. So no two numbers get the same double. */
export function doubleOf(exact: string): number | null {
  const value = Number(exact);
  const printed = String(value);
  return Number.isFinite(value) && (printed === exact || exactNumber(printed) === exact) ? value : null;
}
