import { badRequest, tooManyRequests } from '../../../../../api/object/status.ts'
import { parseMessage } from '../../../../../api/object/trailers.ts'
import { tenantOf } from '../../../../../api/object/user.ts'
import { readNewest } from '../../../../../api/resource/read/newest.ts'
import type { Resource } from '../../../../../api/schema/resource.ts'
import type { Call } from '../../../../../api/server/request/call.ts'
import type { ServerContext } from '../../../../../api/server/request/server-context.ts'
import { FairSemaphore } from '../../../../../mesh/concurrency/fair-semaphore.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { Permissions } from '../model/permissions.ts'
import { type HistorySources, type QueryContext, queryContextOf } from '../model/query-context.ts'
import { diff } from '../query/queries.ts'
import { reverse } from '../reversal/reversal.ts'
import type { ComparisonSpec, ExplanationSpec, ReversalSpec, ReversalStatus } from '../shared/kinds.ts'
import { nameText } from '../shared/kinds.ts'
import { explain } from '../why/why.ts'
import { encodeObstacleWarning } from './obstacle-warning.ts'
import { getOperation, listOperations } from './operations.ts'
import { readRequestObject } from './request-object.ts'
import { gathered, unauditedResponse } from './response.ts'
import { watchOperations } from './watch.ts'

/** A query may hold tens of megabytes for seconds. Reversals wait for webhooks, so they have their own semaphore. */
const [questions, reversals] = [new FairSemaphore(4, 2), new FairSemaphore(2, 1)]
/** The limit of a tenant's running and waiting requests, for each of the two semaphores. */
const maxOfTenant = 64

function inTurn<T>(room: FairSemaphore, { user, seat }: Call, task: () => Promise<T>): Promise<T> {
  const tenant = tenantOf(user)
  const tasks = room.tasksOf(tenant)
  if (tasks >= maxOfTenant) throw tooManyRequests(`${tenant} has ${maxOfTenant} history requests in progress`, 1)
  // It may wait long behind the tenant's other requests, so it gives up its API Priority and Fairness seat.
  if (tasks > 0) seat?.leave()
  return room.run(tenant, task)
}

/** Handles a request whose route is known to exist. */
export async function handleRequest(
  sources: HistorySources,
  resource: Resource,
  { authorizer }: ServerContext,
  call: Call,
  leave: () => void,
): Promise<Response> {
  const inquire = () => queryContextOf(sources, new Permissions(call.user, sources.store, authorizer))
  const { verb } = call.info
  try {
    await readNewest(sources.registry, call.warnBehind)
    if (verb === 'watch') return await inTurn(questions, call, () => watchOperations(inquire, call, leave))
    if (verb === 'list') return await inTurn(questions, call, () => listOperations(inquire(), call))
    if (verb === 'get') return await inTurn(questions, call, () => getOperation(inquire(), call))
    const asked = readRequestObject(call, resource)
    const room = resource.kind === 'Reversal' ? reversals : questions
    const status = await inTurn(room, call, () => statusOf(inquire(), call, resource, asked.spec))
    return unauditedResponse(call, { ...asked, status }, 201)
  } catch (error) {
    throw error instanceof AdminRefusal ? badRequest(error.message) : error
  }
}

async function statusOf(inquiry: QueryContext, call: Call, { kind }: Resource, spec: unknown): Promise<object> {
  if (kind === 'Comparison') return { changes: await gathered(diff(inquiry, spec as ComparisonSpec)) }
  return await (kind === 'Explanation'
    ? explain(inquiry, spec as ExplanationSpec)
    : reversed(inquiry, call, spec as ReversalSpec))
}

async function reversed(inquiry: QueryContext, call: Call, spec: ReversalSpec): Promise<ReversalStatus> {
  const { dryRun, annotate, trailers } = call.writeContext()
  const status = await reverse(inquiry, { reason: parseMessage(trailers).reason, ...spec }, { dryRun, annotate })
  if (status.revision !== undefined) annotate?.('history.skein.local/revision', String(status.revision))
  // For clients that do not show the status, such as `kubectl create`.
  for (const obstacle of status.obstacles)
    call.warn(encodeObstacleWarning(`${nameText(obstacle)}: ${obstacle.message}`))
  return status
}
