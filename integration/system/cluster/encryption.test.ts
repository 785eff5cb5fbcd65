import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { describe, expect, it, onTestFinished } from "vitest";
import { checkEncryption } from "../../packaging/encryption-checks.ts";
import { startCluster } from "./support/node.ts";

const cwd = fileURLToPath(new URL("../../packaging/programs", import.meta.url));

async function run(args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
  const running = promisify(execFile)(process.execPath, args, { cwd, env: { ...process.env, ...env } });
  onTestFinished(() => void running.child.kill());
  return (await running).stdout;
}

/** Two nodes in one process. Prints whether they encrypt, and whether the process has loaded `node:tls`. */
const pair = (settings: object) => `
  import { ClusterSystem } from "@rollcall/cluster";
  const start = () => ClusterSystem.start("pair", (settings) => {
    Object.assign(settings, ${JSON.stringify(settings)}).node.port = 0;
  });
  const [first, second] = [await start(), await start()];
  await second.cluster.join(first.cluster.self.address);
  console.log(second.cluster.explain().protection.isEncrypted, process.moduleLoadList.includes("NativeModule tls"));
  process.exit();`;

const secret = "known only to the nodes";

describe("nodes with a secret", () => {
  checkEncryption(run);

  it.each(["--tls-max-v1.2", "--tls-cipher-list=ECDHE-RSA-AES128-GCM-SHA256"])(
    "encrypt in a process with %s",
    async (flag) => {
      expect(await run([flag, "--input-type=module", "--eval", pair({ secret })])).toBe("true true\n");
    },
  );

  it("log no warning when they all dial each other at once", async () => {
    const warnings: string[] = [];
    const nodes = await startCluster(6, (settings) => {
      settings.secret = secret;
      settings.logger = { ...settings.logger, warn: (_, message) => void warnings.push(message) };
    });
    expect(nodes.map(({ cluster }) => cluster.explain().protection?.isEncrypted)).not.toContain(false);
    expect(warnings.filter((message) => /TLS|handshake/.test(message))).toEqual([]);
  });
});

it("nodes without a secret do not load node:tls", async () => {
  expect(await run(["--input-type=module", "--eval", pair({})])).toBe("false false\n");
});
