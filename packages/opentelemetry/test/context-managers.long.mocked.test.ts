import { createRequire } from "node:module";
import { context, propagation, type TextMapPropagator, trace } from "@opentelemetry/api";
import { TracerProvider } from "@opentelemetry/sdk-trace";
import type { ActorCall } from "@rollcall/cluster/actors";
import { afterEach, expect, it } from "vitest";
import { openTelemetry } from "../src/index.js";
import { register } from "./support/register.js";

afterEach(() => {
  for (const api of [trace, context, propagation]) api.disable();
});

/** The strings that the interceptor sends with a call. */
function sentContext(interceptor = openTelemetry()): ActorCall["context"] {
  const node = "shop@10.0.0.7:7337#0a1b2c3d";
  const place = { system: "shop", node, peer: node, actor: "orders", actorClass: "Orders" };
  const call: ActorCall = { ...place, method: "place", context: {}, startedAt: 0 };
  interceptor.call?.(call, async () => {});
  return call.context;
}

it("a call carries its span if the propagator writes only the active context, as Sentry's does", () => {
  const propagator: TextMapPropagator = {
    inject(given, carrier, setter) {
      if (given === context.active()) setter.set(carrier, "span", trace.getSpanContext(given)?.spanId ?? "");
    },
    extract: (given) => given,
    fields: () => ["span"],
  };
  register(new TracerProvider(), { propagator });
  expect(sentContext().span).toMatch(/^[\da-f]{16}$/);
});

it("a call carries its span if the program has registered no context manager", () => {
  register(new TracerProvider(), { contextManager: null });
  expect(sentContext().traceparent).toMatch(/^00-/);
});

it("a call is recorded if the SDK starts after the node, and has another copy of the API", () => {
  const interceptor = openTelemetry();
  const required = createRequire(import.meta.url)("@opentelemetry/api");
  expect(required.trace).not.toBe(trace);
  required.trace.setGlobalTracerProvider(new TracerProvider());
  register(new TracerProvider());
  expect(sentContext(interceptor).traceparent).toMatch(/^00-/);
});
