import { assert, it } from "vitest";
import { playFrontPage } from "../../docs/support/front-page.ts";
import { blockOf } from "../../docs/support/readme-blocks.ts";
import { RedisServer } from "../../harness/servers/redis.ts";
import { redis } from "./versions.ts";

it.skipIf(!redis.program)("the first program of the README forms a cluster, with the user of the README", async () => {
  assert(redis.program);
  const user = blockOf("adapters/redis", "ACL SETUSER").replace("ACL SETUSER", "user");
  await using server = await RedisServer.start(redis.program, ["user default off", user]);
  await playFrontPage("adapters/redis", {
    replace: { "127.0.0.1:6379": `orders:PASSWORD@127.0.0.1:${server.port}`, '"auto"': '"127.0.0.1"' },
  });
});
