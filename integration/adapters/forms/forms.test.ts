import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { formatEndpoint, type ServiceDiscovery } from "@rollcall/core";
import { staticDiscovery } from "@rollcall/static";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { readResolvConf } from "../../../adapters/dns/src/net/resolv-conf.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { FORMS, OTHERS } from "./forms.ts";

const PLACES = ["10.0.0.7:7337", "10.0.0.8:7400"];

interface Reader {
  readonly name: string;
  readonly texts: Readonly<Record<string, string>>;
  open(file: string): ServiceDiscovery;
}

const lists: readonly Reader[] = [
  {
    name: "a file of lines",
    texts: {
      "one a line": "# the nodes\n10.0.0.7:7337 # the first\n10.0.0.8:7400\n",
      "commas in between": "10.0.0.7:7337, 10.0.0.8:7400\n",
      "semicolons in between": "10.0.0.7:7337;10.0.0.8:7400\n",
      "quotes around": '"10.0.0.7:7337"\n"10.0.0.8:7400"\n',
      "ports in a column": "10.0.0.7;7337\n10.0.0.8;7400\n",
    },
    open: (file) => staticDiscovery({ file, settleMs: 1 }),
  },
  {
    name: "a file of JSON",
    texts: {
      "an array": '["10.0.0.7:7337", { "host": "10.0.0.8", "port": 7400 }]\n',
      "an object": '{ "instances": [\n"10.0.0.7:7337",\n"10.0.0.8:7400"\n] }\n',
    },
    open: (file) => staticDiscovery({ file, settleMs: 1 }),
  },
];

async function saved(contents: string | Buffer): Promise<string> {
  const folder = temporaryFolder("forms", onTestFinished);
  await writeFile(join(folder, "file"), contents);
  return join(folder, "file");
}

/** Every form of the text has to give the full listing or an error with the reason, never an empty listing. */
describe.each(lists)("$name", ({ texts, open }) => {
  describe.each(Object.entries(texts))("with %s", (_, text) => {
    it.each(Object.entries(FORMS))("is read %s", async (_, change) => {
      const listing = await open(await saved(change(text))).lookup();
      expect(listing.map(formatEndpoint).sort()).toEqual(PLACES);
    });

    it("is not misread in UTF-16 without a byte order mark", async () => {
      const found = await open(await saved(Buffer.from(text, "utf16le")))
        .lookup()
        .then(
          (listing) => listing.map(formatEndpoint).sort(),
          ({ code }) => code,
        );
      expect([PLACES, "MISCONFIGURED", "INVALID_RESPONSE"]).toContainEqual(found);
    });
  });
});

describe("an environment variable", () => {
  it.each([
    "10.0.0.7:7337,10.0.0.8:7400",
    "10.0.0.7:7337; 10.0.0.8:7400;",
    "10.0.0.7:7337 10.0.0.8:7400",
    "10.0.0.7:7337\n10.0.0.8:7400\n",
    '"10.0.0.7:7337,10.0.0.8:7400"',
    "'10.0.0.7:7337','10.0.0.8:7400'",
    '["10.0.0.7:7337", "10.0.0.8:7400"]',
    "\uFEFF10.0.0.7:7337,10.0.0.8:7400\r",
  ])("is read as %j", async (value) => {
    vi.stubEnv("NODES_IN_FORMS", value);
    onTestFinished(() => void vi.unstubAllEnvs());
    const listing = await staticDiscovery({ env: "NODES_IN_FORMS" }).lookup();
    expect(listing.map(formatEndpoint).sort()).toEqual(PLACES);
  });
});

describe("a resolv.conf", () => {
  const text =
    "# made by a tool\nnameserver 10.0.0.53\nnameserver fd00::53\nsearch a.example b.example\noptions ndots:5\n";

  it.each(Object.entries(FORMS))("is read %s", async (_, change) => {
    expect(await readResolvConf(await saved(change(text)), "dns")).toEqual({
      servers: ["10.0.0.53", "fd00::53"].map((host) => ({ host, port: 53 })),
      searchDomains: ["a.example", "b.example"],
      ndots: 5,
      preferTcp: false,
    });
  });
});

describe("something else in place of a list", () => {
  it.each(Object.entries(OTHERS))("is an error that names it, not an empty listing: %s", async (_, contents) => {
    const file = await saved(contents);
    const failure = { code: "MISCONFIGURED", message: expect.stringContaining(file) };
    await expect(staticDiscovery({ file, settleMs: 1 }).lookup()).rejects.toMatchObject(failure);
    await expect(staticDiscovery({ file, format: "json", settleMs: 1 }).lookup()).rejects.toMatchObject(failure);
  });
});
