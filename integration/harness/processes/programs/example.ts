/** For the tests of the harness. Emits one event, and does what its parent asks for. */
import { emit, readSetup, serve } from "../parent.ts";

export interface ExampleEvent {
  readonly kind: "greeting";
  readonly name: string;
}

const handlers = {
  print: (text: string) => new Promise<void>((resolve) => process.stdout.write(text, () => resolve())),
  fail: () => Promise.reject(new Error("out of stock")),
  exit: () => process.exit(3),
};
export type ExampleHandlers = typeof handlers;

emit<ExampleEvent>({ name: readSetup<{ name: string }>().name, kind: "greeting" });
serve(handlers);
