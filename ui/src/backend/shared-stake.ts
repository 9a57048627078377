import type { SafeMessage } from "$api";

/** Plan of a shared stake as this computer has it, whatever a server reports. */
export type AppPlan = {
  confirmed: boolean;
  /** Whether the server has another plan than the confirmed one. */
  differs: boolean;
  safe: string;
  validator: string;
  chain_id: number;
  network: string;
  threshold: number;
  risk: string;
  members: { wallet: string; part_wei: string; own: boolean }[];
  /** Abbreviated new owners that the member has not pasted on this computer. */
  wallets_to_confirm: string[];
};

/** Safe and validator come from a friend, and the wallet's address from the wallet. */
export type PlanConfirmation = { cluster: string; chain_id: number; safe: string; validator: string; wallet: string };

/** The app's part in a shared stake. */
export interface SharedStakeShell {
  /** Opens the page for the wallet, as for a transaction. */
  sign(message: SafeMessage): Promise<{ signature: string | null }>;
  /** `null` if the cluster has no shared stake. */
  plan(cluster: string): Promise<AppPlan | null>;
  confirm(confirmation: PlanConfirmation): Promise<AppPlan>;
}
