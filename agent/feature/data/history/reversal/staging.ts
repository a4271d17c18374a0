import type { ApiObject } from '../../../../../api/object/object.ts'
import type { AdmissionRequest } from '../../../../../api/resource/admission.ts'
import { objectKey, resourcePrefix } from '../../../../../api/resource/cache/key.ts'
import type { ClusterView, TransactionDraft, WriteContext } from '../../../../../api/resource/definition.ts'
import type { Registry } from '../../../../../api/resource/registry.ts'
import { maxTransactionBytes } from '../../../../../mesh/store/store.ts'
import { nameOf, parsedObject } from '../model/stored-object.ts'

/** The overhead of a change, for its key and its preconditions. */
const changeBytes = 600

/**
 * Runs writes through the API without committing them. Each is admitted as if the earlier ones had happened, and
 * together they form one transaction.
 */
export class Staging {
  /** Pass it to the API's verbs together with `context`. Each object may be written once. */
  readonly registry: Registry
  readonly context: WriteContext
  /** More was written than `draft` holds. */
  isFull = false
  readonly #preconditions = new Map<string, number>()
  readonly #changes = new Map<string, TransactionDraft['changes'][number]>()
  #bytes = 0
  /** By the prefix of their resource, then by key; undefined: deleted. */
  readonly #objects = new Map<string, Map<string, ApiObject | undefined>>()

  constructor(real: Registry, context: WriteContext) {
    // The verbs skip their commit in a dry run, which would stage nothing. So only admission and webhooks see the flag.
    this.context = { ...context, isStaged: true, dryRun: false }
    const view = this.#viewOver(real.view())
    const own: Partial<Record<string | symbol, unknown>> = {
      view: () => view,
      commit: async (draft: TransactionDraft) => {
        this.#add(draft)
        return { revision: 0, timeMs: 0 }
      },
      admission: {
        mutate(request: AdmissionRequest) {
          request.context = { ...request.context, dryRun: context.dryRun }
          return real.admission.mutate(request)
        },
        validate: (request: AdmissionRequest) => real.admission.validate(request),
      },
    }
    // A proxy, so that the registry's normal write path needs no checks for staging.
    this.registry = new Proxy(real, {
      get(_, name) {
        const member = own[name] ?? Reflect.get(real, name)
        return typeof member === 'function' ? member.bind(real) : member
      },
    })
  }

  /** The first writes, as many as fit into one transaction. */
  get draft(): TransactionDraft {
    const preconditions = [...this.#preconditions].map(([key, revision]) => ({ key, revision }))
    return { preconditions, changes: [...this.#changes.values()] }
  }

  #add({ preconditions, changes }: TransactionDraft): void {
    for (const { key, value } of changes) {
      if (!this.#changes.has(key)) this.#bytes += changeBytes + (value?.byteLength ?? 0)
      if (nameOf(key) !== undefined) this.#below(`${key.split('/', 3).join('/')}/`).set(key, parsedObject(value))
    }
    this.isFull ||= this.#bytes > maxTransactionBytes
    if (this.isFull) return
    // A key that an earlier write of this transaction changed needs no precondition.
    for (const { key, revision } of preconditions) {
      if (!this.#changes.has(key) && !this.#preconditions.has(key)) this.#preconditions.set(key, revision)
    }
    for (const change of changes) this.#changes.set(change.key, change)
  }

  #below(prefix: string): Map<string, ApiObject | undefined> {
    const objects = this.#objects.get(prefix) ?? new Map()
    this.#objects.set(prefix, objects)
    return objects
  }

  #viewOver(real: ClusterView): ClusterView {
    const stagedOf = (ref: Parameters<ClusterView['list']>[0]) => this.#below(resourcePrefix(ref))
    return {
      get nowMs() {
        return real.nowMs
      },
      get(ref, namespace, name) {
        const key = objectKey(ref, namespace, name)
        if (!stagedOf(ref).has(key)) return real.get(ref, namespace, name)
        const object = stagedOf(ref).get(key)
        return object && { object, key, revision: 0 }
      },
      list(ref, namespace) {
        const staged = stagedOf(ref)
        const isUntouched = ({ metadata }: ApiObject) =>
          !staged.has(objectKey(ref, metadata.namespace ?? '', metadata.name!))
        const isAsked = (object?: ApiObject): object is ApiObject =>
          object !== undefined && (!namespace || object.metadata.namespace === namespace)
        return [...real.list(ref, namespace).filter(isUntouched), ...[...staged.values()].filter(isAsked)]
      },
      index(ref, valuesOf) {
        const taken = new Set([...stagedOf(ref).values()].flatMap((object) => (object ? valuesOf(object) : [])))
        const present = real.index(ref, valuesOf)
        return { has: (value) => taken.has(value) || present.has(value) }
      },
    }
  }
}
