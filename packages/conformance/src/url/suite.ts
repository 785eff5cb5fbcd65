import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { inspect } from "node:util";
import { type AdapterDescription, discoveryFromUrl, isDiscoveryError, type ServiceDiscovery } from "@rollcall/core";
import { type ConformanceRunner, checkRunner, defineSuite, groupOf } from "../runner.js";
import { check, outcome } from "../verdict.js";

const SECRET = "sesame4f";
/** An adapter may choose a server at random, or move on only with its next request. */
const LOOKUPS = 20;
const LOOKUP_MS = 5_000;

interface UrlContext {
  /** The scheme and the rest of the description's first example, around these servers. */
  url(servers: string, parameter?: string): string;
  /** The error if the URL is refused. */
  open(url: string): ServiceDiscovery | Error;
  /** A server on loopback that closes each connection at once. */
  listen(): Promise<{ readonly address: string; isContacted: boolean }>;
}

const urls = groupOf<never, UrlContext>("URLs", (it) => {
  it("each server of a URL is used or refused", [], async ({ listen, open, url }) => {
    const servers = [await listen(), await listen()];
    const discovery = open(url(servers.map(({ address }) => address).join(",")));
    if (discovery instanceof Error) return;
    const unused = () => servers.findIndex(({ isContacted }) => !isContacted);
    for (let turn = 0; turn < LOOKUPS && unused() >= 0; turn++) await outcome(discovery.lookup(), LOOKUP_MS);
    check(
      unused() < 0,
      `server ${unused() + 1} of 2 was never asked, although the other one failed: use all of url.servers, or throw invalidUrl().`,
    );
  });

  it("a parameter that contradicts the servers is refused", [], async ({ listen, open, url }) => {
    const [one, other] = [await listen(), await listen()];
    check(
      open(url(one.address, `url=http://${other.address}`)) instanceof Error,
      "a URL with a server and another one in the parameter url is accepted: combine the parts with withParts().",
    );
  });

  it("no message repeats a secret, wherever the URL has it", [], async ({ listen, open, url }) => {
    const { address } = await listen();
    const places = {
      "a password": url(`me:${SECRET}@${address}`),
      "a token before each server": url(`${SECRET}@${address},${SECRET}@${address}`),
      "the parameter token": url(address, `token=${SECRET}`),
      "a misspelt parameter": url(address, `pasword=${SECRET}`),
    };
    for (const [place, written] of Object.entries(places)) {
      const opened = open(written);
      const shown = opened instanceof Error ? opened : [opened.name, await outcome(opened.lookup(), LOOKUP_MS)];
      check(
        !inspect(shown, { depth: 8 }).includes(SECRET),
        `the name or an error shows ${place}: do not quote url.user, url.query or the values of url.options.`,
      );
    }
  });
});

/**
 * Checks how a description reads URLs: each part is used or refused, and no message repeats a secret. It needs no registry.
 *
 * @throws TypeError unless an example of the description has the form `scheme://server/…`, for a server with TCP
 */
export function urlConformance(runner: ConformanceRunner, adapter: AdapterDescription): void {
  checkRunner(runner, "urlConformance");
  const [, scheme, rest = ""] =
    adapter.examples.map((each) => /^([^:]+):\/\/[^/?]+(.*)$/.exec(each)).find(Boolean) ?? [];
  if (scheme === undefined) throw new TypeError("urlConformance needs an example such as scheme://server/orders.");
  const separator = adapter.syntax === "http" ? "#" : rest.includes("?") ? "&" : "?";
  defineSuite(runner, {
    kind: "URL",
    harness: { name: scheme },
    groups: [urls],
    timeoutMs: (LOOKUPS + 1) * LOOKUP_MS,
    print: console.log,
    async run(one) {
      const opened: Partial<AsyncDisposable>[] = [];
      const context: UrlContext = {
        url: (servers, parameter) => `${scheme}://${servers}${rest}${parameter ? separator + parameter : ""}`,
        open(url) {
          try {
            const discovery = discoveryFromUrl(url, [adapter]);
            opened.push(discovery);
            return discovery;
          } catch (error) {
            if (isDiscoveryError(error)) return error;
            throw error;
          }
        },
        async listen() {
          const server = createServer().listen(0, "127.0.0.1");
          opened.push(server);
          await once(server, "listening");
          const state = { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, isContacted: false };
          server.on("connection", (socket) => {
            state.isContacted = true;
            socket.destroy();
          });
          return state;
        },
      };
      try {
        await one.run(context);
      } finally {
        for (const each of opened.reverse()) await each[Symbol.asyncDispose]?.();
      }
    },
  });
}
