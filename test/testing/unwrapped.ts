// Lets a test look for a phrase in the output of a command, wherever the terminal has wrapped it (cli/labelled.ts).

/** Joins each line that has no label to the line above it. */
export const unwrapped = (output: string): string => output.replaceAll(/\n {13}/g, " ");
