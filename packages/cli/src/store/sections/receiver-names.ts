import { SINGLETON_TYPE, typeIn } from "../records/stored-form.js";

/** The name of a singleton, or how the names of a type's entities or workers begin. */
export const stemOf = (type: string) =>
  SINGLETON_TYPE.test(type) ? `$singleton.${typeIn(type)}` : `$entity.${typeIn(type)}.`;

export const isOfType = (receiver: string, type: string) =>
  SINGLETON_TYPE.test(type) ? receiver === stemOf(type) : receiver.startsWith(stemOf(type));

/** Gives the receivers of one type their new names, and keeps other names. */
export const renamer = (from: string, to: string) => (receiver: string) =>
  isOfType(receiver, from) ? stemOf(to) + receiver.slice(stemOf(from).length) : receiver;
