import { badRequest, invalid } from '../../object/status.ts'
import type { ResourceDefinition } from '../../resource/definition.ts'
import { getObject } from '../../resource/read/get.ts'
import type { Pod } from '../../schema/generated/types/core-v1.ts'
import { FieldErrors } from '../../schema/validation/rule/field-error.ts'
import { chooseContainer, podRef } from '../pod/container.ts'
import type { LogOptions } from '../pod/pod-streams.ts'
import type { Call } from '../request/call.ts'
import { isTrue, readInteger } from '../request/query.ts'
import { namespaceOf } from '../request/route.ts'
import type { ServerContext } from '../request/server-context.ts'
import { onStreamEnd } from '../response/on-stream-end.ts'
import { headersFor } from '../response/respond.ts'

/** GET pods/x/log. The stream is the worker's; what it refuses comes as a Status before any byte. */
export async function logVerb(
  { api, podStreams }: ServerContext,
  call: Call,
  definition: ResourceDefinition,
  leave: () => void,
): Promise<Response> {
  const namespace = namespaceOf(call.info, definition)
  const item = await getObject(api.registry, definition, namespace, call.info.name, undefined, call.warnBehind)
  const pod = item.object as unknown as Pod
  const options = logOptions(call, pod)
  const ref = podRef(pod)
  if (ref.nodeName === '') {
    // Upstream answers with nothing while the pod has no node.
    leave()
    return new Response('', { headers: { 'content-type': 'text/plain' } })
  }
  const source = await podStreams.logs(ref, options)
  return new Response(onStreamEnd(source, leave, call.request.signal, call.firstBytes), {
    headers: headersFor(call, 'text/plain'),
  })
}

function logOptions(call: Call, pod: Pod): LogOptions {
  const { query } = call
  const integer = (name: string) => {
    const text = query.get(name)
    if (text === null || text === '') return undefined
    const value = readInteger(text)
    if (value === undefined) throw badRequest(`${name}: Invalid value: "${text}": must be a whole number`)
    return value
  }
  const options = {
    container: chooseContainer(pod, query.get('container') || undefined),
    follow: isTrue(query, 'follow'),
    previous: isTrue(query, 'previous'),
    timestamps: isTrue(query, 'timestamps'),
    tailLines: integer('tailLines'),
    sinceSeconds: integer('sinceSeconds'),
    sinceTime: query.get('sinceTime') || undefined,
    limitBytes: integer('limitBytes'),
  }
  checkOptions(options, query.has('stream'), call.info.name)
  return options
}

/** Upstream: ValidatePodLogOptions, without the feature by which a client chooses one of a container's two streams. */
function checkOptions(options: LogOptions, choosesStream: boolean, pod: string): void {
  const { tailLines = 0, limitBytes = 1, sinceSeconds, sinceTime } = options
  const errors = new FieldErrors()
  if (tailLines < 0) errors.invalid('tailLines', tailLines, 'must be greater than or equal to 0')
  if (limitBytes < 1) errors.invalid('limitBytes', limitBytes, 'must be greater than 0')
  if (sinceSeconds !== undefined && sinceTime !== undefined)
    errors.forbidden('', 'at most one of `sinceTime` or `sinceSeconds` may be specified')
  else if (sinceSeconds !== undefined && sinceSeconds < 1)
    errors.invalid('sinceSeconds', sinceSeconds, 'must be greater than 0')
  if (choosesStream) errors.forbidden('stream', 'may not be specified')
  if (errors.causes.length > 0)
    throw invalid({ group: '', resource: 'pods', kind: 'PodLogOptions' }, pod, errors.causes)
}
