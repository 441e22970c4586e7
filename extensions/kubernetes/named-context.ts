// A context of the kubeconfig says which cluster a run disturbs, so only the person who starts a command may choose it.
//
// No plan, campaign or regression holds a context. A file from somebody else can therefore aim at no cluster, and a
// regression runs on another cluster than the one that has shown its bug. `--context` sets a variable of the
// environment instead, which the processes of the command's runs inherit.

export const contextVariable = "MINOS_CONTEXT";

/** The context that the user has named for this command, if any. */
export const namedContext = (): string | undefined => process.env[contextVariable] || undefined;
