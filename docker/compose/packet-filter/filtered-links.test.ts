import { expect, test } from "vitest";
import { nodeName } from "../../../cluster/index.js";
import { FilteredLinks } from "./filtered-links.js";

const a = nodeName("a");
const b = nodeName("b");
const far = nodeName("far");
const client = nodeName("client");
const names = [a, b, far, client];

/** Each of `talking` is a link such as `a>b` that has carried a byte. `far` has a network of its own. */
async function linksWith(...talking: readonly string[]) {
  const probed: string[] = [];
  const ends = names.map((name) => ({
    name,
    addresses: new Map([[name === far ? "other" : "default", name]]),
    filter: {
      close: () => undefined,
      request: (request: string | number, ...fields: readonly (string | number)[]) => {
        if (request === "probe") probed.push(...fields.map((to) => `${name}>${to}`));
        const counts = names.map((from) => (talking.includes(`${from}>${name}`) ? "1,1" : "0,0"));
        return Promise.resolve(request === "dial" ? ["refused"] : counts);
      },
    },
  }));
  return { links: await FilteredLinks.connect({ ends, nodes: [a, b, far], probes: true }), probed };
}

test("a refused connection confirms no cut of nodes that never talk to each other", async () => {
  const { links } = await linksWith("client>a");
  await links.cut([{ from: a, to: b }], "reset");
  await expect(links.attempt({ from: a, to: b })).rejects.toThrow(/sent nothing over the links/);
});

test("a cut of nodes without a common network is confirmed only together with a real one", async () => {
  const { links } = await linksWith("b>a");
  await links.cut([{ from: a, to: far }], "reset");
  await expect(links.attempt({ from: a, to: far })).rejects.toThrow(/sent nothing over the links/);
  await links.cut([{ from: a, to: b }], "reset");
  expect(await links.attempt({ from: a, to: far })).toBe("refused");
});

test.each([
  ["a>b", ["a>b", "b>a"]],
  ["client>a", ["a>client", "b>client", "client>a", "client>b"]],
])("bytes on %s bring probes only to the links of that kind", async (talking, expected) => {
  const { links, probed } = await linksWith(talking);
  await links.observeLinks();
  expect(probed).toEqual(expected);
});
