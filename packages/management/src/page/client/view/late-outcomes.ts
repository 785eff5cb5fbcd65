import { clockTime } from "../../../findings/text.js";
import { byId, type Child, element } from "./dom.js";

/** Shows the outcome of a repair for which the dialog no longer waits, until the operator dismisses it. */
export function showLateOutcome(...outcome: Child[]): void {
  const dismiss = element("button", { type: "button" }, "Dismiss");
  const time = element("span", { class: "quiet" }, clockTime(Date.now()));
  const line = element("div", {}, time, element("p", {}, ...outcome), dismiss);
  dismiss.addEventListener("click", () => line.remove());
  byId("late-outcomes").prepend(line);
}
