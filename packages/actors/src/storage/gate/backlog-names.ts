/**
 * The names of the lists that hold backlogs. A *backlog* is a list of sends that wait for room in the sender's record.
 * Its *address* says whose sends it holds: those to one receiver, or those to all entities of a type.
 */

/** The stored prefix that marks a list as an overflow list of sends (a backlog). The address follows in quotes. */
const PREFIX = '\uffffsends "';

export const backlogOf = (address: string): string => `${PREFIX}${address}"`;
export const isBacklog = (list: string): boolean => list.startsWith(PREFIX);
export const addressOf = (backlog: string): string => backlog.slice(PREFIX.length, -1);

/**
 * Returns the name that stands for all entities of the receiver's type, such as `$entity.cart.*`. It identifies the
 * overflow list (backlog) that the sends to these entities share. No key can produce such a name. Undefined if the
 * receiver is a singleton.
 */
export function typeAddressOf(receiver: string): string | undefined {
  const kind = "$entity.";
  return receiver.startsWith(kind) ? `${receiver.slice(0, receiver.indexOf(".", kind.length))}.*` : undefined;
}

export const isTypeAddress = (address: string): boolean => address.endsWith("*");

export const covers = (address: string, receiver: string): boolean =>
  isTypeAddress(address) ? receiver.startsWith(address.slice(0, -1)) : receiver === address;
