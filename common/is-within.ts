import { join } from "node:path";

/** Whether `path` is `folder` or lies below it. */
export const isWithin = (path: string, folder: string): boolean => join(path, "/").startsWith(join(folder, "/"));
