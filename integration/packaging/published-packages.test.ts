import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { checkPackage, createPackageFromTarballData } from "@arethetypeswrong/core";
import { publint } from "publint";
import { formatMessage } from "publint/utils";
import { describe, expect, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { filesIn, PACKED, unpacked } from "./packed-packages.ts";

describe.concurrent.each(PACKED)("$manifest.name, packed", (pkg) => {
  const files = filesIn(pkg);

  it("contains its built sources, its README and its licence, and no other files", () => {
    expect(files).toEqual(expect.arrayContaining(["LICENSE", "README.md", "package.json"]));
    const unexpected = files.filter(
      (path) => !/^(LICENSE|THIRD-PARTY-LICENSES|README\.md|package\.json)$/.test(path) && !isBuilt(pkg.folder, path),
    );
    expect(unexpected).toEqual([]);
    const [licence, ours] = [join(REPOSITORY, pkg.folder), REPOSITORY].map((at) =>
      readFileSync(join(at, "LICENSE"), "utf8"),
    );
    expect(licence).toBe(ours);
  });

  it("has no file that contains the path of the build folder", () => {
    const folder = unpacked(pkg);
    expect(files.filter((path) => readFileSync(join(folder, path), "utf8").includes(REPOSITORY))).toEqual([]);
  });

  it("passes publint", async () => {
    const { buffer } = new Uint8Array(readFileSync(pkg.tarball));
    const { messages, pkg: seen } = await publint({ pack: { tarball: buffer }, strict: true });
    expect(messages.map((message) => formatMessage(message, seen, { color: false }))).toEqual([]);
  });

  it("has types that work with every module resolution", async () => {
    const result = await checkPackage(createPackageFromTarballData(readFileSync(pkg.tarball)));
    expect(result).toMatchObject({ types: { kind: "included" }, problems: [] });
  });
});

/** Whether a packed file has a source. The build folder keeps files whose sources were renamed. */
function isBuilt(folder: string, path: string): boolean {
  // What `npm create @rollcall/discovery` copies.
  if (/^(template|lookup-only|with-backend)\//.test(path)) return folder === "packages/create-discovery";
  // The guides, which guides.test.ts checks.
  if (path.startsWith("docs/")) return folder === "packages/cluster";
  // Files for Grafana and Prometheus.
  if (/^(grafana|prometheus)\//.test(path)) return folder === "packages/management";
  // scripts/bundle.ts writes shared code into chunks with a hash in their names.
  if (/^dist\/chunks\/[\w-]+-[0-9A-Z]{8}\.(c?js|js\.map|lazy\.cjs)$/.test(path)) return true;
  const source = /^dist\/(.+?)(\.d\.c?ts|\.c?js|\.js\.map)$/.exec(path)?.[1];
  return source !== undefined && existsSync(join(REPOSITORY, folder, "src", `${source}.ts`));
}
