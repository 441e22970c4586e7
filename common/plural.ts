/** A count with its noun, such as `1 node` or `3 nodes`. Pass `nouns` if the plural is not formed with "s". */
export const plural = (count: number, noun: string, nouns = `${noun}s`): string =>
  `${count} ${count === 1 ? noun : nouns}`;
