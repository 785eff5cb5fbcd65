import { etcdDiscovery } from "@rollcall/etcd";
import { describe, expect, it } from "vitest";
import type { Cleanup } from "../../harness/cleanup.ts";
import { RecordingSubscriber } from "../../harness/registries/recording-subscriber.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { slowClock } from "../../harness/slow-clock.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { until } from "../../harness/until.ts";
import { EtcdClient } from "./etcd-client.ts";
import { etcdRegistry } from "./registry.ts";
import { etcdVersions } from "./versions.ts";

/** The election of a leader takes up to two seconds, and a session with the old one detects its loss later. */
const FAIL_OVER_MS = IN_TIME_MS;
const SERVICE = "orders";
const instance = (number: number) => ({ host: "10.77.0.1", port: 7000 + number, id: `node-${number}` });

async function putWhenThereIsALeader(client: EtcdClient, number: number): Promise<void> {
  const put = () => client.put(SERVICE, [instance(number)]);
  await until(
    () =>
      put().then(
        () => true,
        () => false,
      ),
    "there is a leader",
    FAIL_OVER_MS,
  );
}

for (const { name, program } of await etcdVersions()) {
  describe.skipIf(!program)(`three members of ${name}`, { concurrent: true, timeout: 300_000 }, () => {
    /** Starts the servers, and a client that knows all of them. */
    async function begin(onTestFinished: Cleanup) {
      const members = await EtcdServer.startCluster(program as Program, 3);
      onTestFinished(() => Promise.all(members.map((member) => member[Symbol.asyncDispose]())).then(() => {}));
      const urls = members.map(({ port }) => `http://127.0.0.1:${port}`);
      const client = new EtcdClient(0, { hosts: urls });
      onTestFinished(() => client.close());
      const discovery = (more: object = {}) => {
        const made = etcdDiscovery({
          service: SERVICE,
          url: urls,
          ttlMs: 5_000,
          timeoutMs: 1_000,
          keepAliveMs: 5_000,
          ...more,
        });
        onTestFinished(() => made[Symbol.asyncDispose]());
        return made;
      };
      const subscriber = new RecordingSubscriber(discovery(), etcdRegistry(name, program as Program));
      onTestFinished(() => subscriber[Symbol.asyncDispose]());
      return { members: members as [EtcdServer, EtcdServer, EtcdServer], client, discovery, subscriber };
    }

    it("keep all listings right while they are killed and restarted one after the other", async ({
      onTestFinished,
    }) => {
      const { members, client, discovery, subscriber } = await begin(onTestFinished);
      await client.put(SERVICE, [instance(1)]);
      await discovery().announce(instance(2));
      await subscriber.lists([1, 2]);
      let number = 3;
      const listed = [1, 2];
      for (const member of members) {
        await member.process.kill();
        await putWhenThereIsALeader(client, number);
        listed.push(number++);
        await subscriber.lists(listed, FAIL_OVER_MS);
        expect(await discovery({ clock: slowClock }).lookup()).toHaveLength(listed.length);
        await member.process.start();
      }
      expect(subscriber.dropped([1, 2])).toEqual([]);
    });

    it("end a watch when they lose their majority, keep the listing, and recover", async ({ onTestFinished }) => {
      const { members, client, subscriber } = await begin(onTestFinished);
      await client.put(SERVICE, [instance(1)]);
      await subscriber.lists([1]);
      // The watch uses the first member, so the other two are killed.
      for (const member of members.slice(1)) await member.process.kill();
      const { code, retryable } = await subscriber.noticesTrouble(FAIL_OVER_MS);
      expect([code, retryable]).toEqual(["UNAVAILABLE", true]);
      expect(subscriber.ids).toEqual(["node-1"]);
      await Promise.all(members.slice(1).map((member) => member.process.start()));
      await putWhenThereIsALeader(client, 2);
      await subscriber.lists([1, 2], FAIL_OVER_MS);
      expect(subscriber.dropped([1])).toEqual([]);
    });
  });
}
