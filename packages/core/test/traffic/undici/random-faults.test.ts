import { createServer } from "node:http";
import { Readable } from "node:stream";
import { Agent, type Dispatcher, fetch } from "undici";
import { expect, it } from "vitest";
import { seeds } from "../../../../membership/test/support/seeds.js";
import { seededRandom } from "../../../../testkit/src/index.js";
import { clientOf, REFUSING, serve } from "./services.js";

const REQUESTS = 40;

/** Lets some turns of the event loop pass, which moves an event among those of the sockets. */
async function turns(count: number): Promise<void> {
  for (let left = count; left > 0; left--) await new Promise(setImmediate);
}

it.for(seeds(15))(
  "among aborts, refusals and crashes, a POST arrives at most once and whole, and leaves nothing (seed %i)",
  async (seed) => {
    const random = seededRandom(seed);
    const below = (limit: number) => Math.floor(random() * limit);
    const oneOf = <Item>(...items: Item[]) => items[below(items.length)] as Item;

    const begun: string[] = [];
    const bodies = new Map<string, string>();
    const servers = [1, 2].map(() =>
      createServer((request, response) => {
        const [id, chunks] = [String(request.headers["x-id"]), [] as Buffer[]];
        const fault = oneOf("none", "none", "none", "at once", "after the request", "in the response");
        begun.push(id);
        if (fault === "at once") return void request.socket.destroy();
        request.on("data", (chunk) => chunks.push(chunk));
        request.on("end", () => {
          bodies.set(id, Buffer.concat(chunks).toString());
          if (fault === "after the request") request.socket.destroy();
          else if (fault === "in the response") response.write("o", () => response.destroy());
          else response.end("ok");
        });
      }),
    );
    const instances = [...REFUSING, ...(await Promise.all(servers.map(serve)))];

    // Some requests wait in an interceptor of the agent, which may read their bodies.
    const interceptor: Dispatcher.DispatcherComposeInterceptor = (dispatch) => (options, handler) => {
      const read = async () =>
        Buffer.concat(
          await Readable.from(options.body as Readable)
            .map((chunk) => Buffer.from(chunk))
            .toArray(),
        );
      const action = oneOf("passes", "passes", "waits", "reads");
      if (action === "passes") return dispatch(options, handler);
      (action === "reads" ? read() : turns(below(5)).then(() => options.body)).then(
        (body) => dispatch({ ...options, body: body ?? null }, handler),
        (error) => handler.onResponseError?.(null as never, error),
      );
      return true;
    };
    const agent = new Agent({ connections: oneOf(2, 50) });
    const { dispatcher, load, request } = clientOf(instances, {
      agent: agent.compose(interceptor),
      key: () => oneOf(undefined, below(9)),
    });

    const sent = new Map<string, string>();
    const outcomes = await Promise.all(
      Array.from({ length: REQUESTS }, async (_, number) => {
        await turns(below(30));
        const [id, caller] = [String(number), new AbortController()];
        const parts = Array.from({ length: 1 + below(4) }, (_, at) =>
          Buffer.from(`${id}.${at};`.repeat(oneOf(1, 20_000))),
        );
        sent.set(id, parts.join(""));
        async function* slowly() {
          for (const part of parts) yield await turns(below(3)).then(() => part);
        }
        const body = oneOf<() => unknown>(
          () => parts.join(""),
          slowly,
          () => Readable.from(slowly()),
          () => ReadableStream.from(slowly()),
        )();
        if (random() < 0.3) void turns(below(12)).then(() => caller.abort());
        const options = {
          method: "POST",
          headers: { "x-id": id },
          body: body as never,
          signal: caller.signal,
        } as const;
        const response =
          random() < 0.5
            ? request(options)
            : fetch("http://orders/", { ...options, dispatcher, duplex: "half" }).then((each) => each.text());
        return [id, await response.catch(() => "failed")] as const;
      }),
    );

    await agent.close();
    const connections = () =>
      Promise.all(
        servers.map((server) => new Promise((resolve) => server.getConnections((_, count) => resolve(count)))),
      );
    await expect.poll(connections).toEqual([0, 0]);
    // A call stops counting as load by itself after two seconds.
    await turns(10);
    expect(load()).toBe(0);
    expect(begun).toHaveLength(new Set(begun).size);
    expect([...bodies].filter(([id, body]) => body !== sent.get(id)).map(([id]) => id)).toEqual([]);
    const succeeded = outcomes.filter(([, outcome]) => outcome !== "failed");
    expect(succeeded.filter(([id, outcome]) => outcome !== "ok" || !bodies.has(id))).toEqual([]);
    expect(succeeded.length).toBeGreaterThan(0);
  },
);
