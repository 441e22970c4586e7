// Branded names, so that the compiler rejects other strings as node names.
declare const nodeBrand: unique symbol;

/** A node's name as plan, history and report write it: `n1`, `n2`, … */
export type NodeName = string & { readonly [nodeBrand]: true };

export function nodeName(name: string): NodeName {
  if (!/^[a-z][a-z0-9-]{0,30}$/.test(name))
    throw new Error(`"${name}" is not a node name: use lower-case letters, digits and "-"`);
  return name as NodeName;
}

/** `count` names, from `n1` on unless `first` gives another number. */
export function nodeNames(count: number, first = 1): readonly NodeName[] {
  return Array.from({ length: count }, (_, index) => nodeName(`n${first + index}`));
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The bytes that `from` sends to `to`, on connections opened by either. */
export interface DirectedLink {
  readonly from: NodeName;
  readonly to: NodeName;
}

/** `n1>n2`, the form used in histories and reports. */
export function linkName(link: DirectedLink): string {
  return `${link.from}>${link.to}`;
}
