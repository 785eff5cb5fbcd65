import { setTimeout as pause } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import type { Cleanup } from "../../harness/cleanup.ts";
import { BUSY_MACHINE_MS } from "../../harness/timeouts.ts";
import { allSeeAll, gone } from "../../system/failure/support/cluster.ts";
import { Member } from "../../system/failure/support/member.ts";
import { bind } from "./name-servers.ts";
import { Place } from "./place.ts";
import type { ZoneServer } from "./zone-server.ts";

const LIMIT_MS = 300_000;
/** In milliseconds. After a failure, a node may pause for up to 30 s between two attempts. */
const JOIN_LIMIT_MS = 45_000 + BUSY_MACHINE_MS;
const AWAY_MS = 5_000;

/** Starts processes that only know a name server. The test adds each to the zone after it has started. */
async function begin(onTestFinished: Cleanup) {
  const server = await (bind.start as () => Promise<ZoneServer>)();
  onTestFinished(() => server[Symbol.asyncDispose]());
  const place = new Place(server);
  const options = { name: place.name, url: [server.address], minPollMs: 200, maxPollMs: 500 };
  const discovery = { module: "@rollcall/dns", factory: "dnsDiscovery", options };
  const where = ({ address }: Member) => ({ host: "127.0.0.1", port: Number(address.split(":").at(-1)) });
  return {
    server,
    async start() {
      const member = await Member.start({ port: 0, contacts: [], discovery }, { onEnd: onTestFinished });
      await place.add([where(member)]);
      return member;
    },
    unlist: (member: Member) => place.remove([where(member)]),
  };
}

describe.skipIf(bind.start === undefined)(
  "a cluster that knows only a name server",
  { concurrent: true, timeout: LIMIT_MS },
  () => {
    it("forms, continues without the server, and accepts a fourth node when it is back", async ({ onTestFinished }) => {
      const { server, start } = await begin(onTestFinished);
      const members = await Promise.all([start(), start(), start()]);
      await allSeeAll(members);

      await server.process.kill();
      await pause(AWAY_MS);
      expect(gone(members)).toEqual([]);
      await server.process.start();

      const all = [...members, await start()];
      await allSeeAll(all, JOIN_LIMIT_MS);
      expect(gone(all)).toEqual([]);
    });

    it("keeps a node that is removed from the zone, and removes it when it is killed", async ({ onTestFinished }) => {
      const { start, unlist } = await begin(onTestFinished);
      const members = await Promise.all([start(), start(), start()]);
      await allSeeAll(members);
      const [victim, ...others] = members as [Member, ...Member[]];

      await unlist(victim);
      await pause(AWAY_MS / 2);
      expect(gone(members)).toEqual([]);
      victim.signal("SIGKILL");

      await allSeeAll(others);
      for (const other of others) await other.hasSeen(`${victim.id} down`, `${victim.id} removed`);
    });
  },
);
