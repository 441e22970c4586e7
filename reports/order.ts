/** Compares names with numbers in natural order: n2 comes before n10. */
export const byName = (a: string, b: string): number => a.localeCompare(b, "en", { numeric: true });
