/** Objects of one kind, listed in pages and then kept current by a watch. */
import { parseExactJson } from '../../../../../../api/object/long-number.ts'
import type { ApiObject } from '../../../../../../api/object/object.ts'
import { batched, type Live, pause } from '../state/live.ts'
import { type Kind, pathOf } from './kinds.ts'
import { type Query, type RequestError, requestApi, withQuery } from './request.ts'
import { useShared } from './shared.ts'
import { followLines } from './streams.ts'

export interface Selection {
  namespace?: string
  labelSelector?: string
  fieldSelector?: string
  /** Requests the server's Table columns, with only the metadata of each object. */
  asTable?: boolean
}

export interface ServerColumn {
  name: string
  type: string
  /** A column above 0 appears only in `kubectl get -o wide`. */
  priority: number
}

export interface Row {
  /** `NAMESPACE/NAME`. */
  key: string
  object: ApiObject
  /** By the names of the columns. */
  cells: Record<string, string>
}

export interface Collection {
  rows: Row[]
  columns: ServerColumn[]
  isLoading: boolean
  error?: RequestError
}

interface Listed {
  metadata: { resourceVersion?: string; continue?: string }
  items?: ApiObject[]
  columnDefinitions?: ServerColumn[] | null
  rows?: { cells: unknown[]; object: ApiObject }[]
}

/** A small first page arrives quickly and does not delay the view's other requests. */
const firstPageSize = 50
const pageSize = 500
const showEveryMs = 200
const retryMs = 1000
/** The relist interval for kinds that cannot be watched, and for columns whose times change without an event. */
const relistSeconds = 15
const tableForm = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json'

const isAging = ({ name, type }: ServerColumn) =>
  name !== 'Age' && (type === 'date' || name === 'Duration' || name.startsWith('Last '))

class Follower {
  #rows = new Map<string, Row>()
  #columns: ServerColumn[] = []
  /** The resourceVersion at which the watch resumes. Undefined if a list is needed first. */
  #version: string | undefined
  #isLoading = true
  #error: RequestError | undefined
  readonly #showSoon = batched(() => this.#show(), showEveryMs)

  constructor(
    private readonly kind: Kind,
    private readonly selection: Selection,
    private readonly live: Live<Collection>,
    private readonly signal: AbortSignal,
  ) {}

  async run(): Promise<void> {
    while (!this.signal.aborted) {
      try {
        if (this.#version === undefined) await this.#list()
        await this.#watch()
      } catch (error) {
        await this.#fail(error as RequestError)
      }
      await pause(retryMs)
    }
  }

  async #fail(refusal: RequestError): Promise<void> {
    // The shell reports a lost connection, and the watch resumes where it was.
    if (refusal.code === 0) return
    const wasWatching = this.#version !== undefined
    this.#version = undefined
    if (refusal.code === 410) return
    const isLasting = refusal.code === 403 || refusal.code === 404
    // A user who may list but not watch gets periodic lists instead.
    if (isLasting && wasWatching) return pause(2 * retryMs)
    if (isLasting) this.#rows.clear()
    this.#error = refusal
    this.#isLoading = false
    this.#show()
    if (isLasting) await pause(relistSeconds * 1000)
  }

  #request(query: Query) {
    const { namespace, asTable, ...selectors } = this.selection
    const path = withQuery(pathOf(this.kind, { namespace }), { ...selectors, ...query })
    return { path, accept: asTable ? tableForm : 'application/json' }
  }

  async #list(): Promise<void> {
    const rows = new Map<string, Row>()
    if (this.#isLoading) this.#rows = rows
    let page: Listed | undefined
    do {
      const { path, accept } = this.#request({
        limit: page ? pageSize : firstPageSize,
        continue: page?.metadata.continue,
      })
      page = await requestApi<Listed>(path, { accept, signal: this.signal })
      for (const row of this.#rowsOf(page)) rows.set(row.key, row)
      if (this.#isLoading && page.metadata.continue) this.#showSoon()
    } while (page.metadata.continue)
    this.#rows = rows
    this.#version = page.metadata.resourceVersion
    this.#isLoading = false
    this.#error = undefined
    this.#show()
  }

  async #watch(): Promise<void> {
    if (!this.kind.verbs.includes('watch')) {
      this.#version = undefined
      return pause(relistSeconds * 1000)
    }
    const timeoutSeconds = this.#columns.some(isAging) ? relistSeconds : undefined
    const query = { watch: true, allowWatchBookmarks: true, resourceVersion: this.#version, timeoutSeconds }
    await followLines({ kind: 'read', ...this.#request(query) }, this.signal, (line) => {
      const { type, object } = parseExactJson(line) as { type: string; object: ApiObject & Listed }
      this.#version = type === 'ERROR' ? undefined : object.metadata.resourceVersion
      if (type === 'ERROR' || type === 'BOOKMARK') return
      const isTable = this.selection.asTable && object.kind === 'Table'
      for (const row of isTable ? this.#rowsOf(object) : [this.#rowOf(object)]) {
        if (type === 'DELETED') this.#rows.delete(row.key)
        else this.#rows.set(row.key, row)
      }
      this.#showSoon()
    })
    if (timeoutSeconds) this.#version = undefined
  }

  #rowsOf({ items, rows, columnDefinitions }: Listed): Row[] {
    if (columnDefinitions?.length) this.#columns = columnDefinitions
    return rows?.map(({ object, cells }) => this.#rowOf(object, cells)) ?? items?.map((item) => this.#rowOf(item)) ?? []
  }

  #rowOf(listed: ApiObject, values: unknown[] = []): Row {
    const { managedFields: _, ...metadata } = listed.metadata
    const object = { ...listed, apiVersion: this.kind.apiVersion, kind: this.kind.kind, metadata }
    const textOf = (value: unknown) => (value === '<none>' ? '' : String(value ?? ''))
    const cells = Object.fromEntries(this.#columns.map(({ name }, index) => [name, textOf(values[index])]))
    return { key: `${metadata.namespace ?? ''}/${metadata.name}`, object, cells }
  }

  #show(): void {
    const rows = [...this.#rows.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
    this.live.set({ rows, columns: this.#columns, isLoading: this.#isLoading, error: this.#error })
  }
}

/** Without a selection, the collection is empty and no request is made. */
export function useCollection(kind: Kind, selection: Selection | undefined): Collection {
  const key = selection && withQuery(kind.id, { ...selection })
  const first = { rows: [], columns: [], isLoading: selection !== undefined }
  return useShared<Collection>(key, first, (live, signal) => new Follower(kind, selection!, live, signal).run())
}

/** For a field selector. */
export const fieldIs = (field: string, value = ''): string => `${field}=${value.replace(/[\\,=]/g, '\\$&')}`
