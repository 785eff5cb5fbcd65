import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { VirtualClock } from "@rollcall/testkit";
import { expect, it, onTestFinished } from "vitest";
import { textOf } from "../src/api/api-requests.js";
import { kubernetesDiscovery, kubernetesLease } from "../src/index.js";
import { folder, kubeconfigFile } from "./support/kubeconfig-file.js";

const listOf = (items: unknown) => JSON.stringify({ metadata: { resourceVersion: "1" }, items });
const invalid = (why = "") => ({ code: "INVALID_RESPONSE", message: expect.stringContaining(why) });

/** The options for a server that responds to each request with status 200. */
async function respondingWith(body: string, watched = "") {
  const server = createServer(({ url }, response) => response.end(url?.includes("watch=true") ? watched : body));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  const parts = { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, token: "t", namespace: "shop" };
  const kubeconfig = await kubeconfigFile(await folder(onTestFinished), parts);
  return { service: "orders", kubeconfig, clock: new VirtualClock() };
}

it.each(["<html>", '{"items":[]}', listOf({}), listOf([null])])(
  "the response %s is not taken for an empty listing",
  async (body) => {
    await using discovery = kubernetesDiscovery(await respondingWith(body));
    await expect(discovery.lookup()).rejects.toMatchObject(invalid());
  },
);

it.each(["<html>", "{}"])("the response %s is not taken for a free lease", async (body) => {
  await using lease = kubernetesLease(await respondingWith(body));
  await expect(lease.acquire("billing", { owner: "a" })).rejects.toMatchObject(invalid());
});

it("an event without an object ends the subscription", async () => {
  await using discovery = kubernetesDiscovery(await respondingWith(listOf([]), '{"type":"ADDED","object":null}\n'));
  await expect(Array.fromAsync(discovery.subscribe())).rejects.toMatchObject(invalid());
});

it("an event of more than 16 MiB ends the subscription", async () => {
  await using discovery = kubernetesDiscovery(await respondingWith(listOf([]), "x".repeat(2 ** 24 + 1)));
  const read = async () => {
    for await (const listing of discovery.subscribe()) expect(listing).toEqual([]);
  };
  await expect(read()).rejects.toMatchObject(invalid("a line is longer"));
});

it("a body of more than 128 MiB is not read to its end", async () => {
  async function* body() {
    yield* new Array<Uint8Array>(129).fill(new Uint8Array(2 ** 20));
    expect.unreachable();
  }
  const asked = { name: "test", connection: { url: "https://api.test" }, resource: { plural: "pods" }, verb: "list" };
  await expect(textOf(body(), asked as never)).rejects.toMatchObject(invalid("more than"));
});
