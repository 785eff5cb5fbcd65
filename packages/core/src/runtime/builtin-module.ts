// Every package loads this module. Package managers only warn of `engines`, and an old Node.js would fail later with a
// TypeError. The check uses a feature, because Bun and Deno choose which version of Node.js they report.
if (typeof Map.prototype.getOrInsert !== "function") {
  throw new Error(
    `Rollcall needs Node.js 26 or newer, and this is ${process.versions.node}. Install it from https://nodejs.org. ` +
      'Or run "npm install --save-dev node@26" in your project, and start programs with "npx node" or an npm script.',
  );
}

/** For code that runs while core loads, so that the check of the version comes first. */
export const builtinModule: typeof process.getBuiltinModule = (id: string) => process.getBuiltinModule(id);
