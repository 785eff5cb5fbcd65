import { type ClusterSystem, UniqueNode } from "@rollcall/cluster";
import { parseEndpoint } from "@rollcall/core";
import { expect, it, onTestFinished } from "vitest";
import { Member } from "../failure/support/member.ts";
import { IN_TIME, startNodeThatKnows } from "./support/node.ts";

/** The status changes that one node has seen. */
class History {
  /** `id status`, in order. */
  readonly statuses: string[] = [];
  fewestUp = Number.POSITIVE_INFINITY;

  async follow({ cluster }: ClusterSystem): Promise<void> {
    for await (const event of cluster.events) {
      if (event.kind !== "membership") continue;
      this.statuses.push(`${event.member.node.id} ${event.to}`);
      this.fewestUp = Math.min(this.fewestUp, cluster.membership.withStatus("up").length);
    }
  }

  of({ id }: Member): string[] {
    return this.statuses.filter((status) => status.startsWith(id)).map((status) => status.slice(id.length + 1));
  }
}

const startMember = (contacts: readonly string[]) => Member.start({ port: 0, contacts }, { onEnd: onTestFinished });

/** Three nodes in separate processes, and one in this process that observes them. */
async function startFixture() {
  const first = await startMember([]);
  const others = await Promise.all([startMember([first.address]), startMember([first.address])]);
  const members: Member[] = [first, ...others];
  const observer = await startNodeThatKnows([first.address], ({ leave }) => {
    // The other processes are killed after the test, so this node does not wait for them when it leaves.
    leave.stepTimeoutMs = 100;
  });
  await observer.cluster.waitFor({ atLeast: 4, ...IN_TIME });
  const history = new History();
  void history.follow(observer);
  return { members, observer, history };
}

const others = (members: readonly Member[], one: Member) =>
  members.filter((member) => member !== one).map(({ address }) => address);

it("a killed process that restarts on its port is a new member, and the old one is removed", async () => {
  const { members, observer, history } = await startFixture();
  const [victim] = members as [Member];
  const { host, port } = parseEndpoint(victim.address);
  await victim.kill();

  const successor = await victim.startAgain(others(members, victim));

  await observer.cluster.waitFor([new UniqueNode("orders", host, port, victim.id)], "removed", IN_TIME);
  await observer.cluster.joined({ host, port }, IN_TIME);
  expect(successor.address).toBe(victim.address);
  expect(observer.cluster.membership.at({ host, port })?.node.id).toBe(successor.id);
  expect(observer.cluster.membership.withStatus("up")).toHaveLength(4);
  expect(observer.cluster.membership.size).toBe(4);
  expect(history.of(victim)).toEqual(["down", "removed"]);
  await expect.poll(() => history.of(successor)).toEqual(["joining", "up"]);
});

it("a rolling restart never removes more than one node at a time", async () => {
  const { members, observer, history } = await startFixture();

  for (const [index, member] of members.entries()) {
    expect(await member.kill("SIGTERM"), member.stderr).toEqual({ code: 0, signal: null });
    const successor = await member.startAgain(others(members, member));
    members[index] = successor;
    await observer.cluster.joined(parseEndpoint(successor.address), IN_TIME);
    expect(history.of(member)).toEqual(["leaving", "down", "removed"]);
  }

  expect(history.fewestUp).toBe(3);
  const ids = [observer.cluster.self.id, ...members.map(({ id }) => id)];
  expect([...observer.cluster.membership].map(({ node }) => node.id).sort()).toEqual(ids.sort());
});
