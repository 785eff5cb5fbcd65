import { cloudMapDiscovery, ec2Discovery, ecsDiscovery } from "@rollcall/aws";
import { discoveryConformance, faultProxy } from "@rollcall/conformance";
import { onlyGroups, runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { INSTANCES, MACHINES, startAws, TASKS } from "./registry.ts";

const READS = "the adapter only reads";
const service = "orders";
/** All instances of EC2 have the port of the options. */
const onOnePort = (n: number) => ({ host: `10.77.0.${n}`, port: 7337, id: `node-${n}` });

// The first lookup would load the SDK, within the time limits of a case.
await Promise.all([
  import("@aws-sdk/client-ec2"),
  import("@aws-sdk/client-ecs"),
  import("@aws-sdk/client-servicediscovery"),
]);

for (const [create, kind, without] of [
  [ecsDiscovery, TASKS, { metadata: "tasks have none" }],
  [ec2Discovery, MACHINES, { metadata: "the keys of tags get a prefix", ports: "all instances have one port" }],
  [cloudMapDiscovery, INSTANCES, {}],
] as const) {
  // All three share the code that polls and connects.
  const differing = onlyGroups("identity", "listings", "changes", "credentials", "malformed records", "escaping");
  discoveryConformance(kind === TASKS ? runner : differing, {
    name: create.name,
    has: ["idle", "options"],
    without: { announce: READS, listsItself: READS, forget: READS, quietWatch: "the adapter only polls", ...without },
    settleMs: 30_000,
    quietMs: 300,
    ...(kind === MACHINES && { instance: onOnePort }),
    async open() {
      const server = await startAws(kind, { accounts: true });
      const door = await faultProxy({ port: server.port });
      const records = kind.records(server.account);
      const optionsFor = (service: string, secret = server.accounts().full.secret) =>
        ({
          ...server.options(service, { port: door.port, account: { name: "full", secret } }),
          pollMs: 100,
          timeoutMs: 3_000,
        }) as never;
      return {
        create: (pass) => create(pass(optionsFor(service))),
        createUnknown: (pass) => create(pass(optionsFor("unknown"))),
        createWithPassword: (pass, password) => create(pass(optionsFor(service, password))),
        add: (instance) => server.put(service, [instance]),
        addToOtherService: (instance, rename) => server.put(rename(service), [instance]),
        remove: (instance) => server.remove(service, [instance]),
        addMalformed: () => server.put(service, [{ id: "malformed", host: "not a host", port: 0 }]),
        addDuplicate: (instance) => server.put(service, [{ ...instance, id: "another" }]),
        reorder() {
          for (const [id, record] of [...records].reverse()) if (records.delete(id)) records.set(id, record);
        },
        door,
        dispose: () => server[Symbol.asyncDispose](),
      };
    },
  });
}
