// A threshold is a setting of the system that a run makes small, so that rare code such as a snapshot runs often
// (`System.thresholds`). A plan keeps the chosen values as one text, such as `snapshotEvery=20,segmentBytes=4096`.

/** Up to 64 pairs of `NAME=NUMBER`, with commas between them. */
export const thresholdsPattern = /^(?:[\w.-]+=\d{1,12}(?:,(?!$)|$)){1,64}$/;

/** Reads a text that fits `thresholdsPattern`. A later value wins. */
export const thresholdsIn = (text = ""): Readonly<Record<string, number>> =>
  Object.fromEntries([...text.matchAll(/([^,=]+)=(\d+)/g)].map(([, name = "", value]) => [name, Number(value)]));
