import { describe, expect, it } from "vitest";
import { quietLogger } from "../../src/logging/logger.js";
import type { EncryptionStart } from "../../src/transport/transport.js";
import { forEachSeed } from "../support/seeds.js";
import { changing, heardFrom, NOTHING_LEFT, type Talker, Talkers, withSecret } from "../support/talkers.js";

function secretTalkers(...options: ConstructorParameters<typeof Talkers>): Talkers {
  const talkers = new Talkers(...options);
  talkers.authentication = withSecret();
  return talkers;
}

/** For `Talkers.wrap`: replaces steps of the change to TLS. */
const withSteps = (change: (real: EncryptionStart) => Partial<EncryptionStart>) =>
  changing(({ encryption }) => ({ encryption: encryption && { ...encryption, ...change(encryption) } }));

const dial = (talkers: Talkers, from: Talker, to: Talker) =>
  talkers.clock.settle(from.associations.dial(to.self, to.self.id).catch((error) => error));

describe("two nodes", () => {
  it.each([
    ["encrypt with a secret", true, {}, 0],
    ["do not encrypt without a secret", false, {}, 1],
    ["with a secret accept a transport that encrypts by itself", true, { encryption: undefined, isEncrypted: true }, 0],
  ])("%s", async (_, hasSecret, changes, plain) => {
    const talkers = hasSecret ? secretTalkers() : new Talkers();
    talkers.wrap = changing(() => changes);
    const [a, b] = await talkers.pair();
    a.say(b, "hello");
    await talkers.clock.advance(100);
    expect(heardFrom(b, a)).toEqual(["hello"]);
    expect([a, b].map(({ associations }) => associations.unencrypted.length)).toEqual([plain, plain]);
  });

  const PLAIN = { encryption: undefined };
  const CLAIMED = { encryption: undefined, isEncrypted: true };
  it.each([
    ["neither transport encrypts", PLAIN, PLAIN, "them"],
    ["the dialling node cannot encrypt", PLAIN, {}, "them"],
    ["the responding node cannot encrypt", {}, PLAIN, "them"],
    ["only the dialling node considers it encrypted", CLAIMED, {}, "them"],
    ["only the responding node considers it encrypted", {}, CLAIMED, "us"],
  ])("with a secret refuse a connection if %s, and both know why", async (_, dialling, responding, refusedBy) => {
    const talkers = secretTalkers();
    talkers.wrap = changing((_, host) => (host === "10.0.0.1" ? dialling : responding));
    const [a, b] = await talkers.pair();
    const rejection = { code: "INCOMPATIBLE_PROTOCOL", reason: expect.stringMatching(/does not encrypt.*yourself$/) };
    expect(await talkers.clock.settle(a.associations.dial(b.self, undefined))).toMatchObject({ rejection });
    await talkers.clock.advance(100);
    expect([a.rejections, b.rejections, a.refusedBy]).toMatchObject([[rejection], [rejection], [refusedBy]]);
    expect([a.associations.open, b.associations.open]).toEqual([0, 0]);
    expect(await talkers.end(a, b)).toEqual(NOTHING_LEFT);
  });
});

it("two slow nodes that would finish a plain handshake in time also finish TLS", async () => {
  const talkers = secretTalkers(1, [480, 480], { connectTimeoutMs: 5_000 });
  const [a, b] = await talkers.pair();
  a.say(b, "hello");
  await talkers.clock.advance(4_000);
  expect(heardFrom(b, a)).toEqual(["hello"]);
});

describe("the decision of the dialling node", () => {
  it("is never sent outside TLS, whatever the verdict, and also after a refusal or a timeout", async () => {
    const outcomes = new Set<string>();
    await forEachSeed(100, async (seed) => {
      const talkers = secretTalkers(seed, [0.1, seed % 2 === 0 ? 1_500 : 50], { connectTimeoutMs: 5_000 });
      const { clock, random } = talkers;
      const plain: number[] = [];
      talkers.wrap = changing((connection) => {
        let sent = 0;
        return {
          send(frame) {
            // The first frame of a side is its offer or its response.
            if (++sent > 1 && !connection.isEncrypted) plain.push(frame.length);
            return connection.send(frame);
          },
        };
      });
      talkers.admission = ({ dialledBy }) => dialledBy === "them" || random() < 0.7 || "not today";
      const [a, b] = await talkers.pair();
      for (const [from, to] of [a, b, a, b].map((each) => [each, each === a ? b : a] as const)) {
        const run = () => from.associations.dial(to.self, to.self.id).catch(({ code }) => ({ kind: code }));
        clock.schedule(random() * 300, () => void run().then(({ kind }) => outcomes.add(kind)));
      }
      await clock.advance(20_000);
      expect(plain).toEqual([]);
    });
    expect([...outcomes]).toEqual(expect.arrayContaining(["associated", "rejected", "HANDSHAKE_TIMED_OUT"]));
  });

  it("is not sent if the connection has not changed to TLS", async () => {
    const talkers = secretTalkers();
    talkers.wrap = withSteps(() => ({ dial: (_, onEncrypted) => onEncrypted() }));
    const [a, b] = await talkers.pair();
    expect(await dial(talkers, a, b)).toMatchObject({ code: "HANDSHAKE_FAILED" });
    await talkers.clock.advance(100);
    expect(talkers.network.traffic.frames).toBe(2);
  });

  it("opens nothing if it arrives outside TLS, although its seal is right", async () => {
    const talkers = secretTalkers();
    talkers.wrap = changing(({ encryption }, host) => ({
      encryption: { ...(encryption as EncryptionStart), respond() {}, dial: (_, onEncrypted) => onEncrypted() },
      isEncrypted: host === "10.0.0.1",
    }));
    const [a, b] = await talkers.pair();
    a.isWanted = () => false;
    await dial(talkers, a, b);
    await talkers.clock.advance(100);
    expect([talkers.network.traffic.frames, b.associations.size]).toEqual([3, 0]);
  });
});

describe("a join whose TLS handshake is overdue", () => {
  it.each([
    ["succeeds for a retry that waits", true, "associated"],
    ["is dropped if the node has given the join up", false, undefined],
  ])("%s", async (_, retries, result) => {
    const talkers = secretTalkers(1, [0.2, 1], { handshakeTimeoutMs: 60_000 });
    const contact = await talkers.add(1);
    const held: (() => void)[] = [];
    talkers.wrap = withSteps((real) => ({ dial: (...values) => void held.push(() => real.dial(...values)) }));
    const joiner = await talkers.add(2, 0, true, { handshakeTimeoutMs: 2_000 });
    const join = () => joiner.associations.dial(contact.self, undefined).catch(({ code }) => ({ kind: code }));
    for (const _ of [1, 2]) expect(await talkers.clock.settle(join())).toEqual({ kind: "HANDSHAKE_TIMED_OUT" });
    const retry = retries ? join() : undefined;
    held[0]?.();
    await talkers.clock.advance(100);
    expect([(await retry)?.kind, contact.associations.open, held.length]).toEqual([result, retries ? 1 : 0, 2]);
    expect(await talkers.end(contact, joiner)).toEqual(NOTHING_LEFT);
  });
});

describe("a proxy that shows another certificate", () => {
  async function warningsAfter(failures: number, isSwallowed = false): Promise<string[]> {
    const talkers = secretTalkers();
    const peers = [await talkers.add(2), await talkers.add(3)];
    const warnings: string[] = [];
    let left = failures;
    talkers.logger = {
      ...quietLogger,
      warn: (details, message) => void warnings.push(`${message} ${Object(details).err}`),
    };
    talkers.wrap = withSteps((real) => ({
      dial: (named, then) => void (isSwallowed || real.dial(left-- > 0 ? "another" : named, then)),
    }));
    const member = await talkers.add(1);
    for (const { self } of peers) member.associations.reach(self);
    await talkers.clock.advance(50_000);
    expect(peers.flatMap(({ rejections }) => rejections)).toEqual([]);
    await talkers.end(member, ...peers);
    return warnings;
  }

  it("to two members causes one warning, which names the cause", async () => {
    expect(await warningsAfter(Infinity)).toEqual([expect.stringMatching(/keeps failing.*another certificate/)]);
  });

  it("or that drops the messages of TLS causes one warning", async () => {
    expect(await warningsAfter(Infinity, true)).toEqual([
      expect.stringMatching(/keeps failing.*(did not finish|during) TLS/),
    ]);
  });

  it("once for each member causes no warning", async () => {
    expect(await warningsAfter(2)).toEqual([]);
  });
});
