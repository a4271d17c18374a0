import { reviewAccess, reviewLocalAccess, reviewRules } from '../../auth/access-review.ts'
import { reviewToken } from '../../auth/token-review.ts'
import type { ApiObject } from '../../object/object.ts'
import { notSupportedYet, qualifiedResource } from '../../object/status.ts'
import type { Resource } from '../../schema/resource.ts'
import { readObject } from '../request/body.ts'
import type { Call } from '../request/call.ts'
import type { ServerContext } from '../request/server-context.ts'
import { objectResponse } from '../response/respond.ts'

type Answer = (serving: ServerContext, call: Call, body: ApiObject) => ApiObject | Promise<ApiObject>

/** Kinds that are answered and never stored, by `<group>/<resource>`. */
const answers: Record<string, Answer> = {
  'authorization.k8s.io/selfsubjectaccessreviews': ({ authorizer }, { user }, body) =>
    reviewAccess(authorizer, body, user),
  'authorization.k8s.io/subjectaccessreviews': ({ authorizer }, _, body) => reviewAccess(authorizer, body, undefined),
  'authorization.k8s.io/localsubjectaccessreviews': ({ authorizer }, { info }, body) =>
    reviewLocalAccess(authorizer, body, info.namespace),
  'authorization.k8s.io/selfsubjectrulesreviews': ({ authorizer }, { user }, body) =>
    reviewRules(authorizer, body, user),
  'authentication.k8s.io/selfsubjectreviews': (_, { user }, body) => {
    const { name, uid, groups, extra } = user
    return { ...body, status: { userInfo: { username: name, uid, groups, extra } } }
  },
  'authentication.k8s.io/tokenreviews': ({ authenticator }, _, body) => reviewToken(authenticator, body),
}

/** A resource that is defined outside api/ and handles its own requests. */
export interface VirtualResource extends Resource {
  /** `leave`: to be called at the end of a watch that has begun. */
  answer(serving: ServerContext, call: Call, leave: () => void): Promise<Response>
}

/** Answers for a resource that is not stored. Its route is known to exist. */
export async function virtualResource(
  serving: ServerContext,
  call: Call,
  resource: Resource | VirtualResource,
  leave: () => void,
): Promise<Response> {
  if ('answer' in resource) return await resource.answer(serving, call, leave)
  const name = `${resource.group}/${resource.resource}`
  call.requirePlainFormat()
  const body = readObject(call, resource)()
  if (name === '/bindings') return await bindByCollection(serving, call, body)
  body.metadata ??= {}
  const answer = answers[name]
  if (!answer) throw notSupportedYet(qualifiedResource(resource))
  return objectResponse(call, await answer(serving, call, body), 201)
}

/** POST /api/v1/namespaces/x/bindings: the older way to bind a pod. */
async function bindByCollection({ api }: ServerContext, call: Call, body: ApiObject): Promise<Response> {
  const definition = api.registry.find('', 'v1', 'pods')!
  const name = body.metadata?.name ?? ''
  const target = { definition, namespace: call.info.namespace, name, context: call.writeContext() }
  return objectResponse(call, await api.actions.run(api.registry, target, 'binding', body), 201)
}
