// The commands for sorted sets. A primary rewrites ZMPOP into a plain pop.
import { noDeadline } from "../state.js";
import { byBytes, drawFraction, keyAndMember, keyAndMembers, keyAndRange, onlyKey } from "./rule.js";
import { pairsOf, rangeOf, without, type Databases, type Family, type Rule, type Supply } from "./rule.js";

type Ranked = readonly (readonly [member: string, score: number])[];

const scoresAt = (databases: Databases, key: string) => databases.read(key, "zset") ?? {};

const rankedAt = (databases: Databases, key: string): Ranked =>
  Object.entries(scoresAt(databases, key)).toSorted(
    ([first, firstScore], [second, secondScore]) => firstScore - secondScore || byBytes(first, second),
  );

const withinScores = (databases: Databases, key: string, min: string, max: string): Ranked =>
  rankedAt(databases, key).filter(([, score]) => score >= Number(min) && score <= Number(max));

const membersOf = (ranked: Ranked): string[] => ranked.map(([member]) => member);
const withScores = (ranked: Ranked): string[][] => ranked.map(([member, score]) => [member, String(score)]);

const keyAndScores = ({ key, random }: Supply): string => `${key} ${drawFraction(random)} ${random.integer(0, 5)}`;

function setScore(databases: Databases, key: string, member: string, score: number): void {
  databases.write(key, "zset", { ...scoresAt(databases, key), [member]: score });
}

/** Returns how many of the members the set had. */
function remove(databases: Databases, key: string, members: readonly string[]): number {
  const scores = scoresAt(databases, key);
  databases.write(key, "zset", without(scores, members));
  return Object.keys(scores).filter((member) => members.includes(member)).length;
}

function popFrom(databases: Databases, key: string, end: string, count: string): string[][] {
  const ranked = rankedAt(databases, key);
  const taken = (end === "MIN" ? ranked : ranked.toReversed()).slice(0, Number(count));

  remove(databases, key, membersOf(taken));
  return withScores(taken);
}

const pop = (end: string): Rule => ({
  draw: ({ key, random }) => `${key} ${random.integer(1, 2)}`,
  apply: (databases, key, count) => popFrom(databases, key, end, count).flat(),
});

function allows(condition: string, score: number, oldScore: number | undefined): boolean {
  if (oldScore === undefined) return condition !== "XX";
  if (condition === "GT") return score > oldScore;
  return condition === "LT" ? score < oldScore : condition !== "NX";
}

export const sortedSets: Family = {
  writes: {
    ZADD: {
      weight: 5,
      draw({ key, member, random }) {
        const pairs = Array.from({ length: 5 }, () => `${drawFraction(random)} ${member()}`);
        return `${key} ${random.pick(["CH", "CH", "NX", "XX", "GT", "LT"])} ${pairs.join(" ")}`;
      },
      apply(databases, key, option, ...words) {
        let count = 0;
        for (const [score, member] of pairsOf(words)) {
          const oldScore = scoresAt(databases, key)[member];
          if (!allows(option, Number(score), oldScore)) continue;

          setScore(databases, key, member, Number(score));
          if (oldScore === undefined || (option === "CH" && oldScore !== Number(score))) count += 1;
        }
        return count;
      },
    },
    ZINCRBY: {
      draw: ({ key, member, random }) => `${key} ${drawFraction(random)} ${member()}`,
      apply(databases, key, amount, member) {
        const score = (scoresAt(databases, key)[member] ?? 0) + Number(amount);
        setScore(databases, key, member, score);
        return String(score);
      },
    },
    ZREM: { draw: keyAndMembers, apply: (databases, key, ...members) => remove(databases, key, members) },
    ZREMRANGEBYSCORE: {
      draw: keyAndScores,
      apply: (databases, key, min, max) => remove(databases, key, membersOf(withinScores(databases, key, min, max))),
    },
    ZREMRANGEBYRANK: {
      draw: keyAndRange,
      apply: (databases, key, start, stop) =>
        remove(databases, key, membersOf(rangeOf(rankedAt(databases, key), start, stop))),
    },
    ZPOPMIN: pop("MIN"),
    ZPOPMAX: pop("MAX"),
    ZMPOP: {
      draw: ({ key, otherKey, random }) => `2 ${key} ${otherKey} ${random.pick(["MIN", "MAX"])} COUNT 2`,
      apply(databases, _keyCount, first, second, end, _option, count) {
        const key = [first, second].find((candidate) => rankedAt(databases, candidate).length > 0);
        return key === undefined ? null : [key, popFrom(databases, key, end, count)];
      },
    },
    ZRANGESTORE: {
      draw: (supply) => `${supply.otherKey} ${keyAndRange(supply)}`,
      apply(databases, target, source, start, stop) {
        const ranked = rangeOf(rankedAt(databases, source), start, stop);
        databases.write(target, "zset", Object.fromEntries(ranked), noDeadline);
        return ranked.length;
      },
    },
  },
  reads: {
    ZRANGE: {
      draw: (supply) => `${keyAndRange(supply)} WITHSCORES`,
      apply: (databases, key, start, stop) => withScores(rangeOf(rankedAt(databases, key), start, stop)).flat(),
    },
    ZRANGEBYSCORE: {
      draw: keyAndScores,
      apply: (databases, key, min, max) => membersOf(withinScores(databases, key, min, max)),
    },
    ZSCORE: {
      draw: keyAndMember,
      apply: (databases, key, member) => scoresAt(databases, key)[member]?.toString() ?? null,
    },
    ZRANK: {
      draw: keyAndMember,
      apply(databases, key, member) {
        const rank = membersOf(rankedAt(databases, key)).indexOf(member);
        return rank === -1 ? null : rank;
      },
    },
    ZCARD: { draw: onlyKey, apply: (databases, key) => rankedAt(databases, key).length },
  },
};
