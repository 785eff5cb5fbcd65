import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { temporaryFolder } from "../../harness/cleanup.ts";

const SECRET = "c2VjcmV0IG9mIHRoZSBjbHVzdGVy";

/** Runs a node with a secret, and asks the profiler of V8 whether a module of `@exodus/bytes` has run. */
function runsDecoder(secret: unknown): boolean {
  const program = `
    import { Session } from "node:inspector/promises";
    const session = new Session();
    session.connect();
    await session.post("Profiler.enable");
    await session.post("Profiler.startPreciseCoverage", { callCount: true });
    const { ClusterSystem } = await import("@rollcall/cluster");
    const { postgresBackend } = await import("@rollcall/postgres");
    postgresBackend({ url: "postgres://127.0.0.1/shop", password: "sesame" });
    const system = await ClusterSystem.start("orders", (settings) => {
      settings.node.port = 0;
      settings.secret = ${JSON.stringify(secret)};
    });
    await system.shutdown();
    const { result } = await session.post("Profiler.takePreciseCoverage");
    // In a bundle, a module that runs on demand is a function that is named after its file.
    const names = result.flatMap(({ url, functions }) =>
      functions.filter(({ ranges }) => ranges[0].count > 0).map(({ functionName }) => url + functionName),
    );
    console.log(names.some((name) => name.includes("@exodus/bytes")));
  `;
  const options = { cwd: import.meta.dirname, encoding: "utf8" } as const;
  return JSON.parse(execFileSync(process.execPath, ["--input-type=module", "-e", program], options));
}

it("a node runs the library that decodes text only if it reads a file", () => {
  const file = join(temporaryFolder("secret", onTestFinished), "secret");
  writeFileSync(file, `\uFEFF${SECRET}\r\n`, "utf16le");
  expect(runsDecoder(SECRET)).toBe(false);
  expect(runsDecoder({ file })).toBe(true);
});
