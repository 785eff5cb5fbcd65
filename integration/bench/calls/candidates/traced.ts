import {
  BatchSpanProcessor,
  ParentBasedSampler,
  type SpanExporter,
  TraceIdRatioBasedSampler,
  TracerProvider,
} from "@opentelemetry/sdk-trace";
import { openTelemetry } from "@rollcall/opentelemetry";
import { register } from "../../../../packages/opentelemetry/test/support/register.ts";
import type { Candidate } from "../candidate.ts";
import { rollcall } from "./rollcall.ts";

/** Sending spans to a collector is not part of the measurement. */
const discarding: SpanExporter = {
  export: (_, done) => done({ code: 0 }),
  shutdown: async () => {},
};

/** Calls with OpenTelemetry. @param recorded the share of the calls that are recorded, each with two spans */
export function traced(recorded: number): { candidate: Candidate; tracerProvider: TracerProvider } {
  const sampler = new ParentBasedSampler({ root: new TraceIdRatioBasedSampler(recorded) });
  const tracerProvider = new TracerProvider({
    sampler,
    spanProcessors: [new BatchSpanProcessor({ exporter: discarding })],
  });
  // The first one also sets the propagator and the context manager of the process.
  register(tracerProvider);
  return { candidate: rollcall({ interceptors: [openTelemetry({ tracerProvider })] }), tracerProvider };
}
