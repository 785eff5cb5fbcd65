import { randomBytes } from "node:crypto";
import { quietLogger } from "@rollcall/cluster";
import { VirtualClock } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { AccessClient } from "../../src/access/access-client.js";
import { formatAccess } from "../../src/access/access-record.js";

it("a node does not fall back to a copied id when its repeated write loses against its first one", async () => {
  const clock = new VirtualClock();
  let stored = { value: formatAccess({ ids: ["copied"], secrets: ["s".repeat(43)] }), version: "1" };
  const blocked: (() => void)[] = [];
  const client = new AccessClient({
    values: {
      read: async () => stored,
      async replace(_, value, { version }) {
        await new Promise<void>((resolve) => blocked.push(resolve));
        if (version !== stored.version) return undefined;
        stored = { value, version: `${version}+` };
        return stored.version;
      },
    },
    key: "access",
    clock,
    logger: quietLogger,
    nonce: () => randomBytes(32),
    onChange() {},
  });
  client.start();
  await clock.until(() => blocked.length === 2);
  for (const release of blocked) {
    release();
    await clock.advance(1);
    expect(client.record?.ids).toEqual([expect.any(String), "copied"]);
  }
  client.stop();
});
