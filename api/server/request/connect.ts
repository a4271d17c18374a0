import type { ApiObject } from '../../object/object.ts'
import type { ResourceDefinition } from '../../resource/definition.ts'
import { admitOther } from '../../resource/write/subresource.ts'
import { apiVersionOf } from '../../schema/resource.ts'
import type { Call } from './call.ts'
import { isTrue } from './query.ts'
import { namespaceOf } from './route.ts'
import type { ServerContext } from './server-context.ts'

/**
 * Whether webhooks and policies let somebody exec, attach, forward a port or pass through a proxy. Upstream:
 * ConnectResource of k8s.io/apiserver/pkg/endpoints/handlers. Throws ApiError.
 */
export async function admitConnection(
  { api }: ServerContext,
  call: Call,
  definition: ResourceDefinition,
): Promise<void> {
  const { info } = call
  const { group, version, kind } = definition.subresources.find(({ name }) => name === info.subresource)!
  const options = { kind, apiVersion: apiVersionOf(group, version), ...optionsOf(call) }
  const target = { definition, namespace: namespaceOf(info, definition), name: info.name, context: call.writeContext() }
  await admitOther(api.registry, target, {
    operation: 'CONNECT',
    subresource: info.subresource,
    kind: { group, version, kind },
    object: options as unknown as ApiObject,
  })
}

function optionsOf({ info, query }: Call): object {
  if (info.proxy) return info.proxy.path === '' ? {} : { path: info.proxy.path }
  if (info.subresource === 'portforward')
    return {
      ports: query
        .getAll('ports')
        .flatMap((text) => text.split(','))
        .map(Number),
    }
  const streams = ['stdin', 'stdout', 'stderr', 'tty'].filter((name) => isTrue(query, name)).map((name) => [name, true])
  const container = query.get('container')
  return {
    ...Object.fromEntries(streams),
    ...(container ? { container } : {}),
    ...(info.subresource === 'exec' ? { command: query.getAll('command') } : {}),
  }
}
