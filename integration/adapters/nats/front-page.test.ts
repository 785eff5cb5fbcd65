import { assert, it } from "vitest";
import { playFrontPage } from "../../docs/support/front-page.ts";
import { blockOf } from "../../docs/support/readme-blocks.ts";
import { NatsServer } from "../../harness/servers/nats.ts";
import { newNats } from "./versions.ts";

it.skipIf(!newNats.program)(
  "the first program of the README forms a cluster, with the user of the README",
  async () => {
    assert(newNats.program);
    await using server = await NatsServer.start(newNats.program, blockOf("adapters/nats", "authorization {"));
    await playFrontPage("adapters/nats", {
      replace: {
        '"127.0.0.1:4222"': `"127.0.0.1:${server.port}", auth: { user: "orders", pass: "PASSWORD" }`,
        '"auto"': '"127.0.0.1"',
      },
    });
  },
);
