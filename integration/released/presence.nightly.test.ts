import type * as Topics from "@rollcall/topics";
import { expect, it } from "vitest";
import { LAST_RELEASE } from "./releases.ts";
import { load, MixedWorld } from "./support/mixed-world.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

/** More than one message holds. */
const USERS = 450;

const release = await findRelease(LAST_RELEASE);

it(`a node of release ${LAST_RELEASE} and one of today read each other's presence`, async () => {
  await using world = new MixedWorld(1, "timeoutDowning");
  const { clock } = world.simulated;
  const start = async (packages: Packages, host: string) => {
    const system = await world.start(packages, host);
    const room = load<typeof Topics>(packages, "@rollcall/topics").presence<{ host: string }>(system, "room");
    for (let user = 0; user < USERS; user++) room.track(`${host} ${user}`, { host });
    return room;
  };
  const rooms = [await start(TODAY, "10.0.0.1"), await start(release, "10.0.0.2")];
  for (const room of rooms) {
    const hosts = (await clock.settle(room.list())).map(({ meta }) => meta?.host).sort();
    expect(hosts).toEqual([...Array(USERS).fill("10.0.0.1"), ...Array(USERS).fill("10.0.0.2")]);
  }
});

it(`a node of release ${LAST_RELEASE} and one of today follow the updates and the end of each other's entry`, async () => {
  await using world = new MixedWorld(1, "timeoutDowning");
  const { clock } = world.simulated;
  const start = async (packages: Packages, host: string) =>
    load<typeof Topics>(packages, "@rollcall/topics").presence<number>(await world.start(packages, host), "room");
  const rooms = [await start(TODAY, "10.0.0.1"), await start(release, "10.0.0.2")] as const;
  await clock.advance(10_000);
  for (const [writer, reader] of [rooms, [rooms[1], rooms[0]]] as const) {
    const metas = async () => {
      await clock.advance(1_000);
      return (await clock.settle(reader.list())).map(({ meta }) => meta);
    };
    const entry = writer.track("ada", 1);
    expect(await metas()).toEqual([1]);
    for (const meta of [2, 3]) {
      entry.update(meta);
      expect(await metas()).toEqual([meta]);
    }
    await clock.settle(Promise.resolve(entry[Symbol.asyncDispose]()));
    expect(await metas()).toEqual([]);
  }
});
