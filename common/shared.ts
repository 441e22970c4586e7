// Lets the runs of one process share something costly, such as a helper process or a thread. The first user opens it, and
// the last one closes it, so that nothing outlives the runs.

/** One user's hold on a shared value. */
export interface Lease<Value> {
  readonly value: Value;
  /** Resolves when the value is closed, if this was its last user. A second call does nothing. */
  release(): Promise<void>;
}

export interface Sharing<Value> {
  open(): Value;
  close(value: Value): unknown;
  /** A broken value stays with its users, and the next user gets a new one. */
  isBroken?(value: Value): boolean;
}

/** Returns the function with which a user leases the value. */
export function shared<Value>(sharing: Sharing<Value>): () => Lease<Value> {
  let current: { readonly value: Value; users: number } | null = null;

  return () => {
    if (current === null || sharing.isBroken?.(current.value) === true) current = { value: sharing.open(), users: 0 };
    const leased = current;
    leased.users += 1;

    let isReleased = false;
    const release = async (): Promise<void> => {
      if (isReleased) return;
      isReleased = true;
      leased.users -= 1;
      if (leased.users > 0) return;

      if (current === leased) current = null;
      await sharing.close(leased.value);
    };
    return { value: leased.value, release };
  };
}
