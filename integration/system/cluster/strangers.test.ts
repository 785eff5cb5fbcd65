import { describe, expect, it, onTestFinished } from "vitest";
import { allUp, startNode, startNodeThatKnows } from "./support/node.ts";
import { expectUnaffected, HANDSHAKE_TIMEOUT_MS, PatientClock, startPair } from "./support/pair.ts";
import { frame, header, offerFrom, WirePeer } from "./support/wire-peer.ts";

const MAX_HANDSHAKE_FRAME_BYTES = 4_096;

describe("an unknown peer that does not complete the handshake", () => {
  it("is disconnected after the handshake time-out if it sends nothing", async () => {
    const pair = await startPair();
    const peer = await WirePeer.connect(pair[0]);
    const connected = performance.now();

    await peer.closed;

    expect(performance.now() - connected).toBeGreaterThan(HANDSHAKE_TIMEOUT_MS / 2);
    await expectUnaffected(pair);
  });

  it("is disconnected after the time-out even if it keeps sending single bytes", async () => {
    const pair = await startPair();
    const peer = await WirePeer.connect(pair[0]);
    const bytes = frame(offerFrom()).subarray(0, -1);
    let sent = 0;
    const trickle = setInterval(() => peer.write(bytes.subarray(sent, ++sent)), 5);
    onTestFinished(() => clearInterval(trickle));

    await peer.closed;

    expect(sent).toBeLessThan(bytes.length);
    await expectUnaffected(pair);
  });

  it("is disconnected if it never confirms an accepted offer", async () => {
    const clock = new PatientClock();
    const pair = await startPair(clock);
    const peer = await clock.withoutTimeouts(async () => {
      const connected = await WirePeer.connect(pair[0]);
      expect(await connected.offer()).toMatchObject({ rollcall: "accept" });
      return connected;
    });

    await peer.closed;

    expect(pair[0].cluster.explain().associations.open).toBe(1);
    await expectUnaffected(pair);
  });

  it("is forgotten when it disconnects in the middle of a frame", async () => {
    const pair = await startPair();
    const peer = await WirePeer.connect(pair[0]);
    peer.write(frame(offerFrom()).subarray(0, 30));
    peer.socket.end();

    await peer.closed;

    await expectUnaffected(pair);
  });

  it("cannot block real nodes with 300 connections, and is refused with a code above the limit", async () => {
    const clock = new PatientClock();
    const pair = await startPair(clock);
    // On a busy machine, the first connections would time out before the node has accepted the last ones.
    const peers = await clock.withoutTimeouts(async () => {
      const connected = await Promise.all(Array.from({ length: 300 }, () => WirePeer.connect(pair[0])));
      await expect.poll(() => pair[0].cluster.explain().associations.refusedConnections).toBe(300 - 256);
      return connected;
    });
    const answers = peers.map((peer) => peer.receiveJson().catch(() => undefined));

    await Promise.all(peers.map((peer) => peer.closed));

    const rejections = (await Promise.all(answers)).filter((answer) => answer?.code === "TOO_MANY_HANDSHAKES");
    expect(rejections).toHaveLength(300 - 256);
    expect(pair[0].cluster.explain().associations.refusedConnections).toBe(300 - 256);
    expect(pair[0].cluster.explain().rejections).toEqual({ TOO_MANY_HANDSHAKES: 300 - 256 });
    await expectUnaffected(pair);
  });

  it("is disconnected without an answer if too many refusals are pending", async () => {
    const node = await startNode(({ association }) => {
      association.maxHandshakes = 4;
    });
    const answers: unknown[] = [];
    for (let count = 0; count < 10; count++) {
      const peer = await WirePeer.connect(node);
      peer.receiveJson().then(
        ({ code }) => answers.push(code),
        () => answers.push("closed"),
      );
    }

    await expect.poll(() => answers).toEqual([...Array(4).fill("TOO_MANY_HANDSHAKES"), "closed", "closed"]);
  });

  it("counts as a pending handshake until it has disconnected, even after a refusal", async () => {
    const node = await startNode(({ association }) => {
      association.maxHandshakes = 4;
    });
    const refusal = async () => {
      const peer = await WirePeer.connect(node);
      peer.send({ rollcall: "gibberish" });
      return (await peer.receiveJson()).code;
    };
    for (let count = 0; count < 4; count++) expect(await refusal()).toBe("NOT_UNDERSTOOD");

    expect(await refusal()).toBe("TOO_MANY_HANDSHAKES");

    expect(node.cluster.explain().associations.refusedConnections).toBe(1);
  });

  it("that is a real node learns the reason, and tries again", async () => {
    const busy = await startNode(({ association }) => {
      association.maxHandshakes = 1;
    });
    const peer = await WirePeer.connect(busy);
    const node = await startNodeThatKnows([busy.cluster.self.address]);
    const explained = () => node.cluster.explain().join.endpoints[0];
    await expect.poll(explained).toMatchObject({ lastCode: "TOO_MANY_HANDSHAKES", lastAnswered: true });

    peer.socket.destroy();

    await allUp([busy, node]);
  });
});

describe("an unknown peer that sends invalid data", () => {
  it.each([
    ["bytes that are not a message", Buffer.from([0xff, 0x00, 0xfe, 0x01])],
    ["an empty frame", Buffer.alloc(0)],
    ["JSON that is not an object", Buffer.from("[1, 2]")],
    ["an offer without a node", { rollcall: "offer", protocol: "1.0.0" }],
    ["an offer with an invalid host", offerFrom({ host: "two words" })],
    ["an offer from port 0", offerFrom({ port: 0 })],
    ["an offer with an invalid id", offerFrom({ id: "x".repeat(16) })],
    ["an offer with an invalid version", { ...offerFrom(), protocol: "latest" }],
    ["a confirmation without an offer", { rollcall: "confirm", use: true }],
    ["an acceptance without an offer", { ...offerFrom(), rollcall: "accept", existing: "none" }],
  ])("is refused with NOT_UNDERSTOOD: %s", async (_, content) => {
    const pair = await startPair();
    const peer = await WirePeer.connect(pair[0]);
    peer.send(content);

    expect(await peer.receiveJson()).toMatchObject({ rollcall: "reject", code: "NOT_UNDERSTOOD" });
    await peer.closed;
    expect(pair[0].cluster.explain().rejections).toEqual({ NOT_UNDERSTOOD: 1 });
    await expectUnaffected(pair);
  });

  it.each([
    ["an HTTP request", "GET / HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"],
    ["a frame of one byte too many", header(MAX_HANDSHAKE_FRAME_BYTES + 1)],
    ["a frame of four gigabytes", header(0xffff_ffff)],
  ])("is disconnected without an answer if it announces more than a handshake: %s", async (_, bytes) => {
    const pair = await startPair();
    const peer = await WirePeer.connect(pair[0]);
    peer.write(bytes);

    await peer.closed;

    await expect(peer.receive()).rejects.toThrow("closed");
    await expectUnaffected(pair);
  });

  it("receives an answer that is not TLS to a TLS handshake, and the reason is recorded", async () => {
    const pair = await startPair();
    const peer = await WirePeer.connect(pair[0]);
    peer.write(Buffer.from("16030100c8010000c40303", "hex"));

    expect(await peer.receive()).toEqual(Buffer.alloc(1));
    await peer.closed;
    const refused = { code: "NOT_UNDERSTOOD", reason: expect.stringContaining("settings.tls"), refusedBy: "us" };
    await expect.poll(() => pair[0].cluster.explain().refusals).toMatchObject([refused]);
    await expectUnaffected(pair);
  });

  it("is disconnected if it sends a second offer instead of a confirmation", async () => {
    const pair = await startPair();
    const peer = await WirePeer.connect(pair[0]);
    await peer.offer();
    peer.send(offerFrom());

    await peer.closed;

    await expectUnaffected(pair);
  });
});
