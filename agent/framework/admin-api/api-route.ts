/** Serves admin calls to the users of the Kubernetes API and of the dashboard. */
import { badRequest, tooManyRequests } from '../../../api/object/status.ts'
import { tenantOf } from '../../../api/object/user.ts'
import { dnsLabel, dnsSubdomain } from '../../../api/schema/validation/rule/format.ts'
import type { Action, Delegate } from '../../../api/server/request/delegate.ts'
import { noMethod, noRoute } from '../../../api/server/request/route.ts'
import { OwnerCounts } from '../../../mesh/concurrency/owner-counts.ts'
import { always, type CallPolicy, type NamespacePart, roleFor } from '../admin-call/policy.ts'
import { type AdminNode, authorOf, type PreparedCall, prepareCall } from './dispatch.ts'
import { type NamespaceScope, namespaceScope } from './namespace-scope.ts'
import { adminGroup, apiErrorOf, callsPath, decodeRequest, namespaceHeader, type Part, responseOf } from './wire.ts'

export const maxCallsOfUser = 32
/** Such a request holds only a few names, and is examined before it is authorized. */
const maxNamespaceBodyBytes = 1024

export function adminRoute(self: AdminNode): Delegate {
  const running = new OwnerCounts()
  return {
    group: adminGroup,
    async respond({ info: { name, path, method, query }, headers, body, isInProcess, allows, begin }) {
      if (path !== callsPath + name || dnsLabel(name).length > 0) throw noRoute()
      if (method !== 'POST') throw noMethod()
      const { node, namespace } = parametersOf(query)
      const policy = self.registry.get(name)?.policy ?? {}
      const { namespacePart: part } = policy
      const bare = prepareCall(self, { name, fields: {}, node })
      const byName = actionFor(bare, policy, isInProcess)
      const isAllowed = ['GET', 'POST'].some((one) => allows({ ...byName, method: one }))
      // A viewer may `get` every call by name, which does not suffice for a call that is not delegable.
      const isLimited = namespace !== undefined || !policy.delegable || !allows(byName)
      const scope =
        part && isLimited && (node ?? self.name) === self.name && body.length <= maxNamespaceBodyBytes
          ? namespaceScope(part, Object(fieldsOf(body)), {
              chosen: namespace,
              fallback: headers.get(namespaceHeader) ?? undefined,
            })
          : undefined
      if (namespace !== undefined && !scope)
        throw bare.kind ? badRequest(`${name} applies to the whole cluster, and takes no namespace`) : bare.refusal
      // Examining a large body costs more than sending it, so a user who may make no form of this call is refused first.
      if (!scope && !isAllowed) {
        const isRead = policy.isRead === always || body.length <= '{}'.length
        // The request counts as a change, and is audited, unless it certainly is none.
        const permit = await begin(isRead ? byName : actionFor({ ...bare, isRead }, policy, isInProcess))
        // The user has gained the permission meanwhile.
        permit.finish()
      }
      const call = prepareCall(self, { name, fields: scope?.fields ?? fieldsOf(body), node })
      const { user, signal, finish } = await begin(actionFor(call, policy, isInProcess, scope))
      const tenant = tenantOf(user)
      const isBusy = running.of(tenant) >= maxCallsOfUser
      const refusal = isBusy ? tooManyRequests(`${tenant} has ${maxCallsOfUser} calls in progress`, 1) : call.refusal
      if (refusal) {
        finish(apiErrorOf(refusal))
        throw apiErrorOf(refusal)
      }
      running.add(tenant, 1)
      const author = { ...authorOf(user.name, name, headers), certificateId: user.credential?.id }
      const parts = call.run(author, signal, (failure) => {
        running.add(tenant, -1)
        finish(failure)
      })
      return responseOf(scope && part?.select ? selected(parts, part.select, scope.namespace) : parts, signal)
    },
  }
}

function parametersOf(query: URLSearchParams): { node?: string; namespace?: string } {
  const { node, namespace, ...others } = Object.fromEntries(query)
  // Above all, `dryRun` must not be ignored.
  if (Object.keys(others).length > 0) throw badRequest('an admin call takes only the parameters node and namespace')
  if (node !== undefined && dnsSubdomain(node).length > 0) throw badRequest('the name of the node is not valid')
  if (namespace === undefined) return { node }
  if (dnsLabel(namespace).length > 0) throw badRequest('the name of the namespace is not valid')
  if (node !== undefined) throw badRequest('give a node or a namespace, not both')
  return { namespace }
}

function fieldsOf(body: Uint8Array): unknown {
  try {
    return decodeRequest(body)
  } catch (error) {
    throw apiErrorOf(error)
  }
}

/** The API request that stands for the call in RBAC and in the audit log. */
function actionFor(call: PreparedCall, policy: CallPolicy, isFromDashboard: boolean, scope?: NamespaceScope): Action {
  const { name, isRead, delegation, annotations } = call
  const refusal = refusalText(policy, isRead, scope?.namespace)
  if (scope) return { method: scope.method, path: scope.path, annotations, refusal }
  const needsAdministrator = !(delegation === 'anywhere' || (delegation === 'dashboard' && isFromDashboard))
  return { method: isRead ? 'GET' : 'POST', path: callsPath + name, annotations, needsAdministrator, refusal }
}

function refusalText(policy: CallPolicy, isRead: boolean, namespace: string | undefined): string {
  const { namespacePart: part } = policy
  const place = namespace ? `the namespace ${namespace}` : 'a namespace that the command names'
  const other = part ? `, or the role ${part.subresource ? 'edit' : 'view'} in ${place}` : ''
  return `needs the role ${roleFor(policy, isRead)}${other}. An administrator grants roles with skein user add`
}

async function* selected(
  parts: AsyncIterable<Part>,
  select: NonNullable<NamespacePart['select']>,
  namespace: string,
): AsyncGenerator<Part> {
  for await (const part of parts) if ('result' in part) yield { result: select(part.result as never, namespace) }
}
