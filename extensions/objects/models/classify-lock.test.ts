import { expect, test } from "vitest";
import { checkLinearizability } from "../../../checker/index.js";
import { operation } from "../../../checker/testing/builders.js";

const s = 1e9;

test("lock held twice: an acquire succeeds while another process holds the lock", () => {
  const history = [1, 2].map((process, index) =>
    operation(index, "acquire", null, null, (2 * index + 1) * s, (2 * index + 2) * s, { process }),
  );
  expect(checkLinearizability(history, "mutex", { initial: null }).violations).toMatchObject([
    {
      class: "lock held twice",
      message:
        "acquire by process 2 was answered at 4.000 s, though acquire by process 1 was answered at 2.000 s and no release had begun by then: the lock was held twice.",
    },
  ]);
});
