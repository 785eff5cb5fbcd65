import { X509Certificate } from "node:crypto";
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { fixturesOf, READ_AT, setCalendar, textIn } from "./support/fixtures.ts";
import { rollcall, today } from "./support/packages.ts";

beforeAll(() => setCalendar(READ_AT));

/** No test connects two nodes, because OpenSSL checks the dates of a peer's certificate by the real clock. */
async function startWith(folder: string, name: string): Promise<void> {
  await using system = await ClusterSystem.start("orders", (settings) => {
    settings.logger = quietLogger;
    settings.node.host = "127.0.0.1";
    settings.node.port = 0;
    settings.tls = {
      ca: join(folder, "ca.pem"),
      certificate: join(folder, `${name}.pem`),
      key: join(folder, `${name}.key`),
    };
  });
  expect(system.cluster.explain().protection?.requires).toEqual([expect.stringMatching(/certificate|TLS/i)]);
}

for (const fixture of fixturesOf("certs")) {
  describe(`the files of rollcall certs of ${fixture.commit}`, () => {
    it("let a node start with TLS", () => startWith(fixture.folder, "localhost"));

    it("let today's command issue a certificate of the same CA", async () => {
      const folder = temporaryFolder("stored", onTestFinished);
      cpSync(fixture.folder, folder, { recursive: true });
      await rollcall(today, "certs", "--nodes", "added/127.0.0.1", "--out", folder);

      const ca = new X509Certificate(textIn(fixture, "ca.pem"));
      const added = new X509Certificate(readFileSync(join(folder, "added.pem")));
      expect([added.checkIssued(ca), added.verify(ca.publicKey)]).toEqual([true, true]);
      expect(readFileSync(join(folder, "ca.pem"), "utf8")).toBe(textIn(fixture, "ca.pem"));
      await startWith(folder, "added");
    });
  });
}
