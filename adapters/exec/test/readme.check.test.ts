import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { execDiscovery } from "../src/index.js";

const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");

// `main` in cmd/discover/main.go of go-discover 1.4.0 logs the fatal error, and -q discards the log.
it("the README's command for go-discover shows the reason of a failure", async ({ skip }) => {
  skip(process.platform === "win32", "needs Unix for sh");
  const command: string[] = JSON.parse(/command: (\["discover".*\]),/.exec(readme)?.[1] ?? "");
  const standIn = '[ "$1" = -q ] || echo "no credentials" >&2; exit 1';
  await expect(execDiscovery({ command: ["sh", "-c", standIn, ...command] }).lookup()).rejects.toThrow(
    "no credentials",
  );
});
