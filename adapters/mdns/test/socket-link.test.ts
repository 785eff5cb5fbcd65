import { Socket } from "node:dgram";
import { expect, it, onTestFinished, vi } from "vitest";
import { SocketLink } from "../src/net/socket-link.js";

it("a link that cannot join the multicast group fails with the error of the system", async () => {
  const refusal = new Error("addMembership ENOBUFS");
  const { bind } = Socket.prototype;
  onTestFinished(() => void vi.restoreAllMocks());
  // The link would bind all interfaces.
  vi.spyOn(Socket.prototype, "bind").mockImplementation(function (this: Socket) {
    return bind.call(this, { port: 0, address: "127.0.0.1" });
  });
  vi.spyOn(Socket.prototype, "addMembership").mockImplementation(() => {
    throw refusal;
  });
  const spec = { family: "IPv4", multicastInterface: "127.0.0.1", subnets: [] };
  const link = new SocketLink(spec as never, 0, { failed() {} } as never);
  onTestFinished(() => link.close());
  await expect(link.opened).rejects.toBe(refusal);
});
