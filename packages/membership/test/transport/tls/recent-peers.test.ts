import { VirtualClock } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { RecentPeers } from "../../../src/transport/tls/recent-peers.js";

it("a peer counts once while its connection is replaced, and no longer when it has stayed away", async () => {
  const clock = new VirtualClock();
  const peers = new RecentPeers(clock);
  const [first, second, peer] = [{}, {}, { host: "127.0.0.1", port: 7337 }];
  peers.opened(first, peer);
  peers.closed(first);
  expect(peers.list()).toEqual([peer]);
  peers.opened(second, peer);
  expect(peers.list()).toEqual([peer]);
  peers.closed(second);
  await clock.advance(30_000);
  expect(peers.list()).toEqual([]);
});
