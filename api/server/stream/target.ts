import { notAllowed } from '../../auth/authorizer.ts'
import { badRequest } from '../../object/status.ts'
import { getObject } from '../../resource/read/get.ts'
import type { Pod } from '../../schema/generated/types/core-v1.ts'
import { chooseContainer, podRef } from '../pod/container.ts'
import type { AttachOptions, PodRef } from '../pod/pod-streams.ts'
import type { Call } from '../request/call.ts'
import { admitConnection } from '../request/connect.ts'
import { isTrue } from '../request/query.ts'
import { definitionFor } from '../request/route.ts'
import type { ServerContext } from '../request/server-context.ts'

/** The pod that exec, attach or port-forward is about. Throws ApiError when there is none, or it has no node yet. */
export async function streamTarget(serving: ServerContext, call: Call): Promise<{ pod: Pod; ref: PodRef }> {
  const { info } = call
  const { registry } = serving.api
  const definition = definitionFor(registry, info)
  // Browsers begin with GET, but running something in a pod needs `create`, as since Kubernetes 1.35.
  const attributes = call.attributes('create')
  const decision = serving.authorizer.authorize(attributes)
  if (!decision.allowed) throw notAllowed(attributes, decision.reason)
  await admitConnection(serving, call, definition)
  const item = await getObject(registry, definition, info.namespace, info.name, undefined, call.warnBehind)
  const pod = item.object as unknown as Pod
  const ref = podRef(pod)
  if (ref.nodeName === '') throw badRequest(`pod ${info.name} does not have a host assigned`)
  return { pod, ref }
}

/** Which streams of which container. Throws ApiError 400. */
export function execOptions(query: URLSearchParams, pod: Pod): AttachOptions {
  const tty = isTrue(query, 'tty')
  const [stdin, stdout] = [isTrue(query, 'stdin'), isTrue(query, 'stdout')]
  const streams = { stdin, stdout, stderr: isTrue(query, 'stderr') && !tty, tty }
  if (!streams.stdin && !streams.stdout && !streams.stderr) {
    throw badRequest('you must specify at least 1 of stdin, stdout, stderr')
  }
  return { container: chooseContainer(pod, query.get('container') || undefined), ...streams }
}
