import { AsyncLocalStorage } from "node:async_hooks";

const runs = new AsyncLocalStorage<{ readonly services: object; readonly name: string; isOver: boolean }>();

/** Marks `run`, and all code that it starts, as the run of a worker. */
export async function asRunOf(services: object, name: string, run: () => unknown): Promise<unknown> {
  const current = { services, name, isOver: false };
  try {
    return await runs.run(current, run);
  } finally {
    current.isOver = true;
  }
}

/** Whether the calling code belongs to the run of this worker, and so cannot wait for the end of that run. */
export function isInRunOf(services: object, name: string): boolean {
  const current = runs.getStore();
  return current?.services === services && current.name === name && !current.isOver;
}
