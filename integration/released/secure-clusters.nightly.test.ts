import { join } from "node:path";
import { describe, it } from "vitest";
import { TestAuthority } from "../../packages/membership/test/support/certificates.ts";
import { run } from "../harness/servers/run.ts";
import { Fixture } from "../workspace/fixture.ts";
import { LAST_RELEASE } from "./releases.ts";
import { startCluster } from "./support/released-node.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

const SECRET = "c2VjcmV0IG9mIGEgdGVzdCBhbmQgbm9ib2R5IGVsc2U=";

const release = await findRelease(LAST_RELEASE);

describe(`nodes of release ${LAST_RELEASE} and of today`, () => {
  it.concurrent("authenticate each other with a secret", async ({ onTestFinished }) => {
    await startCluster([release, TODAY, release, TODAY], { secret: SECRET }, onTestFinished);
  });

  it.concurrent("meet without TLS while today's node is in the transition to it", async ({ onTestFinished }) => {
    const authority = await TestAuthority.create();
    const optional = { tls: { ca: authority.certificate, ...(await authority.issue()) }, transition: "tls" } as const;
    const setup = (each: Packages) => ({ secret: SECRET, ...(each === TODAY && optional) });
    await startCluster([release, TODAY, release], setup, onTestFinished);
  });

  it.concurrent.for([
    ["the released", release, TODAY, {}],
    ["today's", TODAY, release, { secret: SECRET }],
  ] as const)(
    "use TLS with certificates of both versions, whose authority was created by %s command",
    async ([, first, second, more], { onTestFinished }) => {
      const folder = new Fixture({});
      onTestFinished(() => folder[Symbol.dispose]());
      // The second command finds the first one's authority, and signs with it.
      for (const packages of [first, second]) await makeCertificate(packages, folder.root);
      const tlsOf = (packages: Packages) => {
        const maker = packages === first ? second : first;
        const file = (name: string) => join(folder.root, name);
        return { ca: file("ca.pem"), certificate: file(`${nameOf(maker)}.pem`), key: file(`${nameOf(maker)}.key`) };
      };
      const packages = [first, second, first, second];
      await startCluster(packages, (each) => ({ tls: tlsOf(each), ...more }), onTestFinished);
    },
  );
});

const nameOf = (packages: Packages) => (packages === TODAY ? "today" : "released");

/** Runs `rollcall certs`. */
async function makeCertificate(packages: Packages, folder: string): Promise<void> {
  const command = join(packages.folder, "packages/cli/dist/bin.js");
  await run([process.execPath, command, "certs", "--nodes", `${nameOf(packages)}/127.0.0.1`, "--out", folder]);
}
