import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { openDiscovery } from "../../src/discover/open-discovery.js";

it("the query of an HTTP URL reaches its server, and the options follow a #", async () => {
  const server = createServer(({ headers, url }, response) => {
    response.end(JSON.stringify([{ targets: ["10.0.0.7"], labels: { url, token: headers["x-token"] } }]));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { discovery } = await openDiscovery(`${url}/sd?client=@a%20b#headers.x-token=t&defaultPort=1&maxBytes=999`);
  const metadata = { url: "/sd?client=@a%20b", token: "t" };
  expect(await discovery.lookup()).toEqual([{ host: "10.0.0.7", port: 1, metadata }]);
});

it.for([
  `exec:sh -c "echo 10.0.0.7" --query "[?state=='running'].ip"?defaultPort=1`,
  `exec:sh -c "echo 10.0.0.7; true"?defaultPort=1`,
  "exec:/bin/echo  '10.0.0.7:1'",
])("%s runs the program with its arguments", async (where, { skip }) => {
  skip(process.platform === "win32", "needs Unix for sh and echo");
  expect(await (await openDiscovery(where)).discovery.lookup()).toEqual([{ host: "10.0.0.7", port: 1 }]);
});
