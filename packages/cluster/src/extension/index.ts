/**
 * For packages that build on actors: messages between the nodes of an extension, changes of the cluster, and leaving.
 *
 * @packageDocumentation
 */
export * from "@rollcall/actors/extension/internal";
