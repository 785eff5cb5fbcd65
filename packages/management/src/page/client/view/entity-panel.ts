import type { PendingSends } from "@rollcall/cluster/actors";
import { alarmText, entityFacts, REPAIRS, repairText } from "../../../findings/entity-text.js";
import { keyTitle } from "../../../findings/keys.js";
import { clockTime } from "../../../findings/text.js";
import type { EntityReport, RepairReport, SendRepairReport } from "../../../reports.js";
import { type Access, AccessError, failureText, RequestError, StatusError } from "../net/access.js";
import { byId, type Child, element, update } from "./dom.js";
import { showLateOutcome } from "./late-outcomes.js";

/** The node waits up to 9 s for the owner. */
const TIME_LIMIT_MS = 12_000;

const ASKING = "Asking its owner…";

interface Named {
  readonly type: string;
  readonly key: string;
}

/**
 * The time from opening the dialog to closing it. A response changes the dialog only during the visit that has asked for
 * it, even if the same key is open again.
 */
interface Visit {
  readonly named: Named;
  /** How many refreshes have begun, and which one is shown. Behind a load balancer, they end in any order. */
  readonly refreshes: { begun: number; shown: number };
  /** When the shown facts arrived. */
  readAt?: number;
  /** What the last pressed button does. The outcome and the form for the token belong to this action alone. */
  action?: (newToken?: string) => Promise<void>;
}

/** A dialog that shows one entity, and repairs it. */
export class EntityPanel {
  readonly #access: Access;
  readonly #dialog = byId<HTMLDialogElement>("entity");
  readonly #outcome = byId("entity-outcome");
  readonly #force = byId<HTMLInputElement>("entity-force");
  readonly #tokenForm = byId("entity-token-form");
  readonly #tokenField = byId<HTMLInputElement>("entity-token");
  #visit: Visit | undefined;

  constructor(access: Access) {
    this.#access = access;
    const field = (id: string) => byId<HTMLInputElement>(id);
    document.addEventListener("click", ({ target }) => {
      const button = (target as Element).closest("button");
      const { alarm, entity: key, repair, send, task, type } = button?.dataset ?? {};
      if (type !== undefined && key !== undefined) return this.#open({ type, key });
      if (button === null || this.#visit === undefined) return;
      if (button.id === "entity-values") this.#showValues(this.#visit);
      else if (repair !== undefined) {
        const part = { ...(alarm !== undefined && { alarm }), ...(send !== undefined && { send }) };
        this.#repair(this.#visit, repair, part, button.textContent, task);
      }
    });
    byId("look-up").addEventListener("submit", (event) => {
      event.preventDefault();
      this.#open({ type: field("look-up-type").value, key: field("look-up-key").value });
    });
    this.#tokenForm.addEventListener("submit", (event) => {
      event.preventDefault();
      void this.#visit?.action?.(this.#tokenField.value.trim());
    });
    byId("entity-close").addEventListener("click", () => this.#dialog.close());
    // Unlike `close`, this event comes at once, so no response can slip in between.
    this.#dialog.addEventListener("beforetoggle", ({ newState }) => {
      if (newState === "closed") this.#clear();
    });
  }

  /** Asks for the facts again if the dialog is open. If that fails, the last facts stay, and are marked as old. */
  refresh(): void {
    const visit = this.#visit;
    // Requests that wait for a slow owner would pile up, and take all connections that the browser allows.
    if (visit !== undefined && visit.refreshes.shown === visit.refreshes.begun) void this.#refresh(visit);
  }

  #open(named: Named): void {
    this.#clear();
    this.#visit = { named, refreshes: { begun: 0, shown: 0 } };
    update(byId("entity-title"), `${named.type} `, element("bdi", {}, `"${named.key}"`));
    update(byId("entity-age"), ASKING);
    this.#dialog.showModal();
    this.refresh();
  }

  #clear(): void {
    this.#visit = undefined;
    for (const id of ["entity-facts", "entity-json"]) update(byId(id));
    this.#force.checked = false;
    this.#say(undefined);
  }

  async #refresh(visit: Visit): Promise<void> {
    const number = ++visit.refreshes.begun;
    const result = await settled(this.#read(visit.named));
    if (visit !== this.#visit || number < visit.refreshes.shown) return;
    visit.refreshes.shown = number;
    if ("report" in result) {
      visit.readAt = Date.now();
      update(byId("entity-facts"), factsView(result.report));
      update(byId("entity-age"), element("span", { class: "quiet" }, `Read at ${clockTime(visit.readAt)}`));
    } else {
      const old =
        visit.readAt === undefined ? "" : `These facts are old: they were read at ${clockTime(visit.readAt)}. `;
      // The dialog covers the headline, which has the likely cause.
      const cause = document.querySelector("#verdict .critical .what")?.textContent;
      update(byId("entity-age"), bad(old + failureText(result.error) + (cause ? ` At the same time: ${cause}` : "")));
    }
  }

  /** The values are read once for each press of the button, because the node logs each read as a warning. */
  #showValues(visit: Visit): void {
    const action = async (newToken?: string) => {
      this.#say(ASKING);
      const result = await settled(this.#read({ ...visit.named, values: "true" }, newToken));
      if (this.#visit?.action !== action) return;
      if ("error" in result) return this.#sayFailure(result.error, failureText(result.error));
      this.#say(undefined);
      const age = `These values were read at ${clockTime(Date.now())}, and are not refreshed. Press "Show values" to read them again.`;
      update(
        byId("entity-json"),
        element("p", { class: "unsure" }, age),
        element("pre", {}, JSON.stringify(result.report.values ?? {}, undefined, 2)),
      );
      this.refresh();
    };
    visit.action = action;
    void action();
  }

  /**
   * @param label of the button, which names the repair if its failure is shown outside the dialog
   * @param task the name of the task for which the alarm stands
   */
  #repair(visit: Visit, path: string, part: { alarm?: string; send?: string }, label: string, task?: string): void {
    const body = { ...visit.named, ...part };
    const warning = REPAIRS.find((each) => each.path === path)?.warning?.({ ...body, task });
    if (warning !== undefined && !confirm(warning)) return;
    const action = async (newToken?: string) => {
      this.#say(ASKING);
      const result = await settled(
        this.#access.post<RepairReport | SendRepairReport>(
          `entity/${path}`,
          { ...body, force: this.#force.checked },
          AbortSignal.timeout(TIME_LIMIT_MS),
          newToken,
        ),
      );
      const isAwaited = this.#visit?.action === action;
      if ("error" in result) {
        const text = repairFailureText(result.error);
        if (isAwaited) this.#sayFailure(result.error, text);
        else showLateOutcome(`${label}, ${keyTitle(body.type, body.key)}: `, bad(text));
      } else {
        const text = repairText({ ...result.report, task });
        if (isAwaited) this.#say(text);
        else showLateOutcome(text);
        if (visit === this.#visit) update(byId("entity-json"));
      }
      // A refresh that is under way may have read the facts before the repair.
      if (visit === this.#visit) await this.#refresh(visit);
    };
    visit.action = action;
    void action();
  }

  #read(query: Named & { values?: "true" }, newToken?: string): Promise<EntityReport> {
    const route = `entity?${new URLSearchParams({ ...query })}`;
    return this.#access.read(route, AbortSignal.timeout(TIME_LIMIT_MS), newToken);
  }

  #say(outcome: Child): void {
    update(this.#outcome, outcome);
    this.#tokenForm.hidden = true;
    this.#tokenField.value = "";
  }

  /** Also asks for a token, if another one would help. */
  #sayFailure(error: unknown, text: string): void {
    this.#say(bad(text));
    if (!(error instanceof AccessError) || error.token === "unset") return;
    this.#tokenForm.hidden = false;
    this.#tokenField.focus();
  }
}

/** Lets the caller check once, for a report and an error alike, whether the dialog still waits for the response. */
function settled<Report>(request: Promise<Report>): Promise<{ report: Report } | { error: unknown }> {
  return request.then(
    (report) => ({ report }),
    (error: unknown) => ({ error }),
  );
}

function repairFailureText(error: unknown): string {
  const isFromNode = error instanceof RequestError && !(error instanceof StatusError);
  return failureText(error) + (isFromNode ? "" : " The repair may have been made, so check the facts of the key.");
}

function bad(text: string): HTMLElement {
  return element("span", { class: "bad" }, text);
}

function sendButtons({ id, isRejected }: PendingSends): Child {
  if (id === undefined) return undefined;
  const button = (path: string, text: string) =>
    element("button", { type: "button", "data-repair": path, "data-send": id }, text);
  const deliver = button("deliver-send", isRejected ? "Deliver again" : "Deliver now");
  return element("span", { class: "actions" }, deliver, button("drop-send", "Drop"));
}

function factsView(report: EntityReport): HTMLElement {
  const row = (key: string, name: string, ...content: Child[]) =>
    element(
      "div",
      { "data-key": key, class: "fact" },
      element("dt", { class: "quiet" }, name),
      element("dd", {}, ...content),
    );
  const alarms = report.alarms.map((alarm) => {
    const button = (path: string, text: string) =>
      element(
        "button",
        { type: "button", "data-repair": path, "data-alarm": alarm.name, "data-task": alarm.task?.name },
        text,
      );
    const buttons = element(
      "span",
      { class: "actions" },
      button("fire-alarm", alarm.task ? "Run again" : "Fire now"),
      button("delete-alarm", "Delete"),
    );
    return row(
      `alarm ${alarm.name}`,
      alarm.task ? "Task" : "Alarm",
      element("bdi", {}, `"${alarm.task?.name ?? alarm.name}"`),
      ` ${alarmText(alarm)}`,
      buttons,
    );
  });
  const facts = [...Map.groupBy(entityFacts(report), ([name]) => name).values()].flatMap((lines) =>
    lines.map(([name, text, sends], at) => row(`${name} ${sends?.id ?? at}`, name, text, sends && sendButtons(sends))),
  );
  return element("dl", {}, ...facts, ...alarms);
}
