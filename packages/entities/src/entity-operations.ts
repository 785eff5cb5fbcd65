import { ActorError, isActorError } from "@rollcall/cluster/actors";
import type { EntityInspection, EntityOperations, Repair, RepairOptions } from "@rollcall/cluster/internal";
import { checkOptionNames, describeValue } from "@rollcall/core";
import { nameOf } from "./shards/entity-name.js";

/** Long enough for a stop and two requests to the store, in milliseconds. */
const TIMEOUT_MS = 8_000;

/** Calls a method of `EntityAdmin` on the owner of an entity, whose name is the first argument. */
export type AskOwner = (method: string, args: readonly [string, ...unknown[]], timeoutMs: number) => Promise<unknown>;

export function operationsOf(type: string, askOwner: AskOwner): EntityOperations {
  const ask = async (method: string, key: string, ...args: unknown[]) => {
    try {
      return await askOwner(method, [nameOf(type, key), ...args], TIMEOUT_MS);
    } catch (error) {
      if (!isActorError(error) || error.code !== "UNKNOWN_METHOD") throw error;
      const why = `The owner of ${type} ${JSON.stringify(key)} runs an older release, which has no ${method}(). Upgrade it.`;
      throw new ActorError("UNKNOWN_METHOD", why);
    }
  };
  const repair = async (method: Repair, key: string, options: RepairOptions, ...alarm: [] | [string]) => {
    checkOptionNames(method, options, ["force"], invalid);
    if (alarm.length > 0 && typeof alarm[0] !== "string") {
      throw invalid(`${method}: the name of the alarm is ${describeValue(alarm[0])}; it has to be a string.`);
    }
    return (await ask(method, key, options.force === true, ...alarm)) === true;
  };
  return {
    async inspect(key, options = {}) {
      checkOptionNames("inspect", options, ["values"], invalid);
      return (await ask("inspect", key, options.values === true)) as EntityInspection;
    },
    restart: (key, options = {}) => repair("restart", key, options),
    fireAlarm: (key, name, options = {}) => repair("fireAlarm", key, options, name),
    deleteAlarm: (key, name, options = {}) => repair("deleteAlarm", key, options, name),
    erase: (key, options = {}) => repair("erase", key, options),
  };
}

function invalid(message: string): ActorError {
  return new ActorError("INVALID_OPTION", message);
}
