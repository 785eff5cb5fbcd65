import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { execDiscovery } from "@rollcall/exec";
import { httpDiscovery } from "@rollcall/http";
import { staticDiscovery } from "@rollcall/static";
import { expect, it, onTestFinished, vi } from "vitest";
import { temporaryFolder } from "../harness/cleanup.ts";

const LIST = [1, 2].map((port) => ({
  host: "a",
  port,
  ports: 2,
  wieght: 5,
  metadata: { redy: "no", role: "b", height: "1" },
}));
const JSON_LIST = JSON.stringify(LIST);

function fromFile(name: string, content: string) {
  const file = join(temporaryFolder("fields", onTestFinished), name);
  writeFileSync(file, content);
  return staticDiscovery({ file });
}

const SOURCES = {
  "an array": () => staticDiscovery(LIST),
  "a JSON file": () => fromFile("a.json", JSON_LIST),
  "a YAML file": () => fromFile("a.yaml", '- targets: ["a:1", "a:2"]\n  labels:\n    wieght: "5"\n    redy: "no"\n'),
  "a table": () => fromFile("a.csv", "host,port,wieght,redy,node\na,1,5,no,b\na,2,5,no,b\n"),
  "a variable"() {
    vi.stubEnv("NODES", JSON_LIST);
    onTestFinished(() => void vi.unstubAllEnvs());
    return staticDiscovery({ env: "NODES" });
  },
  "the output of a program": () => execDiscovery({ command: [process.execPath, "-p", JSON.stringify(JSON_LIST)] }),
  async "an HTTP response"() {
    const server = createServer((_, response) => response.end(JSON_LIST)).listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    return httpDiscovery({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` });
  },
};

it.each(Object.entries(SOURCES))(
  "a misspelt field in %s is reported once, and its instances stay listed",
  async (_, create) => {
    await using discovery = await create();
    const messages: string[] = [];
    const report = ({ message }: Error) => void messages.push(message);
    for (let round = 0; round < 2; round++) expect(await discovery.lookup({ report })).toHaveLength(2);
    expect(messages).toEqual([expect.stringMatching(/wieght.*mean weight/), expect.stringMatching(/redy.*mean ready/)]);
  },
);
