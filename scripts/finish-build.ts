/** The part of `npm run build` after `tsc -b`: bundles, CommonJS twins, commands and guides, unless they are up to date. */
import { guideFiles, PACKED_GUIDES, packGuides } from "./guides/guides.ts";
import { linkCommands } from "./lib/link-commands.ts";
import { unlessUpToDate } from "./lib/up-to-date.ts";
import { REPOSITORY } from "./lib/workspace.ts";

const FILES = {
  inputs: [
    "{packages,adapters}/*/src/**",
    "{packages,adapters}/*/{package,tsconfig}.json",
    "tsconfig.base.json",
    "scripts/**",
    // npm writes it at each installation, which may change esbuild or a bundled dependency.
    "node_modules/.package-lock.json",
  ],
  // With what `tsc -b` writes: the twins are made of it, and some of it is replaced.
  outputs: ["{packages,adapters}/*/dist/**", ".cache/{page.html,sqlite-thread.js}"],
  record: ".cache/build.sha256",
};

/** A step of its own, so that a change of a page does not bundle the code again. */
const GUIDES = {
  inputs: [...guideFiles(REPOSITORY).keys(), "{packages,adapters}/*/package.json", "scripts/guides/*"],
  outputs: [`${PACKED_GUIDES}/**`],
  record: ".cache/guides.sha256",
};

await unlessUpToDate(REPOSITORY, FILES, async () => {
  await import("./bundle.ts");
  await import("./commonjs.ts");
  linkCommands();
});
await unlessUpToDate(REPOSITORY, GUIDES, async () => packGuides(REPOSITORY));
