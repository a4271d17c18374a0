import { CommandError } from '../../../../framework/command.ts'
import type { History, ShowRequest } from '../api/root-history.ts'
import type { LogAnswer, LogRequest } from '../query/queries.ts'
import {
  type ComparisonSpec,
  type ComparisonStatus,
  type ExplanationSpec,
  type ExplanationStatus,
  historyApiVersion,
  historyPath,
  type LoggedOperation,
  type Operation,
  type ReversalSpec,
  type ReversalStatus,
} from '../shared/kinds.ts'
import type { ApiTransport } from './api-transports.ts'

interface OperationList {
  metadata: { resourceVersion: string; continue?: string }
  items: { spec: LoggedOperation }[]
}

/** Queries the history API, which shows each user only the objects that the user may read. */
export class ApiHistory implements History {
  constructor(
    private readonly api: ApiTransport,
    readonly exported: History['exported'],
  ) {}

  async log(request: LogRequest): Promise<LogAnswer & { revision: string }> {
    const path = await this.#listPath(request)
    const operations: LoggedOperation[] = []
    let revision: string | undefined
    for (let next = ''; ;) {
      const { items, metadata } = await this.#json<OperationList>(
        `${path}&limit=${request.limit - operations.length}&continue=${next}`,
      )
      operations.push(...items.map(({ spec }) => spec))
      revision ??= metadata.resourceVersion
      next = metadata.continue ?? ''
      if (next === '' || items.length === 0 || operations.length >= request.limit) {
        return { operations, revision, goOnBefore: Number(next) || undefined }
      }
    }
  }

  async *follow(request: LogRequest) {
    let { operations, revision } = await this.log(request)
    yield* operations.reverse()
    const path = `${await this.#listPath(request)}&watch=true&allowWatchBookmarks=true`
    // The server ends each watch after a time.
    for (;;) {
      for await (const line of this.api.request(`${path}&resourceVersion=${revision}`)) {
        const { type, object } = JSON.parse(line)
        if (type === 'ERROR') throw new CommandError(object.message)
        revision = object.metadata.resourceVersion
        if (type === 'ADDED') yield object.spec as LoggedOperation
      }
    }
  }

  async *show({ revision, secrets }: ShowRequest) {
    const { spec, status } = await this.#json<Operation>(`${historyPath}/operations/${revision}?secrets=${secrets}`)
    yield* [spec, ...status!.changes]
  }

  async *diff(spec: ComparisonSpec) {
    yield* (await this.#create<ComparisonStatus>('Comparison', spec)).changes
  }

  why = (spec: ExplanationSpec) => this.#create<ExplanationStatus>('Explanation', spec)
  reverse = (spec: ReversalSpec, dryRun: boolean) =>
    this.#create<ReversalStatus>('Reversal', spec, dryRun ? '?dryRun=All' : '')

  async #listPath(request: LogRequest): Promise<string> {
    const { objects = [], selector, author: user, before, sinceMs, isAll } = request
    const since = sinceMs === undefined ? undefined : new Date(Math.max(0, sinceMs)).toISOString()
    const fields = {
      namespace: await this.#namespaceOf(request),
      selector,
      user,
      before,
      since,
      loops: isAll ? 'each' : 'folded',
    }
    const terms = [...Object.entries(fields), ...objects.map((object) => ['object', object])]
      .filter(([, value]) => value !== undefined)
      .map(([field, value]) => `spec.${field}=${String(value).replaceAll(/[\\,=]/g, '\\$&')}`)
    return `${historyPath}/operations?fieldSelector=${encodeURIComponent(terms.join())}`
  }

  /** As in kubectl, named objects default to the namespace of the current context. */
  async #namespaceOf({ namespace, object, objects = [] }: { namespace?: string; object?: string; objects?: string[] }) {
    if (namespace !== undefined || (object === undefined && objects.length === 0)) return namespace
    return this.api.namespace()
  }

  async #json<Answer>(path: string, body?: string): Promise<Answer> {
    return JSON.parse((await Array.fromAsync(this.api.request(path, body))).join('\n'))
  }

  async #create<Status>(
    kind: string,
    spec: ComparisonSpec | ExplanationSpec | ReversalSpec,
    query = '',
  ): Promise<Status> {
    const body = JSON.stringify({
      apiVersion: historyApiVersion,
      kind,
      spec: { ...spec, namespace: await this.#namespaceOf(spec) },
    })
    const path = `${historyPath}/${kind.toLowerCase()}s${query}`
    return (await this.#json<{ status: Status }>(path, body)).status
  }
}
