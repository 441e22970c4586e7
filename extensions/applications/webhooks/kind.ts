// Names a webhook as a step of an id. The report's page needs these names too, so this file imports nothing.

const beforeRoute = "webhook of ";

/** What a webhook is called as a step of an id. A route begins with a method in capitals, so no call has such a name. */
export const kindOfWebhook = (route: string): string => `${beforeRoute}${route}`;
export const isKindOfWebhook = (kind: string): boolean => kind.startsWith(beforeRoute);
