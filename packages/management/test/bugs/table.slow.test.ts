/** Each kind of handler with each kind of bug, in virtual time. */
import { expect, it } from "vitest";
import { findAll } from "../../src/findings/find-all.js";
import { pictureFrom } from "../support/picture.js";
import { BUGS, type Bug, BuggyService, HANDLERS, type Handler } from "./buggy-service.js";

/** Another key is called so often. The faulty key is called every ten minutes, unless a call would only repeat its start. */
const STEP_MS = 10_000;

async function play(handler: Handler, bug: Bug, size: number, minutes: number) {
  await using service = new BuggyService(handler, bug);
  const isStart = handler === "start" || handler === "migration";
  if (isStart) {
    await service.deploy(1, 1);
    await service.clock.settle(service.call("faulty", "begin"));
  }
  await service.deploy(2, size);
  if (["alarm", "send", "compensation"].includes(handler))
    void service.call(handler === "send" ? "sender" : "faulty", "begin");
  const findings = new Set<string>();
  let failedCalls = 0;
  for (let step = 0; step * STEP_MS < minutes * 60_000; step++) {
    if (step % 60 === 0 && handler === "method") void service.call("faulty", "begin");
    if (step % 60 === 9 && !isStart) void service.call("faulty", "count");
    failedCalls++;
    void service.call(`healthy ${step % 20}`, "count").then((hasSucceeded) => hasSucceeded && failedCalls--);
    await service.clock.advance(STEP_MS);
    const [node] = service.running;
    for (const { more, what } of node && (step < 30 || step % 30 === 0) ? findAll(pictureFrom(service, node)) : [])
      findings.add(`${what} ${more ?? ""}`);
  }
  const { attempts } = service;
  await service.deploy(3, size);
  let curedAfterMinutes = 0;
  for (; !service.hasSucceeded && curedAfterMinutes <= 60; curedAfterMinutes++) {
    if (handler === "method") void service.call("faulty", "begin");
    await service.clock.advance(60_000);
  }
  const works = await service.clock.settle(service.call("faulty", "count"));
  return { attempts, failedCalls, findings: [...findings], curedAfterMinutes, works };
}

/** A method is called, and the job is due, every ten minutes. */
function mostAttempts(handler: Handler, bug: Bug, minutes: number): number {
  const isRepeated = handler !== "method" && (handler !== "job" || bug === "ends the process");
  if (!isRepeated || bug === "is slow") return Math.ceil(minutes / 10);
  // The pauses double up to a minute. Those of a worker double up to 30 s, less a jitter.
  if (bug === "throws") return (handler === "worker" ? 2.5 : 1.15) * minutes + 8;
  // The pauses grow by a factor of four, from 2 s.
  const interrupted = 3 + Math.log2(minutes * 30) / 2;
  // A start that is given up after a minute counts as one that has thrown.
  return bug === "hangs" && (handler === "start" || handler === "migration") ? minutes : interrupted;
}

const OVERDUE = /Alarms of account are overdue.*"faulty"/;
const CANNOT_START = /account "faulty" cannot start/;
const SUSPECTED = /An alarm of account "faulty" may be what ends its nodes/;
const TOO_LONG = /Calls to account "faulty" time out, because begin takes too long/;
const STUCK = /Sends from account "sender" to account "faulty" are stuck/;
const UNHANDLED = /Sends from account "faulty" to account "closed" were rejected, and are not handled/;

/** What `explain` says. Undefined if no finding names the handler. */
function findingOf(handler: Handler, bug: Bug, size: number): RegExp | undefined {
  // A lone node learns of the attempts only by the start that ends it. Its log names the key.
  const start = [CANNOT_START, CANNOT_START, OVERDUE, size > 1 ? SUSPECTED : undefined];
  const byBug = {
    // The caller gets the error, and nothing repeats the call.
    method: [undefined, TOO_LONG, TOO_LONG, undefined],
    start,
    migration: start,
    alarm: [/An alarm of account "faulty" fails. Error: the bug/, OVERDUE, OVERDUE, SUSPECTED],
    send: [STUCK, STUCK, STUCK, STUCK],
    compensation: [UNHANDLED, UNHANDLED, UNHANDLED, UNHANDLED],
    // A run that goes on is what a healthy worker does.
    worker: [/faulty "0" .* the bug/, undefined, undefined, /faulty "0" .* it may crash its process/],
    // A run may last until the next one is due.
    job: [/job faulty fails/, undefined, undefined, /job faulty was cut short/],
  };
  return byBug[handler][BUGS.indexOf(bug)];
}

for (const size of [1, 3]) {
  it.for(HANDLERS.flatMap((handler) => BUGS.map((bug) => [handler, bug] as const)))(
    `${size} nodes: %s %s`,
    { timeout: 900_000 },
    async ([handler, bug]) => {
      // A hung alarm pauses for four minutes before its second attempt.
      const minutes = handler === "alarm" && bug === "hangs" ? 8 : 3;
      const { attempts, failedCalls, findings, ...afterDeploy } = await play(handler, bug, size, minutes);
      expect(attempts).toBeGreaterThan(handler === "alarm" && bug === "hangs" ? 1 : 0);
      expect(attempts).toBeLessThanOrEqual(mostAttempts(handler, bug, minutes));
      // A crash fails the call that its process is making or handling.
      expect(failedCalls).toBeLessThanOrEqual(bug === "ends the process" ? attempts : 0);
      const [finding, said] = [findingOf(handler, bug, size), findings.join("\n")];
      if (finding === undefined) expect(said).not.toContain("faulty");
      else expect(said).toMatch(finding);
      expect(said).not.toMatch(/"healthy/);
      expect(afterDeploy.curedAfterMinutes).toBeLessThanOrEqual(60);
      expect(afterDeploy.works).toBe(true);
    },
  );
}
