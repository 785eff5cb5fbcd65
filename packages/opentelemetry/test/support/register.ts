import { type ContextManager, context, propagation, type TextMapPropagator, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { CompositePropagator, W3CBaggagePropagator, W3CTraceContextPropagator } from "@opentelemetry/core";
import type { TracerProvider } from "@opentelemetry/sdk-trace";

interface Parts {
  readonly propagator?: TextMapPropagator;
  readonly contextManager?: ContextManager | null;
}

/** Sets the globals of the process, as the start of the SDK for Node.js does. Only the first call has an effect. */
export function register(provider: TracerProvider, parts: Parts = {}): void {
  const propagators = [new W3CTraceContextPropagator(), new W3CBaggagePropagator()];
  const { contextManager = new AsyncLocalStorageContextManager() } = parts;
  trace.setGlobalTracerProvider(provider);
  propagation.setGlobalPropagator(parts.propagator ?? new CompositePropagator({ propagators }));
  if (contextManager !== null) context.setGlobalContextManager(contextManager.enable());
}
