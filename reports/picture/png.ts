// Converts a picture to PNG with the installed Chromium, offline and in a temporary profile. Minos
// never downloads a browser.
import { execFile } from "node:child_process";
import { accessSync, constants, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { pathToFileURL } from "node:url";
import { writeFileAtomically } from "../build.js";
import type { Picture } from "./picture.js";

const browserNames = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome"];
const timeoutMs = 60_000;
const maxErrorCharacters = 400;

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** The path in MINOS_CHROMIUM, else the first Chromium or Chrome on PATH, else null. */
export function findChromium(): string | null {
  const configured = process.env["MINOS_CHROMIUM"];
  if (configured !== undefined && configured !== "") return isExecutable(configured) ? configured : null;

  const folders = (process.env["PATH"] ?? "").split(delimiter).filter((folder) => folder !== "");
  return folders.flatMap((folder) => browserNames.map((name) => join(folder, name))).find(isExecutable) ?? null;
}

/** Thrown if no browser is installed, or if the browser wrote no picture. */
export class NoPictureError extends Error {
  override readonly name = "NoPictureError";
}

/** Writes the picture as a PNG file, atomically. The browser's temporary files go into the folder `temporary`. */
export async function writePng(path: string, drawn: Picture, temporary = tmpdir()): Promise<void> {
  const chromium = findChromium();
  if (chromium === null)
    throw new NoPictureError(
      "a PNG needs Chromium or Chrome, and Minos found neither on PATH or in MINOS_CHROMIUM; install one, or use --svg, which needs no browser",
    );

  const directory = mkdtempSync(join(temporary, "minos-picture-"));
  try {
    const page = join(directory, "picture.svg");
    const picture = join(directory, "picture.png");
    writeFileSync(page, drawn.svg);

    const failure = await runProgram(chromium, [
      "--headless",
      "--disable-gpu",
      "--no-first-run",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
      "--disable-dev-shm-usage",
      "--hide-scrollbars",
      // Chromium refuses to run as root with its sandbox. Turning the sandbox off is safe here, because the browser
      // opens only this SVG file, in which all text is escaped.
      ...(process.getuid?.() === 0 ? ["--no-sandbox"] : []),
      `--user-data-dir=${join(directory, "profile")}`,
      `--window-size=${drawn.width},${drawn.height}`,
      `--screenshot=${picture}`,
      pathToFileURL(page).href,
    ]);

    if (failure !== null || !existsSync(picture))
      throw new NoPictureError(`${chromium} drew no picture: ${failure ?? "it ended without writing the file"}`);
    writeFileAtomically(path, readFileSync(picture));
  } finally {
    rmSync(directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
  }
}

/** Runs a program. Resolves to null on success, otherwise to its last error output. */
function runProgram(program: string, args: readonly string[]): Promise<string | null> {
  return new Promise((resolve) => {
    execFile(program, args, { timeout: timeoutMs, killSignal: "SIGKILL" }, (error, _output, stderr) => {
      if (error === null) resolve(null);
      else if (error.killed === true) resolve(`no picture within ${timeoutMs / 1000} s`);
      else resolve(stderr.slice(-maxErrorCharacters).trim() || `exit code ${error.code ?? "none"}`);
    });
  });
}
