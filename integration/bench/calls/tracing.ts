import { context, SpanKind, type TracerProvider, trace } from "@opentelemetry/api";
import { Table } from "../lib/table.ts";
import type { Call } from "./candidate.ts";
import { rollcall } from "./candidates/rollcall.ts";
import { traced } from "./candidates/traced.ts";
import { compare, connect } from "./processor-time.ts";

const ROUNDS = 41;
const ROUND_MS = 50;

/** Compares traced calls with others, next to what the SDK's spans cost without Rollcall. All in this process. */
export async function measureTracing(): Promise<void> {
  const plain = await connect(rollcall());
  const table = new Table("processor time of a call", ["µs", "× without tracing", "only the spans, µs"]);
  for (const share of [1, 0.01]) {
    const { candidate, tracerProvider } = traced(share);
    const calls = await compare({ plain, traced: await connect(candidate) }, ROUNDS, ROUND_MS);
    const spans = await compare({ plain, spans: onlySpans(tracerProvider) }, ROUNDS, ROUND_MS);
    if (share === 1) table.row("without tracing", [calls.median("plain", "us"), 1, 0]);
    const ratio = calls.ratio("traced", "plain", "us");
    table.row(`${share * 100} % recorded`, [calls.median("traced", "us"), ratio, spans.median("spans", "us")]);
  }
  table.print();
}

/** Makes the two spans of a call, with the same attributes, and no call. */
function onlySpans(provider: TracerProvider): Call {
  const tracer = provider.getTracer("bench");
  const start = (kind: SpanKind, parent = context.active()) => {
    const attributes = {
      "rpc.system.name": "rollcall",
      "rpc.method": "Desk/place",
      "rollcall.actor": "Desk-1",
      "server.address": "127.0.0.1",
      "server.port": 4_000,
    };
    return tracer.startSpan("Desk/place", { kind, attributes }, parent);
  };
  return async ({ id }) => {
    const client = start(SpanKind.CLIENT);
    const server = start(SpanKind.SERVER, trace.setSpan(context.active(), client));
    server.end();
    client.end();
    return id;
  };
}
