import { describe, expect, it } from "vitest";
import type { Connection, Transport } from "../../src/transport/transport.js";
import { forEachSeed } from "../support/seeds.js";
import { count, heardFrom, NOTHING_LEFT, type Talker, Talkers } from "../support/talkers.js";

/** Two connected talkers, and functions that make either transport request a new connection. */
async function pairWithRenewal(seed: number) {
  const talkers = new Talkers(seed, [0.2, 40]);
  /** The renewal callbacks of all connections, by host. */
  const wishes = new Map<string, (() => void)[]>();
  talkers.wrap = (transport, host) => {
    const watched = (connection: Connection): Connection => {
      const { handle } = connection;
      return Object.assign(connection, {
        handle: (handler: Parameters<typeof handle>[0]) => {
          const { onRenewal } = handler;
          if (onRenewal !== undefined) wishes.set(host, [...(wishes.get(host) ?? []), onRenewal]);
          handle.call(connection, handler);
        },
      });
    };
    return {
      listen: (at, onConnection) => transport.listen(at, (connection) => onConnection(watched(connection))),
      connect: async (...to) => watched(await transport.connect(...to)),
    } satisfies Transport;
  };
  const [a, b] = await talkers.pair();
  await talkers.clock.settle(a.associations.dial(b.self, undefined));
  await talkers.clock.advance(100);
  const renew = ({ self }: Talker) => wishes.get(self.host)?.at(-1)?.();
  const used = ({ self }: Talker) => wishes.get(self.host)?.length;
  return { talkers, a, b, renew, used };
}

const WORDS = count(1, 300);

describe("a connection that its transport wants to replace", () => {
  it.each([
    ["on one side", ["a"]],
    ["on both sides at about the same time", ["a", "b"]],
  ] as const)(
    "replacing a connection %s keeps all frames in order without loss or duplicates, for up to 200 seeds",
    async (_, sides) => {
      await forEachSeed(200, async (seed) => {
        const { talkers, a, b, renew, used } = await pairWithRenewal(seed);
        const { clock, random } = talkers;
        for (const word of WORDS) {
          clock.schedule(Number(word), () => a.say(b, word));
          clock.schedule(Number(word), () => b.say(a, word));
        }
        for (const side of sides) clock.schedule(50 + random() * 30, () => renew(side === "a" ? a : b));
        await clock.advance(2_000);
        expect(used(a)).toBeGreaterThan(1);
        expect([heardFrom(a, b), heardFrom(b, a)]).toEqual([WORDS, WORDS]);
        expect([a.lost, b.lost, talkers.network.connections]).toEqual([[], [], 1]);
        expect(await talkers.end(a, b)).toEqual(NOTHING_LEFT);
      });
    },
  );

  it("a connection counts as lost if its replacement is not open in time", async () => {
    const { talkers, a, b, renew } = await pairWithRenewal(1);
    talkers.network.cut([a.self.host], [b.self.host]);
    renew(a);
    await talkers.clock.advance(1_900);
    expect(a.lost).toEqual([]);
    await talkers.clock.advance(200);
    expect(a.lost).toEqual([b.self.host]);
    talkers.network.heal();
    a.say(b, "again");
    await talkers.clock.advance(10_000);
    expect(b.heard.at(-1)?.text).toBe("again");
  });
});
