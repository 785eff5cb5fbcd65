import {
  BatchSpanProcessor,
  NodeTracerProvider,
  ParentBasedSampler,
  type SpanExporter,
  TraceIdRatioBasedSampler,
} from "@opentelemetry/sdk-trace-node";
import { openTelemetry } from "@rollcall/opentelemetry";
import type { Candidate } from "../candidate.ts";
import { rollcall } from "./rollcall.ts";

/** Sending spans to a collector is not part of the measurement. */
const discarding: SpanExporter = {
  export: (_, done) => done({ code: 0 }),
  shutdown: async () => {},
};

/** Calls with OpenTelemetry. @param recorded the share of the calls that are recorded, each with two spans */
export function traced(recorded: number): { candidate: Candidate; tracerProvider: NodeTracerProvider } {
  const sampler = new ParentBasedSampler({ root: new TraceIdRatioBasedSampler(recorded) });
  const tracerProvider = new NodeTracerProvider({ sampler, spanProcessors: [new BatchSpanProcessor(discarding)] });
  // The first one also sets the propagator and the context manager of the process.
  tracerProvider.register();
  return { candidate: rollcall({ interceptors: [openTelemetry({ tracerProvider })] }), tracerProvider };
}
