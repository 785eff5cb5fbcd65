import { mdnsDiscovery } from "@rollcall/mdns";
import { it } from "vitest";
import { needsLinux } from "../../harness/linux.ts";
import { freePort } from "../../harness/ports.ts";
import { expectSharedPort } from "../../harness/registries/shared-port.ts";

it("mDNS lists the address of workers while one of them is ready", { timeout: 120_000 }, async (context) => {
  needsLinux(context, "multicast on loopback");
  const options = { service: "orders", interfaces: ["127.0.0.1"], port: await freePort(), hostTtlMs: 3_000 };
  await using client = mdnsDiscovery(options);
  await expectSharedPort({ module: "@rollcall/mdns", factory: "mdnsDiscovery", options }, client, 4_000, context);
});
