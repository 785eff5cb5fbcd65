import type { INestApplicationContext } from "@nestjs/common";
import { ModulesContainer } from "@nestjs/core";
import type { AddWork } from "./application-work.js";

const HOOKS = ["onModuleDestroy", "beforeApplicationShutdown", "onApplicationShutdown"];

/** Marks the classes of this package whose hooks wait for the shutdown, which therefore must not wait for them. */
export const WAITS_FOR_SHUTDOWN = Symbol("waitsForShutdown");

/** Reports each run of a shutdown hook. Nest 12 only logs their errors, and no version names one that hangs. */
export function watchShutdownHooks(app: INestApplicationContext, add: AddWork): void {
  const instances = [...app.get(ModulesContainer).values()].flatMap(({ controllers, providers }) =>
    [...controllers.values(), ...providers.values()].map(({ instance }) => instance),
  );
  for (const instance of new Set(instances)) {
    if (Object(instance) !== instance || WAITS_FOR_SHUTDOWN in (instance as object)) continue;
    const target = instance as Record<string, unknown>;
    for (const hook of HOOKS) {
      // A proxy, such as a reference to an actor, may return a function for any name.
      const original = hook in target ? target[hook] : undefined;
      if (typeof original !== "function") continue;
      Reflect.set(target, hook, (...args: unknown[]) => {
        const running = Promise.try(() => original.apply(target, args));
        add(running, `${target.constructor?.name}.${hook}`);
        return running;
      });
    }
  }
}
