// Shards are the parts of a campaign or a hunt that different workers make. `--shard 2/4` is the second of four.
// The runs are dealt out in turn, so each worker can tell its own runs without talking to the others.
import { UsageError, plural } from "../../common/index.js";

/** The shard `index` of `of` shards, counted from 1. */
export interface Shard {
  readonly index: number;
  readonly of: number;
}

/** The most shards of a job. There is a limit, because computing a summary loops over all shards. */
export const maxShards = 100_000;

/** The shard, counted from 1, that gets the run at this `position` of the round-robin, counted from 0. */
export const shardAt = (position: number, of: number): number => (position % of) + 1;

/** How many of `runs` the shard gets. */
export const shardSize = (runs: number, { index, of }: Shard): number => Math.floor((runs - index) / of) + 1;

/** The numbers of all shards. */
export const allShards = (of: number): readonly number[] => Array.from({ length: of }, (_, index) => index + 1);

/** Parses `2/4`. Throws UsageError, also if a shard would get none of the runs. */
export function parseShard(text: string | undefined, runs: number): Shard | null {
  if (text === undefined) return null;
  const match = /^(\d+)\/(\d+)$/.exec(text);
  const index = Number(match?.[1]);
  const of = Number(match?.[2]);
  if (match === null || index < 1 || index > of)
    throw new UsageError(
      `--shard: "${text}" does not name a shard`,
      'write the number of the shard and the total, such as "1/4" for the first of four',
    );
  if (of > runs)
    throw new UsageError(
      `--shard: ${plural(runs, "run")} cannot be divided into ${of} shards`,
      "use fewer shards, or more runs",
    );
  if (of > maxShards) throw new UsageError(`--shard: ${of} shards are too many; the limit is ${maxShards}`);
  return { index, of };
}

/** `Missing shards: 3, 7..9.` for ascending numbers; empty if there are none. */
export function describeMissingShards(missing: readonly number[]): string {
  if (missing.length === 0) return "";

  const ranges: { readonly first: number; last: number }[] = [];
  for (const shard of missing) {
    const current = ranges.at(-1);
    if (current?.last === shard - 1) current.last = shard;
    else ranges.push({ first: shard, last: shard });
  }

  const texts = ranges.map(({ first, last }) => (first === last ? `${first}` : `${first}..${last}`));
  return `Missing shards: ${texts.join(", ")}.`;
}
