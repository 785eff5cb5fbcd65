import type { PendingSends } from "@rollcall/cluster/actors";
import { alarmText, entityFacts, REPAIRS, repairText } from "../../../findings/entity-text.js";
import type { EntityReport, RepairReport, SendRepairReport } from "../../../reports.js";
import { type Access, RequestError } from "../net/access.js";
import { byId, type Child, element, update } from "./dom.js";

/** The node waits up to 9 s for the owner. */
const TIME_LIMIT_MS = 12_000;

interface Named {
  readonly type: string;
  readonly key: string;
}

/** A dialog that shows one entity, and repairs it. */
export class EntityPanel {
  readonly #access: Access;
  readonly #dialog = byId<HTMLDialogElement>("entity");
  readonly #tokenForm = byId("entity-token-form");
  #named: Named | undefined;
  /** What was refused for lack of the token. */
  #refused: (() => Promise<unknown>) | undefined;

  constructor(access: Access) {
    this.#access = access;
    const field = (id: string) => byId<HTMLInputElement>(id);
    document.addEventListener("click", ({ target }) => {
      const { alarm, entity: key, repair, send, type } = (target as Element).closest("button")?.dataset ?? {};
      if (type !== undefined && key !== undefined) this.#open({ type, key });
      else if (repair !== undefined) this.#repair(repair, alarm, send);
    });
    byId("look-up").addEventListener("submit", (event) => {
      event.preventDefault();
      this.#open({ type: field("look-up-type").value, key: field("look-up-key").value });
    });
    this.#tokenForm.addEventListener("submit", (event) => {
      event.preventDefault();
      access.keepToken(field("entity-token").value.trim());
      field("entity-token").value = "";
      if (this.#refused !== undefined) void this.#attempt(this.#refused);
    });
    byId("entity-values").addEventListener("click", () => void this.#attempt(() => this.#load(true)));
    byId("entity-close").addEventListener("click", () => this.#dialog.close());
  }

  /** Asks again if the dialog is open. The outcome of the last repair stays. */
  refresh(): void {
    if (this.#dialog.open) this.#load().catch((error: unknown) => update(byId("entity-facts"), failure(error)));
  }

  #open(named: Named): void {
    this.#named = named;
    update(byId("entity-title"), `${named.type} `, element("bdi", {}, `"${named.key}"`));
    for (const id of ["entity-outcome", "entity-json"]) update(byId(id));
    update(byId("entity-facts"), "Asking its owner…");
    byId<HTMLInputElement>("entity-force").checked = false;
    this.#tokenForm.hidden = true;
    this.#dialog.showModal();
    this.refresh();
  }

  async #load(withValues = false): Promise<void> {
    const named = this.#named;
    const query = new URLSearchParams({ ...named, ...(withValues && { values: "true" }) });
    const report = await this.#access.read<EntityReport>(`entity?${query}`, AbortSignal.timeout(TIME_LIMIT_MS));
    if (named !== this.#named) return;
    update(byId("entity-facts"), factsView(report));
    if (withValues) update(byId("entity-json"), JSON.stringify(report.values ?? {}, undefined, 2));
  }

  #repair(path: string, alarm: string | undefined, send: string | undefined): void {
    const body = {
      ...(this.#named as Named),
      ...(alarm !== undefined && { alarm }),
      ...(send !== undefined && { send }),
    };
    const warning = REPAIRS.find((each) => each.path === path)?.warning?.(body);
    if (warning !== undefined && !confirm(warning)) return;
    const { checked: force } = byId<HTMLInputElement>("entity-force");
    void this.#attempt(async () => {
      const signal = AbortSignal.timeout(TIME_LIMIT_MS);
      const report = await this.#access.post<RepairReport | SendRepairReport>(
        `entity/${path}`,
        { ...body, force },
        signal,
      );
      update(byId("entity-json"));
      this.refresh();
      return repairText(report);
    });
  }

  /** @param act may return a sentence about its outcome */
  async #attempt(act: () => Promise<unknown>): Promise<void> {
    const outcome = byId("entity-outcome");
    this.#tokenForm.hidden = true;
    update(outcome, "Asking its owner…");
    try {
      update(outcome, (await act()) as Child);
    } catch (error) {
      const code = error instanceof RequestError ? error.code : undefined;
      if (code === "READ_ONLY") update(outcome, "This token only reads reports. Enter the full token of the node.");
      else if (code === "UNAUTHORIZED") {
        update(
          outcome,
          this.#access.hasToken ? "The node does not accept this token." : "This needs the token of the node.",
        );
        this.#access.forgetToken();
      } else return update(outcome, failure(error));
      this.#refused = act;
      this.#tokenForm.hidden = false;
      byId("entity-token").focus();
    }
  }
}

function failure(error: unknown): HTMLElement {
  return element(
    "span",
    { class: "bad" },
    error instanceof RequestError ? error.message : "The node does not respond.",
  );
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
      element("button", { type: "button", "data-repair": path, "data-alarm": alarm.name }, text);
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
