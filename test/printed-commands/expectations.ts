// What each printed command must do. A command that has no entry here fails the test.
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { unwrapped } from "../testing/unwrapped.js";

export interface Performed {
  readonly command: string;
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

interface Situation {
  readonly cwd: string;
  /** The classes of violations by which the bug shows. */
  readonly classes: readonly string[];
  readonly isFixed: boolean;
}

interface Expectation {
  /** Ctrl-C ends a command that would search for minutes, once it has printed this. */
  readonly interruptAt?: RegExp;
  check(performed: Performed, situation: Situation): void;
}

function showsBug({ code, out }: Performed, { classes }: Situation): void {
  expect(code).toBe(1);
  expect(unwrapped(out)).toMatch(new RegExp(classes.join("|")));
}

const withBug: readonly (readonly [RegExp, Expectation])[] = [
  [/^minos (?:run|campaign|hunt|check)\b/, { check: showsBug }],
  [
    /^minos replay \S+\.replay\.json/,
    {
      check(performed, situation) {
        showsBug(performed, situation);
        expect(performed.out).toContain("identical, byte for byte");
      },
    },
  ],
  [/^minos replay /, { check: showsBug }],
  [
    /^minos shrink /,
    {
      check({ code, out }) {
        expect(code).toBe(0);
        expect(out, "a failure that has come again can be kept").toMatch(/^next +minos ci add /m);
      },
    },
  ],
  [/^minos logs --errors$/, { check: ({ code }) => expect(code).toBe(0) }],
  [
    /^minos (?:trace|logs) /,
    {
      check({ code, out }) {
        expect(code).toBe(0);
        expect(out, "the lines of a node").toMatch(/\bn1\b/);
      },
    },
  ],
  [
    /^minos report /,
    {
      check({ code, out }, { cwd }) {
        expect(code).toBe(0);
        expect(existsSync(out.trim()) || existsSync(join(cwd, out.trim())), "the page").toBe(true);
      },
    },
  ],
  [
    /^minos ci add\b/,
    {
      check({ code, out }, { cwd }) {
        expect(code).toBe(0);
        expect(readdirSync(join(cwd, "regressions"))).toHaveLength(1);
        expect(unwrapped(out)).toContain("until it is fixed, minos ci is red");
      },
    },
  ],
  [
    /^minos ci(?: --|$)/,
    {
      check(performed, situation) {
        showsBug(performed, situation);
        const [name = ""] = readdirSync(join(situation.cwd, "regressions"));
        expect(performed.err).toContain(`${name}: violated`);
      },
    },
  ],
];

const afterFix: readonly (readonly [RegExp, Expectation])[] = [
  [
    /^minos ci(?: --|$)/,
    {
      check({ code, err }, { cwd }) {
        const [name = ""] = readdirSync(join(cwd, "regressions"));
        expect(code).toBe(0);
        expect(err).toContain(`${name}: passed`);
      },
    },
  ],
  // The report of a clean run offers its rerun, which a busy machine may leave without a verdict.
  [/^minos run /, { check: ({ code }) => expect([0, 2]).toContain(code) }],
  [
    /^minos hunt\b/,
    {
      interruptAt: /^live page /m,
      check({ code, err, out }) {
        expect(err, "the hunt has begun").toMatch(/^hunting +from seed/m);
        expect([0, 2], out).toContain(code);
      },
    },
  ],
];

/** Minos offers `minos clean` if any killed run has left something on this machine, which is not this test's to remove. */
export const isAboutOtherRuns = (command: string): boolean => command === "minos clean";

export function expectationFor(command: string, isFixed: boolean): Expectation {
  const [, expectation] = (isFixed ? afterFix : withBug).find(([pattern]) => pattern.test(command)) ?? [];
  return expectation ?? expect.fail(`Minos has printed a command for which the test has no expectation: ${command}`);
}
