// Packs a program of Minos into one file, for a container that has only Node.js.

/** Returns the program that begins at `entry` as the text of one ES module for Node.js 26, which imports no package. */
export async function bundleProgram(entry: string): Promise<string> {
  // esbuild is loaded only here, because a local run of the compiled Minos never needs it.
  const { build } = await import("esbuild");
  const { outputFiles } = await build({
    // By default, esbuild uses the folder that was current when it was loaded, and that folder may be gone.
    absWorkingDir: import.meta.dirname,
    entryPoints: [entry],
    bundle: true,
    write: false,
    platform: "node",
    target: "node26",
    format: "esm",
    legalComments: "none",
    logLevel: "silent",
  });

  const [file] = outputFiles;
  if (file === undefined) throw new Error(`${entry} could not be built: the bundler produced no file`);
  return file.text;
}
