// Finds the hashes of Minos' own commits in a page. A page describes the product as it is, and git has its past.
//
// A shallow clone or an archive cannot look a hash up, so this file does not ask git. Instead, a hash counts as ours unless
// the page says whose it is: as GitHub writes it (`jepsen-io/elle@ccdee6f`), or in an address.

const foreignCommit = /https?:\/\/[^\s)]+|[\w.-]+\/[\w.-]+@[0-9a-f]+/g;

/** A hash stands alone, unlike the digits in a name such as `masked-3fa94c1e`. */
const candidate = /(?<label>\b(?:commit|build)s?\s+`?)?(?<![\w-])(?<hash>[0-9a-f]{7,40})(?![\w-])/gi;

/** Lists the hashes in a text that name no other project. */
export function ownCommitsIn(text: string): readonly string[] {
  return [...text.replaceAll(foreignCommit, "").matchAll(candidate)].flatMap(({ groups }) => {
    const hash = groups?.hash ?? "";
    // Digits alone are mostly a number, and letters alone a word, unless the text calls them a commit.
    const isMixed = /\d/.test(hash) && /\D/.test(hash);
    return isMixed || groups?.label !== undefined ? [hash] : [];
  });
}
