import { seededRandom } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { encodeHandshake } from "../../src/connections/handshake/handshake-message.js";
import { noAuthentication } from "../../src/connections/handshake/handshake-session.js";
import { secretAuthentication } from "../../src/connections/handshake/secret-session.js";
import type { UniqueNode } from "../../src/members/node.js";
import type { Connection, Transport } from "../../src/transport/transport.js";
import { NOTHING_LEFT, type Talker, Talkers } from "../support/talkers.js";

/** A transport whose connections contradict the identity of the peer. */
function suspicious(transport: Transport, contradiction: (claimed: UniqueNode) => string | undefined): Transport {
  const wrap = (connection: Connection): Connection => Object.assign(connection, { contradiction });
  return {
    listen: (at, onConnection) => transport.listen(at, (connection) => onConnection(wrap(connection))),
    connect: async (...to) => wrap(await transport.connect(...to)),
  };
}

/** Two talkers. The one with the number `suspect` rejects every certificate. */
async function pairWith(suspect: 1 | 2, authentication = noAuthentication) {
  const talkers = new Talkers();
  talkers.authentication = authentication;
  const asked: string[] = [];
  talkers.wrap = (transport, host) =>
    host.endsWith(`.${suspect}`)
      ? suspicious(transport, (claimed) => {
          asked.push(claimed.host);
          return "the certificate is for another node";
        })
      : transport;
  const [a, b] = await talkers.pair();
  return { talkers, a, b, asked };
}

const REFUSED = { code: "CERTIFICATE_REFUSED", reason: "the certificate is for another node" };

const random = seededRandom("nonces");
const secret = secretAuthentication("a secret of the cluster", () =>
  Uint8Array.from({ length: 32 }, () => Math.floor(random() * 256)),
);

describe.each([
  ["without a secret", noAuthentication],
  ["with a secret", secret],
])("a certificate of another node than its owner claims to be, %s", (_, authentication) => {
  it.each([
    ["responds", 2],
    ["dials", 1],
  ] as const)(
    "the side that %s refuses the certificate, both sides know the reason, and no connection is left",
    async (_, suspect) => {
      const { talkers, a, b, asked } = await pairWith(suspect, authentication);
      const outcome = await talkers.clock.settle(a.associations.dial(b.self, undefined));
      expect(outcome).toMatchObject({ kind: "rejected", rejection: REFUSED });
      await talkers.clock.advance(100);
      expect([a.rejections, b.rejections]).toMatchObject([[REFUSED], [REFUSED]]);
      expect([a.refusedBy, b.refusedBy]).toEqual(suspect === 1 ? [["us"], ["them"]] : [["them"], ["us"]]);
      expect(asked).toEqual([(suspect === 1 ? b : a).self.host]);
      expect([a.associations.open, b.associations.open]).toEqual([0, 0]);
      expect(await talkers.end(a, b)).toEqual(NOTHING_LEFT);
    },
  );

  it("the dialling side refuses the certificate before its offer, and the answering side records that", async () => {
    const talkers = new Talkers();
    talkers.authentication = authentication;
    const a = await talkers.add(1);
    const heard = await say(talkers, a, encodeHandshake({ kind: "reject", ...REFUSED, code: "CERTIFICATE_REFUSED" }));
    expect(heard).toEqual(["closed"]);
    expect(a.rejections).toMatchObject([REFUSED]);
    expect(await talkers.end(a)).toEqual(NOTHING_LEFT);
  });
});

/** Sends a frame as an unknown peer and returns the answers. */
async function say(talkers: Talkers, to: Talker, frame: Uint8Array): Promise<string[]> {
  const heard: string[] = [];
  const transport = talkers.network.transport("10.9.9.9");
  const connection = await talkers.clock.settle(transport.connect(to.self, 1_000, new AbortController().signal));
  connection.handle({
    onFrame: (received) => heard.push(Buffer.from(received).toString()),
    onClose: () => heard.push("closed"),
  });
  connection.send(frame);
  await talkers.clock.advance(100);
  return heard;
}
