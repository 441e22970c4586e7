// Durations as people write them: `60s`, `500ms`, `2m`, `1h`.
import { UsageError } from "./usage-error.js";

/** The length of each unit in milliseconds. */
const unitMs = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 } as const;

/** Matches a duration, and captures its number and its unit. */
export const durationPattern = /^(\d+(?:\.\d+)?)(ms|s|m|h)$/;

/**
 * Parses a duration to milliseconds. Throws UsageError, also for a bare number, because its unit is unclear.
 * `subject` names the option or field in that error.
 */
export function parseDuration(text: string, subject: string): number {
  const [, count, unit] = durationPattern.exec(text) ?? [];
  if (unit === undefined)
    throw new UsageError(
      `${subject}: "${text}" is not a duration`,
      'write a number with a unit, such as "60s", "500ms" or "2m"',
    );
  return Math.round(Number(count) * unitMs[unit as keyof typeof unitMs]);
}

/** Formats a duration for people, as in `350 ms`, `1.5 s` or `2 min 5 s`. */
export function formatDuration(milliseconds: number): string {
  if (milliseconds < 1000) return `${Math.round(milliseconds)} ms`;
  if (milliseconds < 120_000) return `${Number((milliseconds / 1000).toFixed(1))} s`;
  if (milliseconds >= unitMs.h) return `${Number((milliseconds / unitMs.h).toFixed(1))} h`;
  const seconds = Math.round(milliseconds / 1000);
  const minutes = `${Math.floor(seconds / 60)} min`;
  return seconds % 60 === 0 ? minutes : `${minutes} ${seconds % 60} s`;
}
