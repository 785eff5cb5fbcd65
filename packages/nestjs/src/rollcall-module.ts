import { type DynamicModule, type FactoryProvider, Inject, Module, type ModuleMetadata } from "@nestjs/common";
import { HttpAdapterHost, ModulesContainer } from "@nestjs/core";
import { ClusterError, ClusterSystem } from "@rollcall/cluster";
import { checkOptionNames } from "@rollcall/core/internal";
import { RollcallHealthIndicator } from "./health-indicator.js";
import { Lifecycle, untilStarted } from "./lifecycle.js";
import { type RollcallOptions, startSystem } from "./node-settings.js";
import { RollcallShutdown } from "./shutdown/rollcall-shutdown.js";
import { WAITS_FOR_SHUTDOWN } from "./shutdown/shutdown-hooks.js";

/** Options that come from other providers, such as a `ConfigService`. */
export interface RollcallAsyncOptions
  extends Pick<ModuleMetadata, "imports">,
    Pick<FactoryProvider<RollcallOptions>, "inject" | "useFactory"> {}

const OPTIONS = Symbol("RollcallOptions");
let roots = 0;

/**
 * Starts a node with the application, and leaves the cluster with it. Import it once. All modules can then inject
 * `ClusterSystem`, `RollcallHealthIndicator` and `RollcallShutdown`.
 *
 * Actors get their providers by these rules:
 *
 * - A request-scoped provider fails the start with `INVALID_ACTOR`.
 * - All actors of a class share one instance of a transient provider.
 * - Lazy modules cannot provide entities or singletons.
 * - An entity and a service can inject each other without `forwardRef`. In the service's file, import the entity with
 *   `import type`.
 */
// biome-ignore lint/complexity/noStaticOnlyClass: Nest identifies a module by its class
export class RollcallModule {
  static forRoot(options: RollcallOptions = {}): DynamicModule {
    return RollcallModule.forRootAsync({ useFactory: () => options });
  }

  static forRootAsync(options: RollcallAsyncOptions): DynamicModule {
    const names = ["imports", "inject", "useFactory"];
    checkOptionNames("RollcallModule.forRootAsync", options, names, (why) => new ClusterError("INVALID_SETTING", why));
    const { imports = [], inject = [], useFactory } = options;
    return {
      module: RollcallModule,
      global: true,
      imports: [...imports, RollcallFirstHooks, RollcallLastHooks],
      providers: [
        { provide: OPTIONS, inject, useFactory },
        // Nest 10 takes modules whose functions have the same source for one, and would ignore a second call.
        { provide: "RollcallRoot", useValue: ++roots },
        {
          provide: ClusterSystem as never,
          inject: [OPTIONS, ModulesContainer],
          useFactory: startOnce,
        },
        {
          provide: Lifecycle,
          inject: [ClusterSystem as never, HttpAdapterHost, OPTIONS],
          useFactory: (system: ClusterSystem, http: HttpAdapterHost, { singleProcess = false }: RollcallOptions) =>
            new Lifecycle(system, http, singleProcess),
        },
        {
          provide: RollcallHealthIndicator,
          inject: [ClusterSystem as never, ModulesContainer],
          useFactory: (system: ClusterSystem, modules: ModulesContainer) =>
            new RollcallHealthIndicator(system, modules),
        },
        {
          provide: RollcallShutdown,
          inject: [Lifecycle],
          useFactory: (lifecycle: Lifecycle) => new RollcallShutdown(lifecycle.work),
        },
      ],
      exports: [ClusterSystem, Lifecycle, RollcallHealthIndicator, RollcallShutdown],
    };
  }
}
Module({})(RollcallModule);

function startOnce(options: RollcallOptions, modules: ModulesContainer): Promise<ClusterSystem> {
  const { length } = [...modules.values()].filter((module) => module.providers.has(OPTIONS));
  if (length === 1) return untilStarted(startSystem(options));
  const advice = "Call forRoot or forRootAsync once, in the root module: all other modules see its providers";
  throw new ClusterError("INVALID_SETTING", `RollcallModule is imported ${length} times. ${advice}.`);
}

/**
 * Nest calls each hook module by module, ordered by their distance from the root: in one direction in Nest 10, and for
 * some hooks in the other since Nest 11. With a module at each end, one of the two precedes all modules of the
 * application, and the other follows them.
 */
abstract class OuterHooks {
  readonly [WAITS_FOR_SHUTDOWN] = true;
  readonly #lifecycle: Lifecycle;

  constructor(lifecycle: Lifecycle, modules: ModulesContainer, distance: number) {
    this.#lifecycle = lifecycle;
    // Nest 12.8 sorts by `hooksPriority` first.
    for (const module of modules.values())
      if (module.metatype === this.constructor) Object.assign(module, { distance, hooksPriority: distance });
  }

  onApplicationBootstrap(): Promise<void> {
    return this.#lifecycle.initialized();
  }

  onModuleDestroy(): Promise<void> {
    return this.#lifecycle.beforeDestroy();
  }

  onApplicationShutdown(): Promise<void> {
    return this.#lifecycle.shutdownHookCalled();
  }
}

class RollcallFirstHooks extends OuterHooks {
  constructor(lifecycle: Lifecycle, modules: ModulesContainer) {
    super(lifecycle, modules, Number.POSITIVE_INFINITY);
  }
}

class RollcallLastHooks extends OuterHooks {
  constructor(lifecycle: Lifecycle, modules: ModulesContainer) {
    super(lifecycle, modules, Number.NEGATIVE_INFINITY);
  }
}

for (const hooks of [RollcallFirstHooks, RollcallLastHooks]) {
  Module({})(hooks);
  Inject(Lifecycle)(hooks, undefined, 0);
  Inject(ModulesContainer)(hooks, undefined, 1);
}
