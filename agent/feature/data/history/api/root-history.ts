import { type Exported, type ExportRequest, exported } from '../export/commits.ts'
import { outlineOf } from '../model/origins.ts'
import { Permissions, rootUser } from '../model/permissions.ts'
import { type HistorySources, type QueryContext, queryContextOf } from '../model/query-context.ts'
import { changesOf, described, operationAt } from '../query/operation.ts'
import { diff, followOperations, type LogAnswer, type LogRequest, log } from '../query/queries.ts'
import { reverse } from '../reversal/reversal.ts'
import type {
  ComparisonSpec,
  ExplanationSpec,
  ExplanationStatus,
  LoggedOperation,
  ObjectDiff,
  ReversalSpec,
  ReversalStatus,
  ShownOperation,
} from '../shared/kinds.ts'
import { explain } from '../why/why.ts'

export interface ShowRequest {
  revision: number
  secrets: boolean
}

/** The queries of the history commands, which go to the local node or through kubectl. */
export interface History {
  log(request: LogRequest): Promise<LogAnswer>
  /** The log, oldest first, and then each new operation. */
  follow(request: LogRequest): AsyncIterable<LoggedOperation>
  /** An operation, then each object that it changed. */
  show(request: ShowRequest): AsyncIterable<ShownOperation | ObjectDiff>
  diff(spec: ComparisonSpec): AsyncIterable<ObjectDiff>
  why(spec: ExplanationSpec): Promise<ExplanationStatus>
  reverse(spec: ReversalSpec, dryRun: boolean): Promise<ReversalStatus>
  exported(request: ExportRequest): AsyncIterable<Exported>
}

/** The history for root on this machine, who may see all of it. */
export class RootHistory implements History {
  readonly #inquire: () => QueryContext

  constructor(sources: HistorySources) {
    this.#inquire = () => queryContextOf(sources, new Permissions(rootUser, sources.store))
  }

  log = (request: LogRequest) => log(this.#inquire(), request)
  diff = (spec: ComparisonSpec) => diff(this.#inquire(), spec)
  why = (spec: ExplanationSpec) => explain(this.#inquire(), spec)
  reverse = (spec: ReversalSpec, dryRun: boolean) => reverse(this.#inquire(), spec, { dryRun })
  exported = (request: ExportRequest) => exported(this.#inquire(), request)

  async *follow(request: LogRequest, signal = new AbortController().signal) {
    const { revision } = this.#inquire().store
    yield* (await this.log({ ...request, before: revision + 1 })).operations.reverse()
    for await (const { operations } of followOperations(this.#inquire, request, revision, signal)) yield* operations
  }

  async *show({ revision, secrets }: ShowRequest) {
    const inquiry = this.#inquire()
    const operation = await operationAt(inquiry, revision)
    yield await described(inquiry, outlineOf(operation))
    yield* changesOf(inquiry, operation, secrets)
  }
}
