import { adminCall } from '../../../../framework/admin-rpc.ts'
import { type Field, type FieldsFor, field } from '../../../../framework/request-schema.ts'
import type { Exported, ExportRequest } from '../export/commits.ts'
import type { LogAnswer, LogRequest } from '../query/queries.ts'
import type {
  ComparisonSpec,
  ExplanationSpec,
  ExplanationStatus,
  LoggedOperation,
  Moment,
  ObjectDiff,
  ReversalSpec,
  ReversalStatus,
  Scope,
  ShownOperation,
} from '../shared/kinds.ts'
import type { ShowRequest } from './root-history.ts'

const moment: Field<Moment> = field.either(
  field.object({ revision: field.number }),
  field.object({ timeMs: field.number }),
  'an object with a number in revision or timeMs',
)

const scope = {
  objects: field.optional(field.array(field.string)),
  namespace: field.optional(field.string),
  selector: field.optional(field.string),
} satisfies FieldsFor<Scope>

const logFields = {
  ...scope,
  before: field.optional(field.number),
  sinceMs: field.optional(field.number),
  author: field.optional(field.string),
  isAll: field.optional(field.boolean),
  limit: field.number,
} satisfies FieldsFor<Omit<LogRequest, 'isByUsers'>>

const reversalFields = {
  revision: field.optional(field.number),
  command: field.optional(field.boolean),
  last: field.optional(field.boolean),
  to: field.optional(moment),
  namespace: field.optional(field.string),
  objects: field.optional(field.array(field.string)),
  discardData: field.optional(field.boolean),
  reason: field.optional(field.string),
  digest: field.optional(field.string),
} satisfies FieldsFor<ReversalSpec>

export const logCall = adminCall('history-log', logFields).reads().returns<LogAnswer>()

/** Streams the log, oldest first, and then each new operation. */
export const followCall = adminCall('history-follow', logFields).reads().streams<LoggedOperation>()

/** Streams an operation, and then each object that it changed. */
export const showCall = adminCall('history-show', {
  revision: field.number,
  secrets: field.boolean,
} satisfies FieldsFor<ShowRequest>)
  .reads(({ secrets }) => !secrets)
  .withoutHistory()
  .streams<ShownOperation | ObjectDiff>()

export const diffCall = adminCall('history-diff', {
  ...scope,
  from: moment,
  to: field.optional(moment),
  secrets: field.optional(field.boolean),
} satisfies FieldsFor<ComparisonSpec>)
  .reads(({ secrets }) => !secrets)
  .withoutHistory()
  .streams<ObjectDiff>()

export const whyCall = adminCall('history-why', {
  object: field.string,
  namespace: field.optional(field.string),
} satisfies FieldsFor<ExplanationSpec>)
  .reads()
  .returns<ExplanationStatus>()

export const exportCall = adminCall('history-export', {
  ...scope,
  sinceMs: field.optional(field.number),
  secrets: field.boolean,
} satisfies FieldsFor<ExportRequest>)
  .reads(({ secrets }) => !secrets)
  .withoutHistory()
  .streams<Exported>()

/** Serves `skein undo` and `skein restore`. */
export const reverseCall = adminCall('history-reverse', {
  spec: field.object(reversalFields),
  dryRun: field.boolean,
})
  .reads(({ dryRun }) => dryRun)
  .withoutHistory()
  .logs('spec')
  .returns<ReversalStatus>()
