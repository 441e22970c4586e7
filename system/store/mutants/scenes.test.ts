// Shows that each patch really introduces its bug: the patched core, built and imported as a value, is
// led through a directed scene (events of the protocol and of the machine, see testing/scenes.ts)
// to the point where the suite's own checkers detect it, with a checker and a class that the
// catalog names. The shipped core and both controls come through all of the scenes.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createCore } from "../core/index.js";
import { hashSources, type SystemBuild } from "../../index.js";
import type { MakeCore } from "../testing/stage.js";
import { isNightly } from "../../../test/testing/cases.js";
import { mutants, type Mutant } from "./index.js";
import { buildOf, coreOf, mutantNamed } from "./testing/build-all.js";
import { expectedOf } from "./testing/expected.js";
import { Play, type Judgement } from "./testing/play.js";
import { scenes, type SceneName } from "./testing/scenes.js";

const reproduced: readonly (readonly [string, SceneName])[] = [
  ["M01", "shorterLogTakesOver"],
  ["M02", "deposedLeaderPromisesLate"],
  ["M03", "leaderPromisesAfterItsRestart"],
  ["M08", "lateAcceptOfADeposedLeader"],
  ["M09", "decideWithoutItsAcceptSync"],
  ["M11", "isolatedLeaderIsAsked"],
  ["M13", "isolatedLeaderIsAsked"],
  ["M14", "isolatedLeaderIsAsked"],
  ["M15", "laggingFollowerIsRead"],
  ["M19", "acceptorCrashesBetweenPromiseAndAcceptSync"],
  ["M20", "acceptorRestartsAndPromisesTheOldLeader"],
  ["M21", "acceptorLosesPowerBeforeItsFsync"],
  ["M24", "acceptorCrashesAfterItsFirstWrite"],
  ["M26", "twoCandidatesAndOneRestart"],
  ["M30", "resetsUnderLoad"],
  ["M30+M31", "resetLosesAnAccept"],
  ["M31", "promisedTwiceToOneLeader"],
  ["M33", "retryAfterALostAnswer"],
  ["M41", "leaderRestartsBeforeItsFsync"],
  ["M47", "leaderDown"],
];
/** Reproduced elsewhere: at the disk, at the client, and in simulated runs (regressions/). */
const elsewhere = "M22 M42 M48 M50 M51 M52 M53 M70 M71 M72 M73 M74".split(" ");
/** Reproduced by hunts, in hunted.property.nightly.test.ts. */
const hunted =
  "M16 M18 M34 M38 M60 M61 M62 M63 M64 M65 M66 M80 M81 M82 M83 M84 M85 M86 M87 M88 M89 M90 M91 M92 M93".split(" ");
const names = Object.keys(scenes) as SceneName[];

let folder = "";
let shipped = "";
beforeAll(async () => {
  shipped = await hashSources("system/store");
  folder = mkdtempSync(join(tmpdir(), "minos-scenes-"));
});
afterAll(async () => {
  rmSync(folder, { recursive: true });
  // Each was built apart from the sources in place.
  expect(await hashSources("system/store")).toBe(shipped);
});

const cores = new Map<string, Promise<MakeCore>>();

async function coreOfOther(build: SystemBuild): Promise<MakeCore> {
  expect(build.hash).not.toBe(shipped);
  return coreOf(build);
}

async function patched(mutant: Mutant): Promise<MakeCore> {
  const core = cores.get(mutant.id) ?? buildOf(mutant, folder).then(coreOfOther);
  cores.set(mutant.id, core);
  return core;
}

/** Played to its end, nothing wrong, every node read. */
function expectClean({ violations, broken, stuck, completed }: Judgement): void {
  expect({ violations, broken, stuck }).toEqual({ violations: [], broken: [], stuck: null });
  expect(completed).toBeGreaterThanOrEqual(3);
}

test("every bug of the catalog is reproduced, here or elsewhere", () => {
  const bugs = [...mutants.values()].filter(({ kind }) => kind !== "control").map(({ id }) => id);
  expect([...reproduced.map(([id]) => id), ...elsewhere, ...hunted].sort()).toEqual(bugs.sort());
});

test.each(names)("the shipped store comes through: %s", (name) => {
  expectClean(Play.perform(scenes[name], 3, createCore));
});

// Each build costs more than its scene. By day, `minos ci` detects each bug by its regression.
describe.each(isNightly ? reproduced : reproduced.filter(([id]) => id === "M19" || id === "M41"))("%s", (id, name) => {
  test(`is detected by ${name}`, async () => {
    const mutant = mutantNamed(id);
    const { classes, checkers } = expectedOf(id);
    const { violations, completed } = Play.perform(scenes[name], 3, await patched(mutant));
    expect(violations.length).toBeGreaterThan(0);
    for (const violation of violations) {
      expect(classes).toContain(violation.class);
      expect(checkers).toContain(violation.checker);
    }
    // A group that serves nothing answers nothing; any other bug is seen by clients that were
    // served.
    if (!classes.every((each) => each === "unavailable")) expect(completed).toBeGreaterThanOrEqual(3);
  });
});

test("M19 breaks a promise across a restart, M41 leads one ballot twice", async () => {
  const forgotten = Play.perform(
    scenes.acceptorCrashesBetweenPromiseAndAcceptSync,
    3,
    await patched(mutantNamed("M19")),
  );
  expect(forgotten.broken).toContain("n2 accepted under 2.0.1 after it had promised 3.0.3");
  const resumed = Play.perform(scenes.leaderRestartsBeforeItsFsync, 3, await patched(mutantNamed("M41")));
  expect(resumed.broken).toContain("ballot 2.0.1 of group 0 was led by n1 in its start 1 and by n1 in its start 2");
});

describe.each(isNightly ? ["C1", "C2"] : ["C1"])("control %s", (id) => {
  test("comes through every scene", async () => {
    const makeCore = await patched(mutantNamed(id));
    for (const name of names) expectClean(Play.perform(scenes[name], 3, makeCore));
  });
});
