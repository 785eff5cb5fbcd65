import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { backendFromUrl, discoveryFromUrl } from "@rollcall/core";
import { isAdapterDescription } from "@rollcall/core/internal";
import { afterAll, expect, it } from "vitest";
import { adapterPackages } from "../../src/command-line/adapter-packages.js";
import { INCLUDED_ADAPTERS } from "../../src/command-line/included-adapters.js";
import { openDiscovery } from "../../src/discover/open-discovery.js";

const modules = await Promise.all(INCLUDED_ADAPTERS.map(({ load }) => load()));
const described = modules.map((exported) => Object.values(exported).filter(isAdapterDescription));
const adapters = described.flat();
const folder = mkdtempSync(join(tmpdir(), "rollcall-project-"));
afterAll(() => rmSync(folder, { recursive: true }));

it("the manifest of each adapter has the schemes of its descriptions", () => {
  const exported = described.map((list) => list.flatMap(({ schemes }) => schemes).sort());
  expect(exported).toEqual(INCLUDED_ADAPTERS.map(({ schemes }) => schemes.toSorted()));
  expect(exported).not.toContainEqual([]);
});

it.each(adapters.flatMap(({ examples }) => examples))("the example %s is accepted", async (example) => {
  await discoveryFromUrl(example, adapters)[Symbol.asyncDispose]?.();
});

it.each([
  [undefined, "Check that its environment variable is set"],
  [" \n", "Check that its environment variable is set"],
  ["postgress://app:hunter2@h/shop", "did you mean postgres?"],
  ["app:hunter2@h/shop", "unknown mechanism app"],
  ["10.0.0.7:7337", "write static: before it"],
  ["consul:orders?tokn=hunter2", "Did you mean token?"],
  ["mysql://app:hunter2@h/shop/orders?tablePrefx=a", "tablePrefx"],
  ["postgres://app:hunter2@h/shop", "the name of the service is missing"],
  ["mongodb://app:hunter2@h/shop", "the name of the service is missing"],
])("discoveryFromUrl refuses %j with advice, and without the password", (url, advice) => {
  expect(() => discoveryFromUrl(url, adapters)).toThrow(advice);
  expect(() => discoveryFromUrl(url, adapters)).not.toThrow("hunter2");
});

it.each(["consul://h", "etcd://h", "k8s:shop", "postgres://h/shop", "mysql://h/shop", "mongodb://h/shop"])(
  "the backend of %s uses the name of the system, unless the URL has a service",
  async (url) => {
    for (const [rest, service] of [
      ["/", "orders"],
      ["/blue", "blue"],
      ["/?service=green", "green"],
    ]) {
      await using parts = backendFromUrl(url + rest, adapters).open({ system: "orders" });
      expect(parts.discovery.name).toContain(service);
    }
  },
);

it.each([
  "consul://h",
  "etcd://h",
  "k8s:shop",
  "postgres://h/shop",
  "mysql://h/shop",
  "mongodb://h/shop",
  "sqlite:a.db",
])("backendFromUrl refuses a wrong option of %s at once", (url) => {
  expect(() => backendFromUrl(`${url}?timeoutMs=-1`, adapters)).toThrow("timeoutMs");
  // Unknown parameters belong to the driver of MongoDB, which is loaded with the first request.
  if (url.startsWith("mongodb")) return;
  expect(() => backendFromUrl(`${url}?timeotMs=1000`, adapters)).toThrow("timeotMs");
});

it("backendFromUrl names the schemes that have a backend", () => {
  expect(() => backendFromUrl("mdns:orders", adapters)).toThrow(/mdns has no backend.*consul, etcd/);
});

it("rollcall discover does not create a SQLite file", async () => {
  const path = join(folder, "missing.db");
  await expect(openDiscovery(`sqlite:${path}?service=orders`)).rejects.toThrow("does not exist");
  expect(existsSync(path)).toBe(false);
});

it("the command line loads only the plugin of the project that has the scheme", async () => {
  const install = (name: string, code: string, entry: object) => {
    const at = join(folder, "node_modules", name);
    mkdirSync(at, { recursive: true });
    writeFileSync(join(at, "package.json"), JSON.stringify({ name, rollcall: { schemes: [name] }, ...entry }));
    writeFileSync(join(at, "main.js"), code);
  };
  const adapter = (name: string) => `{ schemes: ["${name}"], examples: [], discovery: ({ path }) => ({ name: path }) }`;
  install("broken", 'throw new Error("no luck")', { main: "main.js" });
  install("esm", `export const a = ${adapter("esm")}`, { type: "module", exports: { import: "./main.js" } });
  install("cjs", `module.exports = { a: ${adapter("cjs")} }`, { main: "main" });
  const manifest = { dependencies: { broken: "*", absent: "*", esm: "*" }, devDependencies: { cjs: "*" } };
  writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
  const packages = adapterPackages(join(folder, "src"));
  for (const url of ["esm:orders", "cjs:orders"])
    expect((await openDiscovery(url, packages)).discovery.name).toBe("orders");
  await expect(openDiscovery("broken:orders", packages)).rejects.toThrow("broken: no luck");
});
