// Reads the run's data from the page.
import { bytesOfLetters } from "../../letters.js";
import { payloadElement } from "../../payload.js";
import { joinChunks, readChunks } from "../../sections.js";
import { runOf, type Run } from "./load.js";

async function inflate(bytes: Uint8Array): Promise<Uint8Array> {
  const stream = new Blob([bytes as Uint8Array<ArrayBuffer>])
    .stream()
    .pipeThrough(new DecompressionStream("deflate-raw"));
  return new Uint8Array(await new Response(stream).arrayBuffer());
}

/** The sections of the data, inflated. */
async function sectionsOf(data: Uint8Array): Promise<readonly Uint8Array[]> {
  return await Promise.all(
    readChunks(data).map(async (chunks) =>
      joinChunks(
        await Promise.all(
          chunks.map(async (chunk) => ({ chunk, bytes: chunk.deflated ? await inflate(chunk.bytes) : chunk.bytes })),
        ),
      ),
    ),
  );
}

export async function loadRun(): Promise<Run> {
  const element = document.querySelector(`#${payloadElement}`);
  if (element === null) throw new Error("this page carries no run: it is the empty viewer");
  const bytes = bytesOfLetters((element.textContent ?? "").trim());
  // Free the largest string of the page.
  element.remove();
  return runOf(await sectionsOf(bytes));
}
