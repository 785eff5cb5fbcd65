import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { describe, expect, inject, it } from "vitest";
import { parse } from "yaml";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { PackageStore } from "../../scripts/registry/package-store.ts";
import { settingsFiles } from "../../scripts/registry/user-settings.ts";
import { freePort } from "../harness/ports.ts";
import { run } from "./npm.ts";
import { environmentOf, startRegistry } from "./user.ts";

const newFolder = () => mkdtempSync(join(inject("home"), "other-"));

describe.concurrent("npm run registry", () => {
  it("refuses a second run, cleans up after a killed one, and restores the user's files", async ({
    onTestFinished,
  }) => {
    const [home, port] = [newFolder(), await freePort()];
    const original = Buffer.from("; caf\xe9\r\n@rollcall:registry=https://registry.example/", "latin1");
    writeFileSync(join(home, ".npmrc"), original);
    const killed = await startRegistry(home, port);
    onTestFinished(() => killed.stop());
    await expect(startRegistry(home, await freePort())).rejects.toThrow("already running");
    await killed.stop("SIGKILL");

    const next = await startRegistry(home, port);
    await next.stop("SIGINT");
    expect(next.output).toContain("Removed the block of an earlier run");
    expect(next.output).not.toContain("Changed since");
    expect(readFileSync(join(home, ".npmrc"))).toEqual(original);
    expect(existsSync(join(home, ".yarnrc.yml"))).toBe(false);
  });

  it("removes the blocks of a killed run with --undo", async () => {
    const home = newFolder();
    const { npm, yarn } = settingsFiles(home, {});
    writeFileSync(npm.path, "fund=false\n");
    for (const file of [npm, yarn]) file.pointAt("http://127.0.0.1:1/");
    await run(REPOSITORY, "npm", ["run", "registry", "--", "--undo"], environmentOf(home));
    expect(readFileSync(npm.path, "utf8")).toBe("fund=false\n");
    expect(existsSync(yarn.path)).toBe(false);
  });

  it("serves without writing the user's settings with --no-settings", async ({ onTestFinished }) => {
    const [home, port] = [newFolder(), await freePort()];
    const registry = await startRegistry(home, port, "--no-settings");
    onTestFinished(() => registry.stop());
    const response = await fetch(`http://127.0.0.1:${port}/@rollcall%2fcore`);
    expect(await response.json()).toMatchObject({ name: "@rollcall/core" });
    expect([".npmrc", ".yarnrc.yml"].filter((name) => existsSync(join(home, name)))).toEqual([]);
  });

  it("says what to do if its port is taken", async () => {
    await using other = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
    await once(other, "listening");
    await expect(startRegistry(newFolder(), (other.address() as AddressInfo).port)).rejects.toThrow(/in use.+--port/);
  });

  it("keeps the user's own scopes and hosts in the settings of Yarn", () => {
    const { yarn } = settingsFiles(newFolder(), {});
    const original = "npmScopes:\n  acme:\n    npmAuthToken: x # ours\nunsafeHttpWhitelist: [a]\nnodeLinker: pnp";
    writeFileSync(yarn.path, original);
    yarn.pointAt("http://127.0.0.1:1/");
    expect(parse(readFileSync(yarn.path, "utf8"))).toEqual({
      npmScopes: { acme: { npmAuthToken: "x" }, rollcall: { npmRegistryServer: "http://127.0.0.1:1/" } },
      unsafeHttpWhitelist: ["a", "127.0.0.1"],
      nodeLinker: "pnp",
    });
    yarn.restore();
    expect(readFileSync(yarn.path, "utf8")).toBe(original);
  });

  it("gives a changed package a new tarball, and keeps the old one for lock files", () => {
    const root = newFolder();
    mkdirSync(join(root, "packages/a"), { recursive: true });
    writeFileSync(join(root, "package.json"), JSON.stringify({ workspaces: ["packages/*"] }));
    writeFileSync(join(root, "packages/a/package.json"), JSON.stringify({ name: "@rollcall/a", version: "0.1.0" }));
    const store = new PackageStore(join(root, "store"));
    expect(store.pack(root)).toEqual([]);
    const old = store.packages[0]?.file ?? "";
    writeFileSync(join(root, "packages/a/index.js"), "");
    expect(store.pack(root)).toEqual(["@rollcall/a"]);
    expect(store.packages[0]?.file).not.toBe(old);
    expect(store.pathOf(old)).toBeDefined();
  });
});
