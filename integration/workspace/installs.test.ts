import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { INSTALLS, install } from "../../scripts/lib/installs.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { Fixture } from "./fixture.ts";

/** A repository in which `installs/tests` has been installed from a lock file that npm would refuse. */
const installed = () =>
  new Fixture({
    "installs/tests/package.json": JSON.stringify({ devDependencies: { "@some/tool": "1" } }),
    "installs/tests/package-lock.json": "first",
    "installs/tests/node_modules/.installed-lock.json": "first",
    "installs/tests/node_modules/@some/tool/package.json": JSON.stringify({ bin: "bin.js" }),
    "installs/tests/node_modules/.bin/tool": "the command",
  });

it("an install links packages and commands into the root, also after npm has removed the links", () => {
  using fixture = installed();
  for (const _ of ["first", "again"]) {
    install(["tests"], fixture.root);
    expect(existsSync(join(fixture.root, "node_modules/@some/tool/package.json"))).toBe(true);
    expect(readFileSync(join(fixture.root, "node_modules/.bin/tool"), "utf8")).toBe("the command");
    rmSync(join(fixture.root, "node_modules"), { recursive: true });
  }
});

it("an install runs npm when the lock file has changed, and names the folder if that fails", () => {
  using fixture = installed();
  fixture.write("installs/tests/package-lock.json", "second");
  expect(() => install(["tests"], fixture.root)).toThrow(/npm ci has failed in .*installs.tests/);
});

it("an install refuses a package that the root has, because tests would get another version", () => {
  using fixture = installed();
  fixture.write("node_modules/@some/tool/package.json", "{}");
  expect(() => install(["tests"], fixture.root)).toThrow(/@some.tool is installed already/);
});

it.for([".", ...Object.values(INSTALLS)])("the lock file in %s names no registry", (folder) => {
  expect(readFileSync(join(REPOSITORY, folder, "package-lock.json"), "utf8")).not.toMatch(/"resolved": "https?:/);
});
