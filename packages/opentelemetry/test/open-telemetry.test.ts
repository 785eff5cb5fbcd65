import { Readable } from "node:stream";
import { context, propagation, SpanKind, SpanStatusCode, TraceFlags, trace } from "@opentelemetry/api";
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import type { ClusterSettings } from "@rollcall/cluster";
import { type ActorRef, DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { openTelemetry } from "../src/index.js";
import { register } from "./support/register.js";

const exporter = new InMemorySpanExporter();
const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
const tracer = trace.getTracer("the program");

beforeAll(() => register(provider));
beforeEach(() => exporter.reset());
afterAll(() => {
  for (const api of [trace, context, propagation]) api.disable();
});

class Stock extends DistributedActor.with("take", "user") {
  async take(count: number): Promise<number> {
    if (count > 3) throw Object.assign(new RangeError("only 3 left"), { code: "OUT_OF_STOCK" });
    return tracer.startActiveSpan("query", async (span) => {
      await null;
      span.end();
      return 3 - count;
    });
  }

  user(): string | undefined {
    return propagation.getActiveBaggage()?.getEntry("user")?.value;
  }
}

class Orders extends DistributedActor.with("place") {
  readonly #stock: ActorRef<Stock>;

  constructor(stock: ActorRef<Stock>) {
    super();
    this.#stock = stock;
  }

  place(count: number): Promise<number> {
    return this.#stock.take(count);
  }
}

/** Two nodes: the first has the stock, the second the orders, which it calls. */
async function shop() {
  const configure = (settings: ClusterSettings) => {
    settings.actors.interceptors = [openTelemetry()];
  };
  const world = new SimulatedCluster({ discovery: true, configure });
  const [a, b] = [await world.start(), await world.start()];
  await world.clock.settle(b.cluster.waitFor({ atLeast: 2 }));
  const stock = a.spawn({ actor: Stock, name: "stock" });
  const orders = b.spawn({ actor: Orders, name: "orders" }, b.resolve(Stock, String(stock)));
  return Object.assign(world, { a, b, stock, orders, remote: b.resolve(Stock, String(stock)) });
}

/** The finished spans as a tree: `client Stock/take`, with children indented. */
function tree(): string[] {
  const spans = exporter.getFinishedSpans();
  const ids = new Set(spans.map((span) => span.spanContext().spanId));
  const below = (parent: string | undefined, depth: number): string[] =>
    spans
      .filter(
        ({ parentSpanContext }) =>
          (ids.has(parentSpanContext?.spanId ?? "") ? parentSpanContext?.spanId : undefined) === parent,
      )
      .flatMap((span) => [
        `${"  ".repeat(depth)}${SpanKind[span.kind]?.toLowerCase()} ${span.name}`,
        ...below(span.spanContext().spanId, depth + 1),
      ]);
  return below(undefined, 0);
}

describe("openTelemetry", () => {
  it("connects the spans of all nodes that a request reaches, with those of the program", async () => {
    await using world = await shop();
    const result = tracer.startActiveSpan("request", async (span) => {
      const left = await world.orders.place(1);
      span.end();
      return left;
    });
    expect(await world.clock.settle(result)).toBe(2);
    expect(tree()).toEqual([
      "internal request",
      "  client Orders/place",
      "    server Orders/place",
      "      client Stock/take",
      "        server Stock/take",
      "          internal query",
    ]);
    expect(new Set(exporter.getFinishedSpans().map((span) => span.spanContext().traceId)).size).toBe(1);
  });

  it("describes calls by the conventions for RPC", async () => {
    await using world = await shop();
    await world.clock.settle(world.remote.take(1));
    const [server, client] = exporter.getFinishedSpans().filter(({ name }) => name === "Stock/take");
    const stock = world.a.cluster.self;
    const shared = {
      "rpc.system.name": "rollcall",
      "rpc.method": "Stock/take",
      "rollcall.actor": "stock",
      "server.address": stock.host,
      "server.port": stock.port,
    };
    expect(client).toMatchObject({ kind: SpanKind.CLIENT, attributes: shared, status: { code: SpanStatusCode.UNSET } });
    expect(server).toMatchObject({ kind: SpanKind.SERVER, attributes: shared });
  });

  it("records the error of a call on both sides", async () => {
    await using world = await shop();
    await expect(world.clock.settle(world.remote.take(4))).rejects.toThrow("only 3 left");
    const spans = exporter.getFinishedSpans();
    expect(spans).toHaveLength(2);
    for (const { attributes, events, status } of spans) {
      expect(attributes["error.type"]).toBe("OUT_OF_STOCK");
      expect(status).toMatchObject({ code: SpanStatusCode.ERROR, message: expect.stringContaining("only 3 left") });
      expect(events).toMatchObject([{ name: "exception" }]);
    }
  });

  it("passes baggage on, and each call has the context of its own caller", async () => {
    await using world = await shop();
    const as = (user: string) => {
      const baggage = propagation.createBaggage({ user: { value: user } });
      return context.with(propagation.setBaggage(context.active(), baggage), () => world.remote.user());
    };
    const calls = Promise.all([as("ann"), as("bob"), world.remote.user()]);
    expect(await world.clock.settle(calls)).toEqual(["ann", "bob", undefined]);
  });

  it("a call of a trace that is not sampled has no spans on any node, and its baggage still arrives", async () => {
    await using world = await shop();
    const startSpan = vi.spyOn(provider.getTracer("@rollcall/opentelemetry"), "startSpan");
    const unsampled = { traceId: "1".repeat(32), spanId: "2".repeat(16), traceFlags: TraceFlags.NONE };
    const baggage = propagation.createBaggage({ user: { value: "ann" } });
    const request = trace.setSpanContext(propagation.setBaggage(context.active(), baggage), unsampled);
    const [left, user] = context.with(request, () => [world.orders.place(1), world.remote.user()] as const);
    expect(await world.clock.settle(left)).toBe(2);
    expect(await world.clock.settle(user)).toBe("ann");
    expect(startSpan).not.toHaveBeenCalled();
    startSpan.mockRestore();
  });

  it("makes and handles calls even if the SDK fails", () => {
    const broken = {
      getTracer: () => ({
        startSpan: () => {
          throw new Error("out of order");
        },
      }),
    };
    const interceptor = openTelemetry({ tracerProvider: broken as never });
    const call = { node: "a", peer: "b", method: "take", context: {} } as never;
    const made: string[] = [];
    for (const side of ["call", "handle"] as const) {
      interceptor[side]?.(call, async () => made.push(side));
    }
    expect(made).toEqual(["call", "handle"]);
  });
});

it("no span has the password in an error, and the caller gets the error unchanged", async () => {
  class Bank extends DistributedActor.with("pay") {
    pay(): void {
      throw new Error("cannot reach https://me:hush@bank");
    }
  }
  await using world = await shop();
  const bank = world.b.resolve(Bank, String(world.a.spawn(Bank)));
  await expect(world.clock.settle(bank.pay())).rejects.toThrow("me:hush@bank");
  const shown = exporter
    .getFinishedSpans()
    .map(({ attributes, events, status }) => JSON.stringify([attributes, events, status]));
  expect(shown).toEqual([expect.stringContaining("https://…@bank"), expect.stringContaining("https://…@bank")]);
  expect(shown.join()).not.toContain("hush");
});

it.each([
  ["https://me:hush@feeds.example/rss", "$entity.stock.https://…@feeds.example/rss"],
  ["https://feeds.example/rss", "$entity.stock.https:$2f$2ffeeds.example$2frss"],
])("the spans of the entity %s name it without a password", async (key, shown) => {
  await using world = await shop();
  await world.clock.settle(entities(world.a).host("stock", Stock).get(key).user());
  const names = exporter.getFinishedSpans().map(({ attributes }) => attributes["rollcall.actor"]);
  expect(names).toEqual([shown, shown]);
});

it("a send continues the trace of the call that has made it", async () => {
  class Mailer extends DistributedActor.with("order", "mail") {
    order(): void {
      this.context.storage.send(mailer).mail();
    }

    mail(): void {}
  }
  const configure = (settings: ClusterSettings) => {
    settings.actors.interceptors = [openTelemetry()];
  };
  await using world = new SimulatedCluster({ backend: true, configure });
  const mailer: ActorRef<Mailer> = (await world.start()).singleton.host("mailer", { actor: Mailer, store: true });
  await world.clock.advance(5_000);
  await world.clock.settle(mailer.order());
  await world.clock.advance(1_000);
  expect(tree()).toEqual([
    "client Mailer/order",
    "  server Mailer/order",
    "    client Mailer/mail",
    "      server Mailer/mail",
  ]);
});

it("the spans of a stream have the name of its method on both nodes", async () => {
  class Feed extends DistributedActor.with("items") {
    async *items() {
      yield 1;
    }
  }
  await using world = await shop();
  await world.clock.settle(Readable.from(world.b.resolve(Feed, String(world.a.spawn(Feed))).items()).toArray());
  expect(new Set(exporter.getFinishedSpans().map(({ name }) => name))).toEqual(
    new Set(["Feed/items", "Feed/items.read"]),
  );
});
