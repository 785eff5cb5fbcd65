import { describeValue, detached } from "@rollcall/core/internal";
import { ActorError, requireServer } from "../kernel/index.js";
import { type ExtensionDefinition, RunningExtension } from "../kinds/extensions/index.js";
import { type ActorSystem, actorsOf } from "./actors-of.js";

/** The instances on a runtime, by name. Registered: this package may be installed twice. */
const INSTANCES: unique symbol = Symbol.for("@rollcall/cluster.extensions") as never;

type Instances = Map<string, { readonly definition: object; readonly instance: unknown }>;

/**
 * Defines something that runs on any number of nodes, and whose instances exchange messages.
 *
 * @returns a function that returns the instance of a system, and starts it with the first call. That throws what `start`
 * throws, and ActorError `NAME_TAKEN` if the system runs another definition of that name
 * @throws ActorError `INVALID_OPTION`
 */
export function defineExtension<Instance, System extends ActorSystem = ActorSystem>(
  definition: ExtensionDefinition<Instance, System>,
): (system: System) => Instance {
  const { name, start, version } = Object(definition) as typeof definition;
  check(
    "name",
    name,
    typeof name === "string" && /^[\w./@-]{1,100}$/.test(name),
    "1 to 100 letters, digits and _ - . / @",
  );
  check("version", version, Number.isSafeInteger(version) && version >= 0, "a whole number, 0 or more");
  check("start", start, typeof start === "function", "a function");
  return (system) => {
    const services = actorsOf(system) as ReturnType<typeof actorsOf> & { [INSTANCES]?: Instances };
    services[INSTANCES] ??= new Map();
    const known = services[INSTANCES].get(name);
    if (known?.definition === definition) return known.instance as Instance;
    if (known !== undefined) {
      throw new ActorError(
        "NAME_TAKEN",
        `This system runs another extension named ${name}. Is its package installed twice?`,
      );
    }
    if (!definition.allowsClients) requireServer(services, `run the extension ${name}`);
    const context = new RunningExtension(services, name, version);
    try {
      const instance = detached(() => definition.start(context, system));
      services[INSTANCES].set(name, { definition, instance });
      detached(() => context.begin());
      return instance;
    } catch (error) {
      context.abandon();
      throw error;
    }
  };
}

function check(option: string, value: unknown, holds: boolean, wanted: string): void {
  if (holds) return;
  throw new ActorError(
    "INVALID_OPTION",
    `defineExtension: ${option} is ${describeValue(value)}; it has to be ${wanted}.`,
  );
}
