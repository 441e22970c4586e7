// Tells the model of short leases stories that begin with a lease of 2 s at the time 0, and shows which answers it accepts.
import { expect, test } from "vitest";
import { PossibleStates } from "../../../extensions/model-based/possible-states.js";
import type { Renewal } from "./lease-client.js";
import { leaseModel } from "./lease-model.js";

const ofX = ["x/a", "x/b"];
const ofY = ["y/a", "y/b"];

function holderOfX(speed = 1) {
  const possible = new PossibleStates(leaseModel(speed));
  const ids = ["x", "y"];
  let held = "";

  const holder = {
    grant(id: string, calledMs: number) {
      held = id;
      return possible.accept({ function: "grant", input: 2 }, { id, ttlS: 2, calledMs });
    },
    look: (answeredMs: number, keys: readonly string[]) =>
      possible.accept({ function: "look", input: { ids } }, { keys, term: 2, answeredMs }),
    renew(calledMs: number, keys: readonly string[], answer: Partial<Renewal> = {}, isCalm = true) {
      const seen = { keys, term: 2, ttlS: 2, calledMs, answeredMs: calledMs + 5, ...answer };
      return possible.accept({ function: "renew", input: { held, isCalm, ids } }, seen);
    },
  };
  holder.grant("x", 0);
  return holder;
}

test("a lease may end only when its time to live has passed since its last renewal", () => {
  const holder = holderOfX();
  holder.renew(5_000, ofX);

  expect(holder.look(6_500, [])).toBe(false);
  expect(holder.look(7_000, [])).toBe(true);
});

test("a renewal counts from its call, however late its answer is", () => {
  expect(holderOfX().renew(1_000, [], { answeredMs: 3_000 })).toBe(true);
});

test("a renewal that a replaced leader may have answered promises nothing", () => {
  const holder = holderOfX();
  holder.renew(5_000, ofX, { ttlS: null });

  expect(holder.look(5_100, [])).toBe(true);
});

test("a lease ends sooner at a higher speed", () => {
  expect(holderOfX(4).look(400, [])).toBe(false);
  expect(holderOfX(4).look(500, [])).toBe(true);
});

test("the renewal of a lease that lives on must not be refused", () => {
  expect(holderOfX().renew(5_000, ofX, { ttlS: 0 })).toBe(false);
});

test("the keys of a lease go together", () => {
  expect(holderOfX().look(5_000, ["x/b"])).toBe(false);
});

test("a lease that has ended does not come back", () => {
  const holder = holderOfX();

  expect(holder.renew(5_000, [], { ttlS: 0 })).toBe(true);
  expect(holder.look(5_100, ofX)).toBe(false);
});

test.each([
  ["must end under one leader", false, 1_000, () => 2, true],
  ["may outlast many elections", true, 1_000, (round: number) => round, true],
  ["may outlast a long fault", true, 1_000, () => 2, false],
])("an abandoned lease %s", (_, isAccepted, gapMs, termOf, isCalm) => {
  const holder = holderOfX();
  holder.grant("y", 0);

  const rounds = Array.from({ length: 20 }, (_unused, round) => round);
  const answers = rounds.map((round) => holder.renew(round * gapMs, [...ofX, ...ofY], { term: termOf(round) }, isCalm));

  expect(answers.every(Boolean)).toBe(isAccepted);
});

test("an abandoned lease may outlast a long silence", () => {
  const holder = holderOfX();
  holder.grant("y", 0);
  holder.renew(100, [...ofX, ...ofY]);

  expect(holder.renew(60_000, [...ofX, ...ofY])).toBe(true);
});
