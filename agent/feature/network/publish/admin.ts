import NoiseSecretStream from '@hyperswarm/secret-stream'
import type { Client } from '../../../../api/client/client.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { ingresses, services } from '../../../../api/schema/generated/resources.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { decodeStatus, publishAnnotation, statusAnnotation } from './annotations.ts'
import { type Published, requestedRoutes } from './publication.ts'
import type { PublishedList, PublishedState, PublishRequest } from './rpc.ts'

/** Longer than the timeout for a tunnel server that does not respond. */
const answerMs = 20_000

function stateOf({ kind, object: { metadata = {} } }: Published): PublishedState {
  const status = metadata.annotations?.[statusAnnotation] || 'no node has reported a status yet: see skein publish list'
  return {
    namespace: metadata.namespace!,
    object: `${kind.toLowerCase()}/${metadata.name}`,
    isReached: decodeStatus(status).isReached,
    status,
  }
}

export const listPublished = (all: Published[], seed: Buffer): PublishedList => ({
  key: NoiseSecretStream.keyPair(seed).publicKey.toString('hex'),
  published: all.filter((one) => requestedRoutes(one).length > 0).map(stateOf),
})

/** Sets the annotation and waits for the result. Without `as`, it removes the annotation. */
export async function setPublished(client: Client, request: PublishRequest): Promise<PublishedState> {
  const { object, namespace = 'default', as } = request
  const [, ingress, name] = /^(?:(ing|ingress|ingresses)|svc|services?)\/(.+)$/i.exec(object) ?? []
  if (name === undefined) throw new AdminRefusal('specify the object as ingress/NAME or service/NAME')
  const all = ingress ? client.resource(ingresses, namespace) : client.resource(services, namespace)
  const read = async () => ({ kind: ingress ? 'Ingress' : 'Service', object: await all.get(name) }) as Published
  const before = await read().catch((error) => {
    throw isReason(error, 'NotFound')
      ? new AdminRefusal(`there is no ${object} in the namespace ${namespace}: choose another namespace with -n`)
      : error
  })
  if (as === undefined) {
    await all.patch(name, { metadata: { annotations: { [publishAnnotation]: null } } }, { type: 'merge' })
    return { ...stateOf(before), isReached: false, status: 'not published' }
  }
  const metadata = { annotations: { [publishAnnotation]: as, [statusAnnotation]: '' } }
  const fault = requestedRoutes({ ...before, object: { ...before.object, metadata } } as Published).find(
    (one) => typeof one === 'string',
  )
  if (fault) throw new AdminRefusal(fault)
  await all.patch(name, { metadata }, { type: 'merge' })
  for (const endMs = performance.now() + answerMs; ; await Bun.sleep(200)) {
    const now = await read()
    if (now.object.metadata?.annotations?.[statusAnnotation] || performance.now() > endMs) return stateOf(now)
  }
}
