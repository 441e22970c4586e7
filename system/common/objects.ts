// What the systems with models of their objects share (docs/object-models.md).

/** The threshold that says how many objects get random programs. A run without it, such as a plain one, has none. */
export const objectsThreshold = "objects";
