import type { ApiObject } from '../object/object.ts'
import type { GroupVersionKind } from '../schema/schema.ts'
import type { ClusterView, ResourceDefinition, TransactionDraft, WriteContext } from './definition.ts'
import type { MetricSample } from './metrics.ts'

export interface AdmissionRequest {
  /** `CONNECT`: what is asked of a running pod, node or service; the object is the options of that. */
  operation: 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT'
  definition: ResourceDefinition
  subresource: string
  /** What `object` is where it is not one of the definition's: the options of an exec, an Eviction. */
  kind?: GroupVersionKind
  namespace: string
  name: string
  /** The object as it will be, for admission to change; undefined for DELETE. */
  object: ApiObject | undefined
  /** Undefined for CREATE. */
  current: ApiObject | undefined
  /** Created under the name in the path, by an apply or a PUT: who asks was allowed to `patch` or `update`. */
  isNamed?: boolean
  context: WriteContext
  view: ClusterView
  /** What the client said beside the object. */
  options?: object
  /** Set by who changed the object in the name of users: then all mutate again, with `isReinvoked`, and once. */
  isChanged?: boolean
  isReinvoked?: boolean
  /** What a plugin read and relied on goes in here as preconditions; a change of it makes admission run again. */
  draft: TransactionDraft
}

/**
 * One step of the pipeline, between defaulting and validation. Refuses by throwing ApiError. It runs again from the
 * start on fresh state when a precondition fails, so it must not have effects of its own.
 */
export interface AdmissionPlugin {
  name: string
  /**
   * Mutates deletions too, and is asked about connections and objects of other kinds (`kind`), which are not for the
   * others.
   */
  seesAll?: boolean
  /** Changes the object. Runs before any `validate`. */
  mutate?(request: AdmissionRequest): void | Promise<void>
  /** Looks only. */
  validate?(request: AdmissionRequest): void | Promise<void>
  /** Its lines of /metrics. */
  samples?(): readonly MetricSample[]
}

export class Admission {
  #plugins: AdmissionPlugin[] = []
  #seeingAll: AdmissionPlugin[] = []

  constructor(plugins: AdmissionPlugin[]) {
    for (const plugin of plugins) this.add(plugin)
  }

  /** Behind those already there. Before the first request. */
  add(plugin: AdmissionPlugin): void {
    this.#plugins.push(plugin)
    if (plugin.seesAll) this.#seeingAll.push(plugin)
  }

  /** Upstream: the reinvoker of k8s.io/apiserver/pkg/admission/reinvocation.go. */
  async mutate(request: AdmissionRequest): Promise<void> {
    const isForFew = request.operation === 'DELETE' || isOfAnotherKind(request)
    const plugins = isForFew ? this.#seeingAll : this.#plugins
    await ask(plugins, 'mutate', request)
    if (!request.isChanged) return
    request.isReinvoked = true
    await ask(plugins, 'mutate', request)
  }

  async validate(request: AdmissionRequest): Promise<void> {
    const plugins = isOfAnotherKind(request) ? this.#seeingAll : this.#plugins
    await ask(plugins, 'validate', request)
  }
}

/** One after the other. Most answer at once: to wait for them all the same would cost each write more than they do. */
async function ask(plugins: AdmissionPlugin[], step: 'mutate' | 'validate', request: AdmissionRequest): Promise<void> {
  for (const plugin of plugins) {
    const pending = plugin[step]?.(request)
    if (pending) await pending
  }
}

function isOfAnotherKind({ operation, kind }: AdmissionRequest): boolean {
  return operation === 'CONNECT' || kind !== undefined
}
