import { globSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Spec, Validation } from "@cyclonedx/cyclonedx-library";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { billOf } from "../../scripts/lib/bill-of-materials.ts";
import { BUNDLED } from "../../scripts/lib/dependency-rules.ts";
import { installScripts } from "../../scripts/lib/install-scripts.ts";
import { signatureVerdict } from "../../scripts/lib/signatures.ts";
import { REPOSITORY, workspacePackages } from "../../scripts/lib/workspace.ts";

describe("the search for install scripts", () => {
  const packages = {
    "packages/core": { dependencies: { a: "1" } },
    "packages/clean": { dependencies: { b: "1" }, devDependencies: { builder: "1" } },
    "node_modules/@rollcall/core": { resolved: "packages/core", link: true },
    "node_modules/a": { optionalDependencies: { b: "1", absent: "1" } },
    "node_modules/b": {},
    "node_modules/builder": { hasInstallScript: true },
    "node_modules/a/node_modules/b": { hasInstallScript: true },
  };

  it("finds one in an indirect dependency, in the version that is installed", () => {
    expect(installScripts("packages/core", { packages })).toEqual([
      { path: "node_modules/a/node_modules/b", chain: ["packages/core", "a", "b"] },
    ]);
  });

  it("finds one through another package of the workspace", () => {
    const entry = { dependencies: { "@rollcall/core": "1" } };
    const found = installScripts("packages/tool", { packages: { ...packages, "packages/tool": entry } });
    expect(found.map(({ chain }) => chain)).toEqual([["packages/tool", "@rollcall/core", "a", "b"]]);
  });

  it("ignores other versions and development dependencies", () => {
    expect(installScripts("packages/clean", { packages })).toEqual([]);
  });

  it("fails for a package that is missing in the lock file", () => {
    expect(() => installScripts("packages/new", { packages })).toThrow("run npm install");
  });
});

describe("the output of npm audit signatures", () => {
  const report = (fields: object) => JSON.stringify({ invalid: [], missing: [], ...fields });
  const entry = { name: "a", version: "1.0.0" };

  it.each([
    ["all signatures are valid", 0, report({}), "verified"],
    ["one signature is invalid", 1, report({ invalid: [entry] }), "refused"],
    ["one signature is invalid and others are missing", 1, report({ invalid: [entry], missing: [entry] }), "refused"],
    ["the registry has no signatures", 1, report({ missing: [entry] }), "unknown"],
    ["the keys cannot be fetched", 1, report({ error: { code: "ENOTFOUND", summary: "no such host" } }), "unknown"],
    ["npm fails for another reason", 1, report({ error: { code: "EUSAGE", summary: "no lock file" } }), "refused"],
    ["npm fails without output", 1, "", "refused"],
  ])("is interpreted correctly if %s", (_, code, output, kind) => {
    expect(signatureVerdict(code, output).kind).toBe(kind);
  });
});

describe("a bill of materials", () => {
  const part = (purl: string, name: string) => ({
    ...{ type: "library", "bom-ref": purl, name, version: "0.1.0", purl, scope: "required" },
    licenses: [{ license: { id: "Apache-2.0" } }],
  });
  const bill = {
    ...{ $schema: "http://cyclonedx.org/schema/bom-1.5.schema.json", bomFormat: "CycloneDX", specVersion: "1.5" },
    ...{ serialNumber: "urn:uuid:3e671687-395b-41f5-a30f-a58921a69b79", version: 1 },
    metadata: { timestamp: "2026-01-01T00:00:00.000Z", component: part("pkg:npm/rollcall@0.0.0", "checkout") },
    components: [
      part("pkg:npm/%40rollcall/core@0.1.0", "core"),
      part("pkg:npm/tslib@1.14.1", "tslib"),
      part("pkg:npm/of-another-package@1.0.0", "of-another-package"),
      ...[part("pkg:npm/written-in@1.0.0", "written-in"), part("pkg:npm/builder@1.0.0", "builder")].map((component) => {
        const properties = [{ name: "cdx:npm:package:development", value: "true" }];
        return { ...component, scope: "optional", properties };
      }),
    ],
    dependencies: [
      { ref: "pkg:npm/rollcall@0.0.0", dependsOn: ["pkg:npm/%40rollcall/core@0.1.0"] },
      {
        ref: "pkg:npm/%40rollcall/core@0.1.0",
        dependsOn: ["pkg:npm/tslib@1.14.1", "pkg:npm/builder@1.0.0", "pkg:npm/written-in@1.0.0"],
      },
      { ref: "pkg:npm/tslib@1.14.1", dependsOn: [] },
    ],
  };

  it("describes the package, not the folder of the repository", () => {
    const { metadata, components, dependencies } = billOf("@rollcall/core", bill, new Set());
    expect(metadata.component).toMatchObject({ group: "@rollcall", name: "core" });
    expect(components.map(({ purl }) => purl)).toEqual(["pkg:npm/tslib@1.14.1"]);
    expect(dependencies).toEqual([
      { ref: "pkg:npm/%40rollcall/core@0.1.0", dependsOn: ["pkg:npm/tslib@1.14.1"] },
      { ref: "pkg:npm/tslib@1.14.1", dependsOn: [] },
    ]);
  });

  it("contains a development dependency only if its code is bundled", () => {
    const { components } = billOf("@rollcall/core", bill, new Set(["written-in"]));
    expect(components.at(-1)).toMatchObject({ name: "written-in", scope: "required", properties: [] });
    expect(components).toHaveLength(2);
  });

  it("matches the schema of CycloneDX 1.5, and an invalid one does not", async () => {
    const validator = new Validation.JsonStrictValidator(Spec.Version.v1dot5);
    const ours = billOf("@rollcall/core", bill, new Set(["written-in"]));
    expect(await validator.validate(JSON.stringify(ours))).toBeNull();
    expect(await validator.validate(JSON.stringify({ ...ours, components: [{ name: "no type" }] }))).not.toBeNull();
  });

  it("cannot be made for a package that npm does not list", () => {
    expect(() => billOf("@rollcall/other", bill, new Set())).toThrow("npm sbom does not list @rollcall/other");
  });
});

describe("the bundled libraries", () => {
  const read = (file: string) => readFileSync(join(REPOSITORY, file), "utf8");

  it("are listed in SECURITY.md, each with the package whose build contains it", () => {
    // esbuild writes the path of each source file before its code. An embedded script has these lines in a string.
    const source = /(?:^|\\n)\/\/ (?:\.\.\/)*node_modules\/((?:@[^/]+\/)?[^/]+)\//gm;
    const built = workspacePackages().flatMap(({ folder, manifest }) =>
      globSync(`${folder}/dist/**/*.js`, { cwd: REPOSITORY })
        .flatMap((file) => [...read(file).matchAll(source)])
        .map(([, library]) => `${library} in ${manifest.name}`),
    );
    const rows = [...read("SECURITY.md").matchAll(/^\| `(.+?)` \| `(.+?)` \|/gm)];
    expect(new Set(rows.map(([, library, pkg]) => `${library} in ${pkg}`))).toEqual(new Set(built));
    expect(new Set(rows.map(([, library]) => library))).toEqual(new Set(BUNDLED.keys()));
  });

  it("are those whose updates Dependabot proposes", () => {
    const allow = [...BUNDLED.keys()].map((name) => ({ "dependency-name": name }));
    expect(parse(read(".github/dependabot.yml")).updates).toMatchObject([{ "package-ecosystem": "npm", allow }]);
  });
});

describe("the workflows", () => {
  const folder = join(REPOSITORY, ".github/workflows");
  const workflows = readdirSync(folder).map((name) => {
    const text = readFileSync(join(folder, name), "utf8");
    return [
      name,
      text,
      parse(text) as { permissions?: object; jobs: Record<string, { permissions?: object }> },
    ] as const;
  });

  it.each(workflows)("pin every action to a commit: %s", (_, text) => {
    const uses = [...text.matchAll(/uses: (\S+)(.*)$/gm)].filter(([, action]) => !action?.startsWith("./"));
    expect(uses.length).toBeGreaterThan(0);
    for (const [line, action, comment] of uses) {
      expect(action, line).toMatch(/@[0-9a-f]{40}$/);
      expect(comment, line).toMatch(/^ # v\d+\.\d+\.\d+$/);
    }
  });

  const granted: Readonly<Record<string, object>> = {
    "release.yml": { publish: { contents: "write", "id-token": "write" } },
    "site.yml": { build: { contents: "read", pages: "read" }, deploy: { pages: "write", "id-token": "write" } },
  };

  it.each(workflows)(
    "have read permissions only, except for the jobs that publish: %s",
    (name, _, { permissions, jobs }) => {
      expect(permissions).toEqual({ contents: "read" });
      const more = Object.entries(jobs).flatMap(([id, job]) => (job.permissions ? [[id, job.permissions]] : []));
      expect(Object.fromEntries(more)).toEqual(granted[name] ?? {});
    },
  );

  it("install and build nothing in the job that may publish packages", () => {
    const { steps } = parse(readFileSync(join(folder, "release.yml"), "utf8")).jobs.publish as {
      steps: { uses?: string; run?: string }[];
    };
    const actions = steps.flatMap(({ uses }) => uses?.split("@")[0] ?? []);
    expect(actions).toEqual(["actions/checkout", "actions/setup-node", "actions/download-artifact"]);
    const commands = steps.flatMap(({ run = "" }) => run.match(/\b(node|npm|npx|pnpm|yarn)( [\w./-]+){0,2}/g) ?? []);
    expect(commands).toEqual(["node scripts/release.ts publish", "npm config get"]);
  });
});

it.each([
  [false, 1],
  [true, 0],
])("a peer with an install script and optional: %s is reported %i times", (optional, times) => {
  const packages = {
    "packages/a": { peerDependencies: { b: "1" }, peerDependenciesMeta: { b: { optional } } },
    "node_modules/b": { hasInstallScript: true },
  };
  expect(installScripts("packages/a", { packages })).toHaveLength(times);
});
