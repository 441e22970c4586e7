// Tells a debug log, a pid file, a lock or settings from a file of state by its name.

/** The log of a consensus protocol may have such a name too. So this decides only where nothing else can. */
export const isNamedStateless = (path: string): boolean =>
  /(?:\.(?:log|out|err|conf|ini)|logs?\.txt|(?:debug|trace|stderr|config)[^/\\]*|(?:^|[._-])(?:pid|lock)(?:file)?)$/i.test(
    path,
  );
