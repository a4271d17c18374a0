import { startProgram } from '../../../../../mesh/program/program.ts'
import { linesOf } from '../../../../framework/admin-socket/client.ts'
import { CommandError } from '../../../../framework/command.ts'
import { isObstacleWarning } from '../api/obstacle-warning.ts'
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

interface OperationList {
  metadata: { resourceVersion: string; continue?: string }
  items: { spec: LoggedOperation }[]
}

/** Queries the history API through kubectl, which supports every kind of connection and authentication. */
export class KubectlHistory implements History {
  constructor(
    private readonly flags: readonly string[],
    private readonly warn: (text: string) => void,
  ) {}

  async log(request: LogRequest): Promise<LogAnswer & { revision: string }> {
    const path = await this.#listPath(request)
    const operations: LoggedOperation[] = []
    let revision: string | undefined
    for (let next = ''; ; ) {
      const { items, metadata } = await this.#get<OperationList>(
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
      for await (const line of this.#lines(['get', '--raw', `${path}&resourceVersion=${revision}`])) {
        const { type, object } = JSON.parse(line)
        if (type === 'ERROR') throw new CommandError(object.message)
        revision = object.metadata.resourceVersion
        if (type === 'ADDED') yield object.spec as LoggedOperation
      }
    }
  }

  async *show({ revision, secrets }: ShowRequest) {
    const { spec, status } = await this.#get<Operation>(`${historyPath}/operations/${revision}?secrets=${secrets}`)
    yield* [spec, ...status!.changes]
  }

  async *diff(spec: ComparisonSpec) {
    yield* (await this.#create<ComparisonStatus>('Comparison', spec)).changes
  }

  why = (spec: ExplanationSpec) => this.#create<ExplanationStatus>('Explanation', spec)
  reverse = (spec: ReversalSpec, dryRun: boolean) =>
    this.#create<ReversalStatus>('Reversal', spec, dryRun ? '?dryRun=All' : '')

  exported(): never {
    throw new CommandError('the history can be exported only on a node: sudo skein log --export DIRECTORY')
  }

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
    return (
      (await this.#text(['config', 'view', '--minify', '--output=jsonpath={.contexts[0].context.namespace}'])) ||
      undefined
    )
  }

  async #get<Answer>(path: string): Promise<Answer> {
    return JSON.parse(await this.#text(['get', '--raw', path]))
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
    return JSON.parse(await this.#text(['create', '--raw', path, '--filename=-'], body)).status
  }

  async #text(words: string[], input?: string): Promise<string> {
    return (await Array.fromAsync(this.#lines(words, input))).join('\n')
  }

  async *#lines(words: string[], input?: string): AsyncGenerator<string> {
    const kubectl = Bun.which('kubectl')
    if (kubectl === null)
      throw new CommandError('kubectl is not on the PATH: this plugin needs it to reach the cluster')
    const stdin = input === undefined ? 'ignore' : new Blob([input])
    await using child = startProgram([kubectl, ...this.flags, ...words], { stdin, env: process.env, stderr: 'pipe' })
    const said = child.stderr.text()
    yield* linesOf(child.stdout)
    const lines = (await said).split('\n').filter(Boolean)
    if ((await child.exited) !== 0) throw new CommandError(failureOf(lines))
    // Obstacles are printed from the response's status, so their warnings are skipped.
    for (const line of lines) if (!isObstacleWarning(line)) this.warn(line.replace(/^Warning: /, ''))
  }
}

function failureOf(lines: string[]): string {
  const text = lines.join(' ').replace(/Error from server( \(\w+\))?: |^error: /, '')
  const isUnserved = text.includes('could not find the requested resource')
  return isUnserved
    ? 'this server has no history API: it is not Skein, or runs an older release'
    : text || 'kubectl was terminated'
}
