import { badRequest, notSupportedYet } from '../../object/status.ts'
import type { ResourceDefinition } from '../../resource/definition.ts'
import { getObject } from '../../resource/read/get.ts'
import { appliedScale, scaleOf, withScale } from '../../resource/scale.ts'
import { patchDocument, patchObject } from '../../resource/write/patch.ts'
import { updateObject } from '../../resource/write/write.ts'
import type { Subresource } from '../../schema/resource.ts'
import { proxyVerb } from '../proxy/verb.ts'
import { bodyBytes, readObject } from '../request/body.ts'
import type { Call } from '../request/call.ts'
import { parsePatch } from '../request/patch-body.ts'
import { isPodStream, type RequestInfo } from '../request/request-info.ts'
import { namespaceOf } from '../request/route.ts'
import type { ServerContext } from '../request/server-context.ts'
import { objectResponse } from '../response/respond.ts'
import { execOptions, streamTarget } from '../stream/target.ts'
import { logVerb } from './log.ts'
import { nodeProxyVerb } from './node-proxy.ts'
import { getVerb } from './read.ts'
import { patchVerb, targetOf, updateVerb } from './write.ts'

/** Read, written and patched as the object itself, each with its own rules of what may change. */
const ofTheObject = new Set(['status', 'finalize', 'ephemeralcontainers', 'approval', 'resize'])

/** Requests that stay open as long as they like. */
export function isStreaming(info: RequestInfo): boolean {
  return info.subresource === 'log' || info.proxy !== undefined || isPodStream(info)
}

export async function subresourceVerb(
  serving: ServerContext,
  call: Call,
  definition: ResourceDefinition,
  leave: () => void,
): Promise<Response> {
  const { subresource: name, verb } = call.info
  const subresource = definition.subresources.find((candidate) => candidate.name === name)!
  if (ofTheObject.has(name)) return await objectVerb(serving, call, definition)
  if (name === 'scale') return await scaleVerb(serving, call, definition)
  if (name === 'log') return await logVerb(serving, call, definition, leave)
  if (verb === 'create' && serving.api.actions.find(definition.group, definition.resource, name)) {
    return await actionVerb(serving, call, definition, subresource)
  }
  if (isPodStream(call.info)) {
    // kubectl comes here when its WebSocket was refused: the reason is told again.
    const { pod } = await streamTarget(serving, call)
    if (name !== 'portforward') execOptions(call.query, pod)
    throw streamsWithoutUpgrade(name)
  }
  if (name === 'proxy' && definition.group === '') {
    if (definition.resource === 'nodes') return await nodeProxyVerb(serving, call, definition, leave)
    return await proxyVerb(serving, call, definition, leave)
  }
  throw notSupportedYet(`${definition.resource}/${name}`)
}

function streamsWithoutUpgrade(name: string): Error {
  return badRequest(`${name} needs an upgrade of the connection to WebSocket or SPDY/3.1`)
}

async function objectVerb({ api }: ServerContext, call: Call, definition: ResourceDefinition): Promise<Response> {
  if (call.info.verb === 'get') return await getVerb(api.registry, call, definition)
  if (call.info.verb === 'update') return await updateVerb(api.registry, call, definition)
  return await patchVerb(api.registry, call, definition)
}

async function scaleVerb({ api }: ServerContext, call: Call, definition: ResourceDefinition): Promise<Response> {
  const { registry } = api
  const { verb, name } = call.info
  if (verb === 'get') {
    const item = await getObject(registry, definition, namespaceOf(call.info, definition), name)
    return objectResponse(call, scaleOf(item.object, definition.scale))
  }
  const target = targetOf(call, definition)
  const kind = { group: 'autoscaling', version: 'v1', kind: 'Scale' }
  if (verb === 'update') {
    const make = readObject(call, kind)
    const compute = (current: Parameters<typeof withScale>[0]) => withScale(current, make(), definition.scale)
    const item = await updateObject(registry, target, { subresource: 'scale', compute, verb: 'scale' })
    return objectResponse(call, scaleOf(item.object, definition.scale))
  }
  const document = parsePatch(call, bodyBytes(call), definition)
  if (document.type === 'apply') {
    const body = appliedScale(definition, name, document.body)
    const { item } = await patchObject(registry, target, { ...document, body }, 'scale')
    return objectResponse(call, scaleOf(item.object, definition.scale))
  }
  const item = await updateObject(registry, target, {
    subresource: 'scale',
    verb: 'scale',
    compute: (current) =>
      withScale(current, patchDocument(scaleOf(current, definition.scale), document, kind), definition.scale),
  })
  return objectResponse(call, scaleOf(item.object, definition.scale))
}

/** Clients of before Kubernetes 1.22; its fields are the same. */
const olderEvictions = 'policy/v1beta1'

async function actionVerb(
  { api }: ServerContext,
  call: Call,
  definition: ResourceDefinition,
  { group, version, kind, name }: Subresource,
): Promise<Response> {
  call.requirePlainFormat()
  const also = kind === 'Eviction' ? olderEvictions : undefined
  const make = readObject(call, { group, version, kind }, also)
  const answer = await api.actions.run(api.registry, targetOf(call, definition), name, make())
  return objectResponse(call, answer, 201)
}
