// Reads the run's data from the page.
import { bytesOfLetters } from "../../letters.js";
import { payloadElement } from "../../payload.js";
import { ofLength, readSections } from "../../sections.js";
import { runOf, type Run } from "./load.js";
import { inflated } from "./unpack.js";

export async function loadRun(): Promise<Run> {
  const element = document.querySelector(`#${payloadElement}`);
  if (element === null) throw new Error("this page carries no run: it is the empty viewer");
  const data = bytesOfLetters((element.textContent ?? "").trim());
  // Free the largest string of the page.
  element.remove();
  const sections = readSections(data).map(async ({ length, bytes }) =>
    ofLength(length, new Uint8Array(await inflated(bytes).arrayBuffer())),
  );
  return runOf(await Promise.all(sections));
}
