import type { ChangeSettingsRequest, FoundBeacon, NodeSettings, SettingsReply, UiError } from "$api";

import type { Backend } from "../backend/backend";
import { asUiError } from "../backend/errors";
import type { App } from "./app.svelte";

/** A request that changes nothing, because `null` leaves a setting as it is. */
const UNCHANGED: Omit<ChangeSettingsRequest, "cluster"> = {
  beacon_nodes: null,
  nickname: null,
  time_servers: null,
  listen: null,
  peers: null,
  relays: null,
  metrics: null,
};

/** A screen's copy of the settings of the node, or of one cluster. The async methods return whether they succeeded. */
export class SettingsModel {
  reply = $state.raw<SettingsReply | null>(null);
  error = $state.raw<UiError | null>(null);
  busy = $state(false);
  /** Whether the last change succeeded. */
  saved = $state(false);
  readonly hasExecutionClient = $derived(this.isSet("execution_client"));

  /** `cluster` is the id of the cluster whose settings to edit, or `null` for the node's own. */
  constructor(
    readonly backend: Backend,
    readonly cluster: string | null = null,
  ) {}

  /** Whether a command-line flag overrides this setting. */
  isGiven(name: keyof NodeSettings): boolean {
    return this.reply?.command_line.includes(name) ?? false;
  }

  /** Whether an optional setting has a value, either saved or from the command line. */
  isSet(name: "execution_client" | "obol_api"): boolean {
    return (this.reply?.settings[name] ?? null) !== null || this.isGiven(name);
  }

  /**
   * Returns the execution client to suggest along with a discovered beacon node, unless the user has already set one.
   */
  executionOffer(found: FoundBeacon): string | undefined {
    if (this.reply === null || this.hasExecutionClient) return undefined;
    return found.execution_client;
  }

  /** Saves the beacon nodes, and the execution client if none is set yet. */
  useClients(beaconNodes: string[], executionClient?: string): Promise<boolean> {
    if (executionClient === undefined || this.hasExecutionClient) return this.change({ beacon_nodes: beaconNodes });
    return this.change({ beacon_nodes: beaconNodes, execution_client: executionClient });
  }

  load(): Promise<boolean> {
    return this.#run(() => this.backend.call("settings", { cluster: this.cluster }), { isChange: false });
  }

  change(change: Partial<ChangeSettingsRequest>): Promise<boolean> {
    return this.#run(() => this.backend.call("change_settings", { ...UNCHANGED, ...change, cluster: this.cluster }), {
      isChange: true,
    });
  }

  async #run(work: () => Promise<SettingsReply>, { isChange }: { isChange: boolean }): Promise<boolean> {
    this.busy = true;
    this.saved = false;
    this.error = null;
    try {
      this.reply = await work();
      this.saved = isChange;
      return true;
    } catch (thrown) {
      this.error = asUiError(thrown);
      return false;
    } finally {
      this.busy = false;
    }
  }
}

/** Loads the node's settings when a screen opens, and after each reconnect. */
export function followSettings(app: App): SettingsModel {
  const settings = new SettingsModel(app.backend);
  $effect(() => {
    if (app.node.connected) void settings.load();
  });
  return settings;
}
