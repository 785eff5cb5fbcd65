import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { freePort } from "../harness/ports.ts";
import { startProgram } from "../harness/processes/start-program.ts";

it("in the chat of the page on topics, all processes see what one user types, even if that one has just joined", async () => {
  const page = readFileSync(join(REPOSITORY, "docs/actors/topics.md"), "utf8");
  const { code } = examplesIn(page).find((example) => example.code.includes("createInterface")) ?? { code: "" };
  const ports = [await freePort(), await freePort(), await freePort()];
  const folder = join(REPOSITORY, "integration/.cache/guide");
  mkdirSync(folder, { recursive: true });
  const file = join(folder, "chat.mts");
  writeFileSync(
    file,
    code.replaceAll(/700([123])/g, (_, number) => String(ports[Number(number) - 1])),
  );
  const typed = join(folder, "typed.txt");
  writeFileSync(typed, "hello\n");

  const start = (at: number, name: string, input: string) =>
    startProgram(file, { args: [String(ports[at]), name], prefix: ["sh", "-c", 'exec "$@" < "$0"', input] });
  const others = [start(0, "alice", "/dev/null"), start(1, "bob", "/dev/null")];
  for (const program of others) expect(await program.nextLine()).toBe("Type a message.");
  start(2, "carol", typed);
  for (const program of others) expect(await program.nextLine()).toBe("carol: hello");
});
