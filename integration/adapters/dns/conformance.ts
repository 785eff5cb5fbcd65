import { type ConformanceRunner, discoveryConformance } from "@rollcall/conformance";
import type { ServiceInstance } from "@rollcall/core";
import { dnsDiscovery } from "@rollcall/dns";
import * as vitest from "vitest";
import type { NameServerKind } from "./name-servers.ts";
import { addressRecord, serviceRecord, silence, ZONE, type ZoneRecord } from "./zone-server.ts";

/** A listing of 100 instances takes 200 queries. On a busy machine, the default timeout would measure the processor. */
const TIMEOUT_MS = 10_000;
const POLLING = { minPollMs: 100, maxPollMs: 100, retransmitMs: 300, timeoutMs: TIMEOUT_MS } as const;
let places = 0;

export async function dnsConformance(runner: ConformanceRunner, { name, start }: NameServerKind): Promise<void> {
  if (start === undefined) {
    vitest.it.skip(`${name}: discovery conformance`);
    return;
  }
  const server = await start();

  discoveryConformance(runner, {
    name: `dns, SRV records in ${name}`,
    has: ["idle", "options"],
    quietMs: 500, // polls are 100 ms apart
    settleMs: 30_000,
    silenceMs: 30_000,
    without: {
      announce: "the zone is maintained by other programs",
      listsItself: "it cannot announce",
      forget: "it cannot announce",
      ids: "the records contain no id",
      quietWatch: "the adapter only polls",
      door: "queries use UDP",
      credentials: "the servers ask for none",
      otherServices: "the name server selects the records by their name",
      metadata: "the records contain only priority, weight, port and target",
    },
    open() {
      const place = `p${++places}.${ZONE}`;
      const service = `_rollcall._tcp.${place}`;
      const added = new Map<string, ZoneRecord[]>();
      const label = ({ host, port }: ServiceInstance) => `${host.replaceAll(/[.:]/g, "-")}-${port}`;
      const options = { name: service, url: [server.address], ...POLLING };
      let isDown = false;
      let isPaused = false;
      const add = async (key: string, records: ZoneRecord[]) => {
        if (added.has(key)) return;
        await server.change({ add: records });
        added.set(key, records);
      };
      const restore = async () => {
        if (isPaused) server.process.resume();
        if (isDown) await server.process.start();
        isPaused = isDown = false;
      };
      return {
        create: (pass) => dnsDiscovery(pass(options)),
        createUnknown: (pass) => dnsDiscovery(pass({ ...options, name: `_unknown._tcp.${place}` })),
        add: (instance) =>
          add(label(instance), [
            serviceRecord(service, `${label(instance)}.${place}`, instance.port),
            addressRecord(`${label(instance)}.${place}`, instance.host),
          ]),
        async remove(instance) {
          await server.change({ remove: added.get(label(instance)) ?? [] });
          added.delete(label(instance));
        },
        addMalformed: () => add("malformed", [serviceRecord(service, `malformed.${place}`, 0)]),
        addDuplicate: (instance) =>
          add("duplicate", [
            serviceRecord(service, `duplicate.${place}`, instance.port, 7),
            addressRecord(`duplicate.${place}`, instance.host),
          ]),
        // The servers return records in a varying order anyway.
        reorder: () => {},
        async makeUnavailable() {
          await server.process.kill();
          isDown = true;
        },
        async stall() {
          isPaused = true;
          await silence(server);
        },
        restore,
        async dispose() {
          await restore();
          const remove = [...added.values()].flat();
          if (remove.length > 0) await server.change({ remove });
        },
      };
    },
    dispose: () => server[Symbol.asyncDispose](),
  });
}
