/** What a healthy node rightly reports if the machine of the tests is busy. Tests in virtual time cover these reports. */
const REPORTS = [
  "this node is not up yet",
  "this node has not found its own address yet",
  "the event loop of this node is blocked again and again",
  "The event loop is blocked or saturated",
  "The store needs more than half a second",
];

/** Whether a log line or a finding may only say that the machine is slow. */
export const isOfBusyMachine = (text: string): boolean => REPORTS.some((report) => text.includes(report));

/** The lines of an output that a busy machine does not explain. */
export const unexpectedLines = (output: string): string[] =>
  output.split("\n").filter((line) => line !== "" && !isOfBusyMachine(line));
