/** The types of the API group history.skein.local. This file imports nothing, so that browser code can use it. */

export const historyGroup = 'history.skein.local'
export const historyApiVersion = `${historyGroup}/v1`
export const historyPath = `/apis/${historyApiVersion}`

/** A point in the history. */
export type Moment = { revision: number } | { timeMs: number }

/** The objects that a query covers. An empty scope means the whole cluster. */
export interface Scope {
  /** As `deployment/web` or `deployments.apps/web`. */
  objects?: string[]
  namespace?: string
  selector?: string
}

export interface ObjectName {
  /** `deployments.apps`. */
  resource: string
  namespace: string
  name: string
}

/** `deployments.apps shop/web`. */
export function nameText({ resource, namespace, name }: ObjectName): string {
  return `${resource} ${namespace === '' ? name : `${namespace}/${name}`}`
}

/** How an object differs between two moments. */
export interface ObjectDiff extends ObjectName {
  change: 'created' | 'changed' | 'deleted'
  /** YAML; each line begins with `- `, `+ ` or two blanks. */
  lines: string[]
  /** Why there are no lines. */
  note?: string
}

export interface ShownOperation {
  revision: number
  time: string
  user: string
  /** The node that received the request. */
  node: string
  /** What was done: `scale deployments/scale shop/web`, `undo 4711`. */
  message: string
  /** Why, in its author's words. */
  reason?: string
  /** The client's name, such as `kubectl apply` or `helm`. */
  tool?: string
  /** The same for all operations of one command. */
  session?: string
  /** What Flux or Argo CD was applying. */
  commit?: string
  /** Absent if the operation is about several objects or none. */
  object?: ObjectName
  /** The revision that triggered this controller operation. */
  cause?: number
}

/** A line of the log: an operation, and how much controllers did because of it. */
export interface LoggedOperation extends ShownOperation {
  /** The number of matching controller operations that it caused. */
  loops: number
}

/** Its name is its revision. Lists and watches count `loops`; a get gives `status`. */
export interface Operation {
  apiVersion: string
  kind: 'Operation'
  metadata: { name: string; uid: string; resourceVersion: string; creationTimestamp: string }
  spec: ShownOperation & { loops?: number }
  status?: { changes: ObjectDiff[] }
}

export interface ComparisonSpec extends Scope {
  from: Moment
  /** Default: now. */
  to?: Moment
  /** With the values of Secrets. */
  secrets?: boolean
}

export interface ComparisonStatus {
  changes: ObjectDiff[]
}

export interface ExplanationSpec {
  /** As `pod/web-7f`. */
  object: string
  namespace?: string
}

export interface Sentence {
  text: string
  /** 0 for an event. 1 for a cause of the preceding sentence of depth 0. */
  depth: number
  /** The present state, or what to do about it. Absent for crashes and changes. */
  part?: 'state' | 'action'
  /** Within the state: the sentence is a cause of the nearest preceding sentence with a lower level. */
  level?: number
  /** The revision of the operation that it describes. */
  revision?: number
  /** The last log lines of the crash that it describes, without control characters. */
  lines?: string[]
}

export interface ExplanationStatus {
  sentences: Sentence[]
}

/** One of `revision`, `last` and `to`. */
export interface ReversalSpec {
  /** Undo this operation. */
  revision?: number
  /** With `revision`: and all others of the same command. */
  command?: boolean
  /** Undo the user's last command, within `namespace` if that is given. */
  last?: boolean
  /** Restore `objects`, or else `namespace`, to this state. */
  to?: Moment
  namespace?: string
  objects?: string[]
  /** The data of volumes and snapshots may be deleted, and so may objects with finalizers of other controllers. */
  discardData?: boolean
  reason?: string
  /** The `digest` of a dry run. Nothing is done if the changes would now be different. */
  digest?: string
}

export interface Obstacle extends ObjectName {
  message: string
}

export interface ReversalStatus {
  /** The operation's message in the log, such as `undo 4711`. */
  message: string
  changes: ObjectDiff[]
  /** Conflicts and refusals. If there are any, nothing was changed. */
  obstacles: Obstacle[]
  /** One message for each object that is not restored exactly, or is left in place. */
  notes: string[]
  /** Present when the changes are only a part of what was asked for: what is left, and what to do. Also in `notes`. */
  unfinished?: Obstacle[]
  digest: string
  /** The revision that was written. Absent after a dry run or with obstacles. */
  revision?: number
}
