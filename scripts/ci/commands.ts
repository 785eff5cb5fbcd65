import type { Step } from "../lib/steps.ts";

export const npmRun = (...command: string[]): Step["command"] => ["npm", "run", "--silent", ...command];

export const slowTests = (name: string, ...args: string[]): Step => ({
  name,
  command: npmRun("test:slow", "--", ...args),
});

export const benchmark = (options: string): Step => ({
  name: `bench ${options}`,
  command: npmRun("bench", "--", ...options.split(" ")),
});

export const simulation = (options: string): Step => ({
  name: `simulate ${options}`,
  command: ["node", "integration/tools/simulate/main.ts", ...options.split(" ")],
});
