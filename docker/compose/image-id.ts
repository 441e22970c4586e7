import { callEngine, connectEngine } from "../index.js";

/** The id of the image that has this name in the Docker engine. Null if there is none, or if the engine does not answer. */
export async function imageIdOf(name: string): Promise<string | null> {
  const inspect = () => connectEngine().getImage(name).inspect();
  const image = await callEngine(`inspect the image ${name}`, inspect).catch(() => null);
  return image?.Id ?? null;
}
