// The steps of the wizard that migrates an existing validator. It needs a beacon node before the plan, so its first
// steps differ from the node's own list. They replace as many steps as they add, so the later ones keep their numbers.

import type { NodeView, SetupStep, SetupStepKind } from "$api";

import { t } from "../../lib/messages";
import type { ExistingRoute } from "../../lib/router";

export type ListedStep = Omit<SetupStep, "kind"> & { kind: SetupStepKind | "validator" };
export type WizardStep = "clients" | "validator" | "plan";

export function wizardStep({ way, page }: ExistingRoute): WizardStep {
  if (page === "beacon") return "clients";
  return way === "consolidate" || page === "plan" ? "plan" : "validator";
}

/** Whether the node can look a validator up. */
export function followsChain(view: NodeView | null): boolean {
  return view?.beacons.some(({ state }) => state === "ready") === true;
}

/** Puts the node's `steps` in the wizard's order. The name is asked for as part of the plan. */
export function wizardSteps(
  steps: readonly SetupStep[],
  { hasValidator, needsDeposit }: { hasValidator: boolean; needsDeposit: boolean },
): ListedStep[] {
  const validator: ListedStep = {
    kind: "validator",
    state: hasValidator ? "done" : "later",
    title: t("existing.step"),
    text: "",
    waiting_for: [],
    can_skip: false,
    command: null,
  };
  const later = steps.filter(
    ({ kind }) => kind !== "clients" && kind !== "name" && (needsDeposit || kind !== "deposit"),
  );
  return [...steps.filter(({ kind }) => kind === "clients"), validator, ...later];
}
