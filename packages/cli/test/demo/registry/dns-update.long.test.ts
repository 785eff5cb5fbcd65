import { createSocket } from "node:dgram";
import type { AddressInfo } from "node:net";
import { decode } from "dns-packet";
import { describe, expect, it, onTestFinished } from "vitest";
import { updateZone } from "../../../src/demo/registry/dns-update.js";

const updates = [
  { name: "_rollcall._tcp.x.demo.test", service: { port: 7337, target: "node-7337.demo.test" } },
  { name: "node-7337.demo.test", address: "127.0.0.1" },
];

/** A DNS server that answers with the returned code, or not at all. */
async function serving(answer: (message: Buffer) => number | undefined) {
  const received: Buffer[] = [];
  const socket = createSocket("udp4");
  socket.on("message", (message, { port, address }) => {
    received.push(message);
    const code = answer(message);
    if (code === undefined) return;
    const response = Buffer.from(message.subarray(0, 12));
    response.writeUInt16BE(0xa800 | code, 2);
    socket.send(response, port, address);
  });
  await new Promise<void>((bound) => socket.bind(0, "127.0.0.1", bound));
  onTestFinished(() => void socket.close());
  const { port } = socket.address() as AddressInfo;
  return { received, zone: { host: "127.0.0.1", port, name: "demo.test" } };
}

describe("updateZone", () => {
  it("sends a valid update for the zone and its records", async ({ signal }) => {
    const { received, zone } = await serving(() => 0);
    await updateZone(zone, updates, signal);
    const { questions, authorities, ...rest } = decode(received[0] as Buffer);
    expect(rest).toMatchObject({ opcode: "UPDATE" });
    expect(questions).toEqual([{ name: "demo.test", type: "SOA", class: "IN" }]);
    expect(authorities).toMatchObject([
      { type: "SRV", ttl: 1, data: { priority: 0, weight: 0, port: 7337, target: "node-7337.demo.test" } },
      { name: "node-7337.demo.test", type: "A", ttl: 1, data: "127.0.0.1" },
    ]);
  });

  it("repeats the request until the server answers", async ({ signal }) => {
    const { received, zone } = await serving(() => (received.length > 1 ? 0 : undefined));
    await updateZone(zone, updates, signal);
    expect(received).toHaveLength(2);
    expect(received[0]).toEqual(received[1]);
  });

  it("says what to configure if the server refuses", async ({ signal }) => {
    const { zone } = await serving(() => 5);
    await expect(updateZone(zone, updates, signal)).rejects.toThrow(/demo\.test.*code 5.*allow/);
  });

  it("names the server if it cannot be reached", async ({ signal }) => {
    // An IPv4 socket cannot connect to an IPv6 address.
    const zone = { host: "::1", port: 53, name: "demo.test" };
    await expect(updateZone(zone, updates, signal)).rejects.toThrow(/cannot send an update for demo\.test to ::1:53/);
  });

  it("rejects with the signal's reason", async () => {
    const { zone } = await serving(() => undefined);
    await expect(updateZone(zone, updates, AbortSignal.abort("enough"))).rejects.toBe("enough");
  });
});
