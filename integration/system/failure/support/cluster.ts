import type { Cleanup } from "../../../harness/cleanup.ts";
import { addressOf, contactsOf, PORT, type Site } from "../../../harness/network/site.ts";
import { Member } from "./member.ts";
import type { Setup, View } from "./setup.ts";

/** Whether a view contains exactly these members, all up and reachable. */
function isWhole(view: View, members: readonly Member[]): boolean {
  const ids = new Set(members.map(({ id }) => id));
  const isWell = ({ id, status, reachability }: View["members"][number]) => {
    return ids.has(id) && status === "up" && reachability === "reachable";
  };
  return view.members.length === ids.size && view.members.every(isWell);
}

/** Whether the last view of a member contains exactly these members, all up and reachable. */
export function seesAll(member: Member, members: readonly Member[]): boolean {
  const view = member.views.at(-1);
  return view !== undefined && isWhole(view, members);
}

/** Resolves when each of these members sees exactly all of them, up and reachable. */
export async function allSeeAll(members: readonly Member[], withinMs?: number): Promise<void> {
  const what = `it sees exactly ${members.map(({ address }) => address).join(", ")}, up and reachable`;
  await Promise.all(members.map((member) => member.waitFor(what, () => seesAll(member, members), withinMs)));
}

/**
 * Starts a cluster of processes on loopback, in which all are up. The first one is the contact point of the others.
 */
export async function startCluster(
  size: number,
  onTestFinished: Cleanup,
  setup: Partial<Setup> = {},
): Promise<Member[]> {
  const options = { onEnd: onTestFinished };
  const first = await Member.start({ port: 0, contacts: [], ...setup }, options);
  const others = Array.from({ length: size - 1 }, () => {
    return Member.start({ port: 0, contacts: [first.address], ...setup }, options);
  });
  const members = [first, ...(await Promise.all(others))];
  await allSeeAll(members);
  return members;
}

/** Starts a process on each machine. They form one cluster, in which 1 is the oldest member. */
export async function startMembers({ machines }: Site, setup: Partial<Setup> = {}): Promise<Member[]> {
  const shared = { port: PORT, contacts: contactsOf(machines.length), formationOf: machines.length, ...setup };
  const members = await Promise.all(
    machines.map((machine, index) => Member.start({ host: addressOf(index + 1), ...shared }, machine.processOptions)),
  );
  await allSeeAll(members);
  return members;
}

export const allBut = (members: readonly Member[], one: Member) => members.filter((member) => member !== one);

/** The members that any of these has seen leave, as `address down`. */
export function gone(members: readonly Member[]): string[] {
  return [...new Set(members.flatMap((member) => member.changesTo("leaving", "down", "removed")))];
}
