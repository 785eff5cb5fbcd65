/**
 * `npm run check -- supply-chain`: checks the dependencies. No dependency of a published package may have an install
 * script, and every package in the lock files has to be signed by its registry. If the signatures are not available,
 * the check is skipped. With ROLLCALL_REQUIRE=signatures, which the release sets, it fails instead.
 * npm checks only installed packages, so run `npm ci` in each project first.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { installScripts, readLockFile } from "./lib/install-scripts.ts";
import { requiredServers } from "./lib/server-report.ts";
import { signatureVerdict } from "./lib/signatures.ts";
import { OTHER_PROJECTS, REPOSITORY, workspacePackages } from "./lib/workspace.ts";

const lockFile = readLockFile(join(REPOSITORY, "package-lock.json"));
const packages = workspacePackages();
let failed = 0;
for (const { folder } of packages) {
  for (const { path, chain } of installScripts(folder, lockFile)) {
    failed++;
    console.error(`${path} has an install script. It is a dependency through ${chain.join(" → ")}.`);
  }
}
if (failed === 0) console.log(`No dependency of the ${packages.length} packages has an install script.`);

const args = ["audit", "signatures", "--json", "--fetch-retries=0", "--fetch-timeout=15000"];
for (const folder of [".", ...OTHER_PROJECTS]) {
  const { status, stdout } = spawnSync("npm", args, {
    cwd: join(REPOSITORY, folder),
    encoding: "utf8",
    maxBuffer: 64 * 1024 * 1024,
  });
  const verdict = signatureVerdict(status, stdout);
  if (verdict.kind === "verified")
    console.log(`All packages in ${folder}/package-lock.json are signed by the registry.`);
  else if (verdict.kind === "refused") console.error(`Signatures in ${folder}: ${verdict.why}.`);
  else console.log(`Skipped: signatures in ${folder} (${verdict.why}).`);
  if (verdict.kind === "refused" || (verdict.kind === "unknown" && requiredServers().includes("signatures"))) failed++;
}

process.exitCode = failed === 0 ? 0 : 1;
