/**
 * Distributed actors: objects with a mailbox that every node of a cluster can call.
 *
 * @packageDocumentation
 */
export * from "@rollcall/actors/api/internal";
