import type { OwnSeat, SettingsReply } from "$api";

import { textIn } from "../../lib/input";
import { t } from "../../lib/messages";
import type { App } from "../../model/app.svelte";
import { keepDraft } from "../../model/draft.svelte";
import { followSettings, type SettingsModel } from "../../model/settings.svelte";

/** Input for this operator's seat in a new cluster, kept as a draft. The name in the settings is the default. */
export class OwnSeatInput {
  listen = $state("");
  address = $state("");
  relay = $state("");
  #nickname = $state<string | null>(null);
  readonly #settings: SettingsModel;
  readonly #app: App;
  /** Deletes the draft of a form that was sent. */
  readonly forget: () => void;

  constructor(app: App) {
    this.#app = app;
    this.#settings = followSettings(app);
    this.forget = keepDraft(
      app,
      "seat",
      () => ({ nickname: this.#nickname, listen: this.listen, address: this.address, relay: this.relay }),
      (draft) => {
        this.#nickname = draft.nickname;
        this.listen = draft.listen;
        this.address = draft.address;
        this.relay = draft.relay;
      },
    );
  }

  get nickname(): string {
    return this.#nickname ?? this.#settings.reply?.settings.nickname ?? "";
  }

  set nickname(nickname: string) {
    this.#nickname = nickname;
  }

  get busy(): boolean {
    return this.#settings.busy;
  }

  /** Gives the name to a node without a cluster. If that fails, the step for the name stays open. */
  async keepName(): Promise<void> {
    const { nickname } = this.seat;
    if (this.#app.node.hasClusters || nickname === this.#settings.reply?.settings.nickname) return;
    await this.#settings.change({ nickname });
  }

  /** What the other operators of a new cluster see of this node. Empty until the node has replied. */
  get announcement(): string {
    const seen = this.#settings.reply?.operators_see ?? "";
    return seen === "" ? "" : `${seen} ${t("disclosure.turnOff")}`;
  }

  /** Whether a cluster can be planned for a network. Nodes of earlier versions do not tell. */
  canPlan(network: string): boolean {
    const { networks = [network] }: Partial<SettingsReply> = this.#settings.reply ?? {};
    return networks.includes(network);
  }

  /** Missing input; `null` if it is complete. */
  get missing(): string | null {
    return this.nickname.trim() === "" ? t("forming.needsNickname") : null;
  }

  get seat(): OwnSeat {
    return {
      nickname: this.nickname.trim(),
      listen: textIn(this.listen),
      address: textIn(this.address),
      relay: textIn(this.relay),
    };
  }
}
