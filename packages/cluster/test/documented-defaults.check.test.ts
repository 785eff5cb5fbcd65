import { readFileSync } from "node:fs";
import * as rollcall from "@rollcall/cluster";
import { expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { defaultSettings } from "../src/setting-rules.js";

const PAGE = readFileSync(new URL("../../../docs/reference/settings.md", import.meta.url), "utf8");

/** The reference describes these defaults in words, so a program cannot copy them. */
const IN_WORDS = ["join.backoff", "node.bindHost", "node.bindPort"];
/** The simulation sets these. */
const SIMULATED = ["logger", "node.host", "node.port"];

/** The cells of the column "default", by the paths of their settings. TLS is off by default, so it has no options. */
function documented(): [path: string, cell: string][] {
  return PAGE.replace(/\n## Options of `host`\n.*\n## Tuning settings\n/s, "")
    .split("\n### ")
    .flatMap((section) => {
      const group = /^`(\w+)`/.exec(section)?.[1];
      const rows = group === "tls" ? [] : [...section.matchAll(/^\| \[?`(\w+)`\S* \| .+? \| (.+?) \| /gm)];
      return rows.map(([, name, cell]): [string, string] => [group ? `${group}.${name}` : `${name}`, `${cell}`]);
    });
}

/** What a reader writes for a cell. Undefined if the cell names no value. */
function written(cell: string): unknown {
  const [, digits, unit] = /^([\d,.]+)( MiB)?(?:$| \()/.exec(cell) ?? [];
  if (digits !== undefined) return Number(digits.replaceAll(",", "")) * (unit ? 1024 * 1024 : 1);
  const [, name, call] = /^`([\w.]+)(\(\))?`/.exec(cell) ?? [];
  if (name === undefined) return undefined;
  const value = Reflect.get({ ...rollcall, true: true, false: false }, name) ?? name;
  return call ? value() : value;
}

function placeOf(settings: object, path: string): [object, string] {
  const [first, second] = path.split(".") as [string, string?];
  return second === undefined ? [settings, first] : [Reflect.get(settings, first), second];
}

function defaults(backend: boolean): { path: string; value: unknown }[] {
  return documented().flatMap(([path, cell]) => {
    const other = backend ? /\(with a backend: (.+)\)/.exec(cell)?.[1] : undefined;
    return IN_WORDS.includes(path) ? [] : { path, value: written(other ?? cell) };
  });
}

const DEFAULTS = defaults(false);

it("the reference gives the value that each setting has by default", () => {
  const settings = defaultSettings();
  expect(new Set(DEFAULTS.map(({ path }) => path.split(".")[0]))).toEqual(new Set(Object.keys(settings)));
  for (const { path, value } of DEFAULTS) {
    const actual = Reflect.get(...placeOf(settings, path));
    if (value === undefined) expect([undefined, [], {}], path).toContainEqual(actual);
    else expect(actual, path).toBe(value);
  }
});

it.each([
  { what: "without a backend", backend: false },
  { what: "with a backend", backend: true },
])("a program that writes out the documented defaults changes no setting $what", async ({ backend }) => {
  const copied = defaults(backend).filter(({ path, value }) => value !== undefined && !SIMULATED.includes(path));
  async function effective(given: typeof DEFAULTS): Promise<unknown> {
    let used = {};
    const configure = (settings: rollcall.ClusterSettings) => {
      used = settings;
      for (const { path, value } of given) Reflect.set(...placeOf(settings, path), value);
    };
    await using world = new Simulation({ backend, configure });
    const { cluster } = await world.start();
    const values = copied.map(({ path, value }) => [
      path,
      JSON.stringify(Reflect.get(...placeOf(used, path)) ?? value),
    ]);
    const filled = cluster.explain().backend?.settings.filter((name) => !copied.some(({ path }) => path === name));
    return { ...Object.fromEntries(values), filled };
  }
  expect(await effective(copied)).toEqual(await effective([]));
});
