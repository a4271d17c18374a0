/**
 * The contract between a node and everything that runs in it. A `Feature` is a manifest: it declares what the feature adds to
 * the command line and to a node, and loads the code only when that is needed. Every `skein` invocation imports all manifests,
 * so a manifest imports types and other declarations only. The core components (mesh, store, API, ...) use the same contract.
 */

import type { MetricSample } from '../../api/server/metrics.ts'
import type { AdminHandler, AdminRegistry } from './admin-rpc.ts'
import type { CommandEntry } from './command.ts'
import type { Flags } from './flags.ts'
import type { Runnable } from './runnable.ts'
import type { SettingsModule } from './settings-checks.ts'
import type { ComponentName, NodeStatus } from './status.ts'
import type { WarningModules } from './warning.ts'
import type { WarningCollector, WarningSource, WarningStatus } from './warning-collector.ts'

export interface Feature<Needs = never, Gives = unknown, Options extends object = object> {
  /** Unique, in lower case with dashes. A feature in `agent/feature` has its folder's name. */
  name: string
  /** The line of `skein status` that shows how its start went. A line is ready when the last feature that names it has started. */
  readiness?: ComponentName
  /** The commands that it adds to `skein`. */
  commands?: readonly CommandEntry[]
  /** Its flags of `skein start`, which are also keys of the configuration file. `start` finds their values in `options`. */
  flags?: Flags<Options>
  /** Imports the `settings.ts` that declares its ConfigMaps, Secrets and annotations, so that writes to them are validated. */
  settings?: () => Promise<SettingsModule>
  /** The `warnings.ts` files that define its health warnings. */
  warnings?: WarningModules
  /** Loads the code that runs in a node. */
  load(): Promise<FeatureModule<Needs, Gives>>
}

export interface FeatureModule<Needs, Gives> {
  /** Gets what the features before it provide. Rejects when it cannot start, and leaves nothing running then. */
  start: (node: Needs) => Promise<Started<Gives>>
}

/** A running feature. Its `warnings` are shown in status, alerts, metrics and the dashboard. */
export type Started<Gives = unknown> = WarningSource & {
  /** What it provides to the features that start after it. */
  gives?: Gives
  /** Its background work: on every node, on the leader, or on one node chosen without a leader. */
  runnables?: readonly Runnable[]
  /** Features stop in the reverse order of their start. */
  stop?(): Promise<void>
  /** Its fields of `skein status`. */
  status?(): StatusFields | Promise<StatusFields>
  /** Its handlers for calls from `skein` commands on this machine. */
  admin?: readonly AdminHandler[]
  /** Its samples for /metrics. */
  metrics?(): readonly MetricSample[]
}

type StatusFields = Partial<Omit<NodeStatus, keyof WarningStatus>>

/** What a feature can learn about all running features of its node. */
export interface RunningNode {
  status(): Promise<NodeStatus>
  readonly warnings: WarningCollector
  metrics(): readonly MetricSample[]
  readonly admin: Pick<AdminRegistry, 'call'>
}

/** Declares a feature. What it needs and provides is inferred from its `start`. */
export function defineFeature<Needs, Gives, Options extends object = object>(
  feature: Feature<Needs, Gives, Options>,
): Feature<Needs, Gives, Options> {
  return feature
}

/** Features in start order. The compiler checks that each one needs only what those before it provide. */
export class FeatureList<Initial, Provided> {
  readonly features: readonly Feature[]

  private constructor(features: readonly Feature[]) {
    this.features = features
  }

  static of<Initial>(): FeatureList<Initial, Initial> {
    return new FeatureList([])
  }

  with<Gives, Options extends object>(
    next: Feature<Provided & { options: NoInfer<Options> }, Gives, Options>,
  ): FeatureList<Initial, Provided & Gives> {
    return new FeatureList([...this.features, next])
  }
}
