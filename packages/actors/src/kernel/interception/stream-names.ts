import type { ActorCall } from "./call-channels.js";

type Stream = NonNullable<ActorCall["stream"]>;

/** The name of the actor that runs a generator. It contains the program's method, so that both nodes know it. */
export function streamSourceName(number: number, { actorClass, method }: Stream): string {
  const part = (name: string) => name.slice(0, 100).replace(/[^\w$]/g, "_");
  return `StreamSource-${number}:${part(actorClass)}.${part(method)}`;
}

/** Undefined for other actors. */
export function streamOf(actor: string): Stream | undefined {
  const match = /^StreamSource-\d+:(.*)\.(.+)$/s.exec(actor);
  return match === null ? undefined : { actorClass: match[1] as string, method: match[2] as string };
}
