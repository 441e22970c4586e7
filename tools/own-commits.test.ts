import { expect, test } from "vitest";
import { ownCommitsIn } from "./own-commits.js";

test.each([
  ["a short hash in a table is ours", "| 3 s | `7d024a89` |", ["7d024a89"]],
  ["a whole hash in a command is ours", `git checkout ${"a1".repeat(20)}`, ["a1".repeat(20)]],
  ["both ends of a range are ours", "from 1dd4059..1ea5f07.", ["1dd4059", "1ea5f07"]],
  ["digits are a hash if the text calls them a commit", "on commit `82888510`", ["82888510"]],
  ["a commit with its repository is another project's", "commit `jepsen-io/elle@ccdee6f`", []],
  ["a commit in an address is another project's", "[a fix](https://github.com/etcd-io/etcd/commit/c34dc7ee)", []],
  ["a number, a word and a part of a name are no hashes", "--seed 1000000 defaced masked-3fa94c1e", []],
])("%s", (_claim, text, hashes) => expect(ownCommitsIn(text)).toEqual(hashes));
