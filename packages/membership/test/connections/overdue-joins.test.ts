import { describe, expect, it, vi } from "vitest";
import type { Connection } from "../../src/transport/transport.js";
import { NOTHING_LEFT, Talkers, withSecret } from "../support/talkers.js";

/** A new node, and a contact point whose connections wait in its listen backlog. */
async function busyContact(hasSecret: boolean) {
  const talkers = new Talkers();
  if (hasSecret) talkers.authentication = withSecret();
  const [contact, joiner] = [await talkers.add(1, 0, false), await talkers.add(2)];
  const backlog: Connection[] = [];
  const offers: Uint8Array[] = [];
  await talkers.network.transport(contact.self.host).listen(contact.self, (connection) => {
    backlog.push(connection);
    connection.handle({ onFrame: (frame) => offers.push(frame), onClose() {} });
  });
  const join = () =>
    joiner.associations.dial(contact.self, undefined).then(
      ({ kind }) => kind,
      ({ code }) => code,
    );
  const failTimes = async (times: number) => {
    for (let left = times; left > 0; left--) expect(await talkers.clock.settle(join())).toBe("HANDSHAKE_TIMED_OUT");
  };
  const acceptFirst = () => {
    const handle = vi.spyOn(backlog[0] as Connection, "handle");
    contact.associations.acceptor.accept(backlog[0] as Connection);
    handle.mock.lastCall?.[0].onFrame(offers[0] as Uint8Array);
  };
  return { talkers, contact, joiner, backlog, join, failTimes, acceptFirst };
}

describe.each([false, true])("a join through a busy contact point (with a secret: %s)", (hasSecret) => {
  it("adds at most two connections to the backlog, and a retry succeeds with the first one", async () => {
    const { talkers, backlog, join, failTimes, acceptFirst } = await busyContact(hasSecret);
    await failTimes(4);
    expect(backlog).toHaveLength(2);
    const retry = join();
    acceptFirst();
    expect(await talkers.clock.settle(retry)).toBe("associated");
  });

  it("dials again after ten seconds, because the connections may lead nowhere", async () => {
    const { backlog, failTimes } = await busyContact(hasSecret);
    await failTimes(5);
    expect(backlog).toHaveLength(3);
  });

  it("does not happen after the node has given it up", async () => {
    const { talkers, contact, joiner, failTimes, acceptFirst } = await busyContact(hasSecret);
    await failTimes(1);
    acceptFirst();
    await talkers.clock.advance(100);
    expect([contact.associations.open, joiner.associations.open]).toEqual([0, 0]);
  });

  it("leaves no connection and no timer when the node stops", async () => {
    const { talkers, contact, joiner, failTimes } = await busyContact(hasSecret);
    await failTimes(2);
    expect(await talkers.end(contact, joiner)).toEqual(NOTHING_LEFT);
  });
});
