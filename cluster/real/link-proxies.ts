// What a real cluster needs of the proxies or filters between its nodes.
import type { DirectedLink } from "../names.js";
import type { CutMode, LinkObservation, LinkShape } from "../parts.js";

/** The proxies that a change had to recreate, and why. They have lost the bytes that they held. */
export interface Recreated {
  readonly recreated: readonly { readonly proxy: string; readonly reason: string }[];
}

/** The proxies between the nodes. */
export interface LinkProxies {
  cut(links: readonly DirectedLink[], mode: CutMode): Promise<Recreated>;
  heal(links: readonly DirectedLink[]): Promise<Recreated>;
  shape(links: readonly DirectedLink[], shape: LinkShape): Promise<Recreated>;
  observeLinks(): Promise<readonly LinkObservation[]>;
  attempt(link: DirectedLink): Promise<"accepted" | "refused">;
  healEverything(): Promise<Recreated>;
}
