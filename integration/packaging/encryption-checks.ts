/** Checks of the encryption that depend on the TLS code of a runtime, so each runtime has to pass them. */
import { expect, it, onTestFinished } from "vitest";
import { Authority } from "../harness/certificates.ts";

/** Runs a file of `programs/`, and resolves with its output. */
type Run = (args: readonly string[], env?: NodeJS.ProcessEnv) => Promise<string>;

export function checkEncryption(run: Run): void {
  it.each(["secret", "generated"])("a proxy cannot undo the encryption (%s)", async (protection) => {
    const { certificate: cert, key } = await (await Authority.create(onTestFinished)).issue("a proxy");
    const output = await run(["disturbed.mts", protection], { CERTIFICATE: JSON.stringify({ cert, key }) });
    expect(output.trim().split("\n")).toEqual([
      "passes everything on: connected",
      "changes the offer: refused",
      "changes the accept: refused",
      "says that the peer has no secret: refused",
      expect.stringMatching(/^adds frames to the offer: (connected|refused)$/),
      expect.stringMatching(/^adds frames to the accept: (connected|refused)$/),
      "responds to TLS as a node without it: refused",
      "closes during TLS: refused",
      "confirms inside its own TLS: refused",
      "shows its own certificate: refused",
    ]);
  });

  it("the first dial of a node that is getting certificates to one without them is encrypted", async () => {
    const authority = await Authority.create(onTestFinished);
    const { certificateFile: certificate, keyFile: key } = await authority.issue("a node");
    const tls = { ca: authority.certificateFile, certificate, key };
    expect(await run(["first-dial.mts", JSON.stringify(tls)])).toBe("true,true\n");
  });
}
