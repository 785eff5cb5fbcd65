/**
 * `node scripts/install.ts FOLDER`: installs a project that has its own lock file, unless that is done. So a test needs
 * the network only after a change of the lock file. It fails if the lock file does not match the manifest.
 */
import { execSync } from "node:child_process";
import { unlessUpToDate } from "./lib/up-to-date.ts";
import { OTHER_PROJECTS, REPOSITORY } from "./lib/workspace.ts";

const project = OTHER_PROJECTS.find((folder) => folder === process.argv[2]);
if (project === undefined) {
  console.error(`Name one of these folders: ${OTHER_PROJECTS.join(", ")}.`);
  process.exit(2);
}
const files = {
  inputs: ["package.json", "package-lock.json", ".npmrc"].map((name) => `${project}/${name}`),
  outputs: [`${project}/node_modules/.package-lock.json`],
  record: `${project}/node_modules/.installed`,
};
try {
  await unlessUpToDate(REPOSITORY, files, async () => {
    console.log(`Installing the libraries of ${project}/package-lock.json.`);
    // Below `npm run --silent`, npm would not even say why it has failed.
    execSync(`npm ci --prefer-offline --loglevel=error --prefix ${project}`, { cwd: REPOSITORY, stdio: "inherit" });
  });
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
