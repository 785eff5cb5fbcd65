// Runs in a package's folder before npm packs it. Without this check npm would pack an unbuilt package without its
// code. Has to run on any Node.js version.
const { existsSync, readFileSync } = require("node:fs");

const { name, exports: entries = {}, bin = {} } = JSON.parse(readFileSync("package.json", "utf8"));
const pathsOf = (entry) => (typeof entry === "string" ? entry : Object.values(entry).flatMap(pathsOf));
const files = [...new Set([entries, bin].flatMap(pathsOf))];
const missing = files.filter((file) => !existsSync(file));

if (missing.length > 0) {
  console.error(`${name} is not built. Missing: ${missing.join(", ")}. Run npm run build at the root first.`);
  process.exit(1);
}
