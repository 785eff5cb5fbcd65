import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { expect, it, onTestFinished } from "vitest";
import { FAKE_KEY } from "../../../adapters/aws/test/support/aws-server.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { run } from "../../harness/servers/run.ts";

const OPTIONS = { cluster: "shop", family: "a", url: "http://127.0.0.1:1", region: "eu-west-1", credentials: FAKE_KEY };

it("a project without the SDK loads and bundles the adapter, and a lookup says what to install", async () => {
  const folder = temporaryFolder("aws", onTestFinished);
  for (const [name, from] of Object.entries({ aws: "adapters/aws", core: "packages/core" })) {
    for (const part of ["dist", "package.json"]) {
      cpSync(join(REPOSITORY, from, part), join(folder, "node_modules/@rollcall", name, part), { recursive: true });
    }
  }
  const lookup = `ecsDiscovery(${JSON.stringify(OPTIONS)}).lookup().catch((e) => console.log(e.code, e.message));`;
  const [main, forJest, outfile] = [join(folder, "main.mjs"), join(folder, "jest.cjs"), join(folder, "bundle.cjs")];
  writeFileSync(main, `import { ecsDiscovery } from "@rollcall/aws";\n${lookup}`);
  writeFileSync(forJest, `require("./node_modules/@rollcall/aws/dist/index.cjs").${lookup}`);

  const { warnings } = await build({ entryPoints: [main], outfile, bundle: true, platform: "node" });

  expect(warnings).toEqual([]);
  for (const program of [main, forJest, outfile]) {
    const output = await run([process.execPath, program], { env: { AWS_EC2_METADATA_DISABLED: "true" } });
    expect(output, program).toMatch(/^MISCONFIGURED .*npm install @aws-sdk\/client-ecs/);
  }
});
