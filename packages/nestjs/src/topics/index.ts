/**
 * Injected topics. Needs `@rollcall/topics`.
 *
 * @packageDocumentation
 */
import { Inject, type Provider } from "@nestjs/common";
import { ClusterSystem } from "@rollcall/cluster";
import { type TopicOptions, topic } from "@rollcall/topics";

/** The token of what {@link provideTopic} provides, for `exports` and `overrideProvider`. */
export function topicToken(name: string): string {
  return `RollcallTopic(${name})`;
}

/** Injects the `Topic` of that name. */
export function InjectTopic(name: string): PropertyDecorator & ParameterDecorator {
  return Inject(topicToken(name));
}

/**
 * Providers for a topic. Spread them into the `providers` of a module. Several modules can provide the same topic. For
 * names that are known only at run time, inject `ClusterSystem` and call `topic()`.
 *
 * @param options as for `topic()`
 */
export function provideTopic<T>(name: string, options?: TopicOptions<T>): Provider[] {
  const useFactory = (system: ClusterSystem) => topic(system, name, options);
  return [{ provide: topicToken(name), inject: [ClusterSystem], useFactory }];
}
