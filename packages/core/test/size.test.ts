import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { describe, expect, it } from "vitest";

/** The size of minified code that a program with these exports loads, without the library that decodes text. */
async function minifiedBytes(exported: string): Promise<number> {
  const { outputFiles } = await build({
    stdin: {
      contents: `export ${exported} from "./src/index.ts";`,
      resolveDir: fileURLToPath(new URL("..", import.meta.url)),
      loader: "ts",
    },
    bundle: true,
    external: ["@exodus/bytes"],
    minify: true,
    format: "esm",
    platform: "node",
    write: false,
  });
  return outputFiles[0]?.contents.length ?? Number.POSITIVE_INFINITY;
}

describe("published package", () => {
  it("a plugin made with defineDiscovery loads less than two thirds of the minified code", async () => {
    const all = await minifiedBytes("*");
    const plugin = await minifiedBytes("{ defineDiscovery }");
    expect(plugin).toBeLessThan(all / 1.5);
  });

  it("the package imports no other module, not even from Node.js", async () => {
    const { metafile } = await build({
      entryPoints: [fileURLToPath(new URL("../src/index.ts", import.meta.url))],
      bundle: true,
      format: "esm",
      platform: "neutral",
      write: false,
      metafile: true,
    });
    const imports = Object.values(metafile.inputs).flatMap((input) => input.imports);
    expect(imports.filter(({ external }) => external)).toEqual([]);
  });
});
