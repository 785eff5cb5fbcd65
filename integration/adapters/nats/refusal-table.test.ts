import type { NatsDiscoveryOptions } from "@rollcall/nats";
import { it } from "vitest";
import { refusalTable } from "../../harness/registries/refusal-table.ts";
import { NatsServer } from "../../harness/servers/nats.ts";
import { natsRegistry } from "./registry.ts";
import { newNats } from "./versions.ts";

const { name, program } = newNats;

if (program) {
  refusalTable<NatsDiscoveryOptions>(natsRegistry(name, program), {
    servers: "url",
    badServers: {
      async "accepts the connection and denies the subjects"({ server }, onEnd) {
        const { name, secret } = server.accounts().full;
        const user = `{ user: "${name}", password: "${secret}", permissions: { subscribe: { deny: ">" } } }`;
        const other = await NatsServer.start(program, `authorization { users: [${user}] }`);
        onEnd(() => other[Symbol.asyncDispose]());
        return `127.0.0.1:${other.port}`;
      },
    },
  });
} else it.skip(`${name}, when a server refuses`);
