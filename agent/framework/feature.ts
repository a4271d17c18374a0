/**
 * The contract between a node and everything that runs in it. A `Feature` is a manifest: it declares what the feature adds to
 * the command line and to a node, and loads the code only when that is needed. Every `skein` invocation imports all manifests,
 * so a manifest imports types and other declarations only. The core components (mesh, store, API, ...) use the same contract.
 */

import type { BranchState } from '../../api/client/site-switch.ts'
import type { ApiObject } from '../../api/object/object.ts'
import type { ResourceRef } from '../../api/object/resource-ref.ts'
import type { AdmissionPlugin } from '../../api/resource/admission.ts'
import type { Registry } from '../../api/resource/registry.ts'
import type { MetricSample } from '../../api/server/metrics.ts'
import type { Role } from '../../mesh/link/links.ts'
import type { AdminHandler, AdminRegistry, JsonCall } from './admin-rpc.ts'
import type { CommandEntry, CommandGroup } from './command.ts'
import type { DataDirectory } from './data-directory.ts'
import type { Flags } from './flags.ts'
import type { Runnable } from './runnable.ts'
import type { ComponentName, InactiveFeature, NodeStatus } from './status.ts'
import type { RiskCheck, RiskFindings, WarningModules } from './warning.ts'
import type { WarningCollector, WarningSource, WarningStatus } from './warning-collector.ts'

export interface Feature<Needs = never, Gives = unknown, Options extends object = object> {
  /** Unique, in lower case with dashes. A feature in `agent/feature` has its folder's name. */
  name: string
  /** The line of `skein status` that shows how its start went. A line is ready when the last feature that names it has started. */
  readiness?: ComponentName
  /** An agent that keeps crashing holds back the optional features without this field, then `serving`, then `pods`. */
  neededFor?: 'repair' | 'pods' | 'serving'
  /** The commands that it adds to `skein`. */
  commands?: readonly CommandEntry[]
  /** The subcommands that it adds to other commands, by the name of the command. */
  subcommands?: Record<string, () => Promise<Pick<CommandGroup, 'subcommands'>>>
  /** For each hook, imports the module that exports a function of that name. */
  hooks?: { [Name in keyof Hooks]?: () => Promise<Pick<Hooks, Name>> }
  /** Its flags of `skein start`, which are also keys of the configuration file. `start` finds their values in `options`. */
  flags?: Flags<Options>
  /** The `warnings.ts` and `risks.ts` files that define its health warnings. */
  warnings?: WarningModules
  /** Loads its admission plugins. They are in force whether or not the feature runs. */
  admission?(): Promise<{ admissionPlugins(registry: Registry): AdmissionPlugin[] }>
  /**
   * Loads the module that says what puts it in use. A node loads its `start` and its controllers only then. Only for an optional
   * feature that no other one needs, and that reports nothing while it is unused.
   */
  use?(): Promise<{ use(node: never): Use }>
  /** Loads the code that runs in a full peer. */
  load(): Promise<FeatureModule<Needs, Gives>>
  edge: OnEdgeNode
}

/** What puts a feature in use. Once in use, it runs until the agent stops. */
export interface Use {
  /** Whether this node's flags or files already do. */
  isNeeded?: boolean
  /** Include whatever the feature must clean up after its last use, because the agent may restart before that. */
  objects?: readonly UsingObjects[]
  /** If its objects may exist only on a site's branch: the feature also starts when this node switches to one. */
  branch?: BranchState
  /** All of its admin calls. A call waits for the start. */
  calls?: readonly JsonCall<unknown, unknown>[]
  /** All of the `PeerCall`s that it serves. A call waits for the start. */
  peerCalls?: readonly { purpose: string; roles?: readonly Role[] }[]
}

/** Objects in main, not on a site's branch. A custom resource need not be defined yet. */
export interface UsingObjects {
  resource: ResourceRef
  namespace?: string
  name?: string
  /** Called for each new or changed object, which is parsed for it. */
  matches?(object: ApiObject): boolean
}

/** What a feature does on an edge node: the same as on a full peer, or what `note` says. The manual prints the note. */
export type OnEdgeNode =
  | 'same'
  | {
      note: string
      /** In place of the feature's `use`. It finds only the objects that the node may see. */
      use?: Feature['use']
      /** Absent if nothing of the feature runs there. */
      load?(): Promise<FeatureModule<never, unknown>>
    }

/** For a feature that full peers provide to the whole cluster, so that an edge node lacks nothing. */
export const servedByPeers = { note: 'Not needed: full peers provide it.' }

export interface FeatureModule<Needs, Gives> {
  /** Gets what the features before it provide. If it rejects, it leaves nothing running, because it may be called again. */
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
  /** Its handlers for calls from `skein` commands and the dashboard. */
  admin?: readonly AdminHandler[]
  /** Its risks in the whole cluster, for `skein health`. It may ask other nodes. */
  risks?: RiskCheck
  /** Its samples for /metrics. */
  metrics?(): readonly MetricSample[]
  /** Fetches values from other processes before a scrape. It must settle within about a second. */
  refreshMetrics?(): Promise<void>
}

type StatusFields = Partial<Omit<NodeStatus, keyof WarningStatus>>

/** What a feature can learn about all running features of its node. */
export interface RunningNode {
  status(): Promise<NodeStatus>
  readonly warnings: WarningCollector
  risks(): Promise<Required<RiskFindings>>
  metrics(): readonly MetricSample[]
  /** Call it before `metrics`. Never rejects. */
  refreshMetrics(): Promise<void>
  readonly admin: Pick<AdminRegistry, 'call'>
  /** The optional features that do not run, in start order. */
  readonly inactive: readonly InactiveFeature[]
  /** Calls the listener when `inactive` may have changed. Returns the function that unsubscribes. */
  onChange(listener: () => void): () => void
}

/** One line of `skein check`. */
export interface RequirementResult {
  /** What was checked, such as `cgroups`. */
  item: string
  /** `ok`: present. `lack`: missing, and Skein works with the limitation in `cost`. `fail`: Skein cannot work here. */
  state: 'ok' | 'lack' | 'fail'
  /** What was found. */
  found: string
  /** The consequence of a missing requirement. Empty if there is none. */
  cost: string
}

/** What a feature adds to the commands that belong to no feature. Hooks run in the command's process, without a node. */
export interface Hooks {
  /** Its rows of `skein check`. `options` are those that its `start` would get. */
  checkHost(role: Role, options: object): Promise<RequirementResult[]>
  /** Its rows of `skein status`: name, state and text. The status may come from an agent of another release. */
  statusRows(status: NodeStatus): string[][]
  /** Stops sending traffic to the pods. Both uninstall hooks keep all data, and may run twice or for a feature that never ran. */
  uninstallBeforePods(directory: DataDirectory): Promise<void>
  /** Releases what the pods used, while the network still exists. `payload` is undefined if it cannot be unpacked. */
  uninstallAfterPods(directory: DataDirectory, payload: { path(name: string): string } | undefined): Promise<void>
}

/** In the start order of the features. */
export async function loadHooks<Name extends keyof Hooks>(
  features: readonly Feature[],
  name: Name,
): Promise<Hooks[Name][]> {
  const modules = features.flatMap(({ hooks }) => hooks?.[name]?.() ?? []) as Promise<Hooks>[]
  return (await Promise.all(modules)).map((module) => module[name])
}

/** Declares a feature. What it needs and provides is inferred from its `start`. */
export function defineFeature<Needs, Gives, const Edge extends OnEdgeNode, Options extends object = object>(
  feature: Feature<Needs, Gives, Options> & { edge: Edge },
): Omit<Feature<Needs, Gives, Options>, 'edge'> & { edge: Edge } {
  return feature
}
