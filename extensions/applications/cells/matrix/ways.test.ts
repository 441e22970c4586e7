import { expect, test } from "vitest";
import { steps, taken } from "../testing/made-up-matrix.js";
import { goalsOf, waysOf } from "./ways.js";

const voucher = "worker POST /vouchers";

function waysIf(hasVoucher: (id: number, key: string) => boolean) {
  const keys = ["k0", "k3", "k1", "k1", "k2", "k0", "k3", "k2", "k2", "k0", "k1"];
  const ids = Array.from({ length: 30 }, (_, index) => {
    const id = 1_100_000_001 + index;
    const key = keys[index % keys.length] ?? "";
    return { id, key, steps: [steps.insert, ...(hasVoucher(id, key) ? [voucher] : []), steps.mail].map(taken) };
  });
  return waysOf(ids);
}

const kindsOf = (way: { readonly steps: readonly { readonly step: { kind: string } }[] } | undefined) =>
  way?.steps.map(({ step }) => step.kind);

test("ids that all take the same steps have one way, for any submit", () => {
  const ways = waysIf(() => false);

  expect(ways.map(({ variant }) => variant)).toEqual([undefined]);
  expect(kindsOf(ways[0])).toEqual(["INSERT INTO orders", "POST /mails"]);
});

test("a step that the remainder of an id foretells gives its ids a way of their own", () => {
  const [usual, withVoucher] = waysIf((id) => id % 3 === 0);

  expect(usual?.variant).toEqual({ modulus: 3, values: ["1", "2"] });
  expect(withVoucher?.variant).toEqual({ modulus: 3, values: ["0"] });
  expect(kindsOf(withVoucher)).toEqual(["INSERT INTO orders", "POST /vouchers", "POST /mails"]);
});

test("a step that the key foretells does so too", () => {
  expect(waysIf((_, key) => key === "k3")[1]?.variant).toEqual({ values: ["k3"] });
});

test("a step that nothing foretells is an optional step of the one way, and no goal", () => {
  const [way, ...others] = waysIf((id) => [2, 3, 11, 17, 26, 30].includes(id % 100));

  expect(others).toEqual([]);
  expect(way?.steps.map(({ share }) => share)).toEqual([1, 0.2, 1]);
  expect(way && kindsOf({ steps: goalsOf(way) })).toEqual(["POST /mails"]);
});

test("a step that a single id has taken belongs to no way", () => {
  expect(waysIf((id) => id % 100 === 7).map(kindsOf)).toEqual([["INSERT INTO orders", "POST /mails"]]);
});

test("an answer that names only a few ids is no step", () => {
  const ids = [1, 2, 3, 4, 5, 6, 7].map((id) => ({
    id,
    key: "k0",
    steps: [steps.mail, ...(id < 3 ? [steps.fetch] : [])].map(taken),
  }));

  expect(waysOf(ids).map(kindsOf)).toEqual([["POST /mails"]]);
});
