// Translates the faults of directed links into the state of proxies. A "toxic" is Toxiproxy's name for one fault on one
// direction of a proxy.
//
// The link a>b stands for all bytes from a to b, whoever has opened the connection. So it uses two proxies:
//
//   the proxy that a dials to reach b:   upstream is a>b,   downstream is b>a
//   the proxy that b dials to reach a:   upstream is b>a,   downstream is a>b
import type { CutMode, LinkShape, Stream } from "./types.js";

/** The desired state of one directed link. */
export interface LinkState {
  /** How the link is cut, or null if it is not. */
  readonly cut: CutMode | null;
  /** The link's delay, bandwidth and the like, or null for none. */
  readonly shape: LinkShape | null;
  /** For how long the link collects the bytes that are to be late, or null if it holds none. */
  readonly collectLateMs: number | null;
}

/** The state of a link without any fault. */
export const untouched: LinkState = { cut: null, shape: null, collectLateMs: null };

export interface DesiredToxic {
  readonly name: string;
  readonly type: "timeout" | "bandwidth" | "latency" | "slicer" | "limit_data" | "reset_peer" | "slow_close" | "late";
  readonly stream: Stream;
  readonly attributes: Readonly<Record<string, number>>;
}

export interface DesiredProxy {
  readonly enabled: boolean;
  /** The toxics, in the order in which they must be added. */
  readonly toxics: readonly DesiredToxic[];
}

/** Toxiproxy's toxics take whole numbers only. */
const toWholeNumber = (value: number): number => Math.max(0, Math.round(value));

function shapeToxics(shape: LinkShape, stream: Stream): readonly DesiredToxic[] {
  const toxics: DesiredToxic[] = [];
  const add = (name: string, type: DesiredToxic["type"], attributes: DesiredToxic["attributes"]): void => {
    toxics.push({ name: `${name}-${stream}`, type, stream, attributes });
  };

  const { latencyMs = 0, jitterMs = 0, bandwidthKbPerS, slicing, limitBytes, resetAfterMs, closeAfterMs } = shape;
  if (latencyMs > 0 || jitterMs > 0)
    add("latency", "latency", { latency: toWholeNumber(latencyMs), jitter: toWholeNumber(jitterMs) });
  // The rate is at least 1, because a rate of 0 holds all bytes back in Toxiproxy 2.12, and none in 2.13.
  if (bandwidthKbPerS !== undefined)
    add("bandwidth", "bandwidth", { rate: Math.max(1, toWholeNumber(bandwidthKbPerS)) });
  // The size is at least 1, because Toxiproxy cannot slice with 0. The delay is in microseconds.
  if (slicing !== undefined)
    add("slicer", "slicer", {
      average_size: Math.max(1, toWholeNumber(slicing.pieceBytes)),
      delay: toWholeNumber(slicing.pauseMs * 1000),
    });
  if (limitBytes !== undefined) add("limit", "limit_data", { bytes: Math.max(1, toWholeNumber(limitBytes)) });
  if (resetAfterMs !== undefined) add("reset", "reset_peer", { timeout: toWholeNumber(resetAfterMs) });
  if (closeAfterMs !== undefined) add("slow-close", "slow_close", { delay: toWholeNumber(closeAfterMs) });
  return toxics;
}

/**
 * A stall is a delay of a week, whose removal delivers the bytes that it holds. A bandwidth of 0 would not do, because
 * Toxiproxy 2.13 takes that to mean no limit.
 */
const stallMs = 7 * 24 * 3_600_000;

function cutToxics(cut: CutMode | null, stream: Stream): readonly DesiredToxic[] {
  if (cut === "stall") return [{ name: `stall-${stream}`, type: "latency", stream, attributes: { latency: stallMs } }];
  // The toxic `timeout` with the value 0 discards all bytes. A cut of a>b in the mode `reset` needs it too. That mode
  // disables the proxy that a dials, which stops only a's own connections. But a's answers on the connections that b
  // has opened must stop as well.
  if (cut === "drop" || (cut === "reset" && stream === "downstream"))
    return [{ name: `drop-${stream}`, type: "timeout", stream, attributes: { timeout: 0 } }];
  return [];
}

const lateToxics = ({ collectLateMs }: LinkState, stream: Stream): readonly DesiredToxic[] =>
  collectLateMs === null
    ? []
    : [{ name: `late-${stream}`, type: "late", stream, attributes: { collect: collectLateMs } }];

/** Returns the state of the proxy that a dials to reach b, given the links a>b (`forward`) and b>a (`backward`). */
export function desiredProxy(forward: LinkState, backward: LinkState): DesiredProxy {
  return {
    enabled: forward.cut !== "reset",
    toxics: [
      ...(forward.shape === null ? [] : shapeToxics(forward.shape, "upstream")),
      ...(backward.shape === null ? [] : shapeToxics(backward.shape, "downstream")),
      ...cutToxics(forward.cut, "upstream"),
      ...cutToxics(backward.cut, "downstream"),
      ...lateToxics(forward, "upstream"),
      ...lateToxics(backward, "downstream"),
    ],
  };
}

export function sameAttributes(left: DesiredToxic["attributes"], right: DesiredToxic["attributes"]): boolean {
  const names = new Set([...Object.keys(left), ...Object.keys(right)]);
  return [...names].every((name) => (left[name] ?? 0) === (right[name] ?? 0));
}
