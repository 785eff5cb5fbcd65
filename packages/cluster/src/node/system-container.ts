/**
 * Every system is composed through tsyringe, so that tests and users replace each part in one way. That costs about 17
 * ms and 3 MB for each process.
 */
// tsyringe throws an error if no Reflect polyfill has been loaded before it.
import "reflect-metadata/lite";
import { type DependencyContainer, type InjectionToken, instanceCachingFactory, container as root } from "tsyringe";
import type { ClusterSettings } from "../settings.js";

/** Tells `registerJoinDefaults` which container has only what the application has registered. */
const APPLICATION = Symbol.for("@rollcall/join.application");

/** The parts of one system. A part comes from `settings.register`, or else from `settings.container`, or else is the default. */
export class SystemContainer {
  /** What `settings.register` gets. It is a child of {@link defaults}, so the program can resolve and wrap a default. */
  readonly own: DependencyContainer;
  /** Holds the default parts. It is a child of the application's container, so that container stays unchanged. */
  readonly defaults: DependencyContainer;
  readonly #usedDefaults = new Set<InjectionToken>();

  constructor(settings: ClusterSettings) {
    const application = applicationContainer(settings);
    this.defaults = application.createChildContainer();
    this.own = this.defaults.createChildContainer().registerInstance(APPLICATION, application);
  }

  /** @param create is called once at most */
  setDefault<Part>(token: InjectionToken<Part>, create: () => Part): void {
    const useFactory = instanceCachingFactory(() => {
      this.#usedDefaults.add(token);
      return create();
    });
    if (!this.has(token)) this.defaults.register(token, { useFactory });
  }

  has(token: InjectionToken): boolean {
    return this.own.isRegistered(token, true);
  }

  /** Registers the result, so that all collaborators share one instance. */
  get<Part>(token: InjectionToken<Part>): Part {
    const part = this.own.resolve(token);
    this.own.registerInstance(token, part);
    return part;
  }

  /** Whether the default has been resolved, by the system or by a wrapper of the program. */
  usesDefault(token: InjectionToken): boolean {
    return this.#usedDefaults.has(token);
  }
}

/** Uses tsyringe's global container only with `settings.register`, so global registrations affect no other system. */
function applicationContainer({ container, register }: ClusterSettings): DependencyContainer {
  // tsyringe does not export the class.
  const Container = root.constructor as new () => DependencyContainer;
  return (container as DependencyContainer | undefined) ?? (register === undefined ? new Container() : root);
}
