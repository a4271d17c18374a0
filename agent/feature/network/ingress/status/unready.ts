import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { services } from '../../../../../api/schema/generated/resources.ts'
import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import type { Reference } from '../model/gateway-kinds.ts'
import type { Objects } from '../model/plan-input.ts'
import { noBackend } from '../model/traefik-kinds.ts'

type Backend = Partial<Reference> & { weight?: number }

/** Custom resources are only as valid as their installed CRD demands. */
const itemsOf = (parent: unknown, key: string): unknown[] =>
  [(parent as Record<string, unknown> | undefined)?.[key]].flat().filter(Boolean)

function backendsOf(object: KubernetesObject): Backend[] {
  const { spec } = object as Ingress
  if (object.kind === 'Ingress') {
    const paths = (spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? [])
    return [spec?.defaultBackend, ...paths.map(({ backend }) => backend)].map((one) => ({ name: one?.service?.name }))
  }
  return [
    ...itemsOf(spec, 'rules').flatMap((rule) => itemsOf(rule, 'backendRefs')),
    ...itemsOf(spec, 'routes').flatMap((route) => itemsOf(route, 'services')),
  ] as Backend[]
}

/** @param isAccepted the planner has refused no reference, so the object's owner may learn about other namespaces */
export function backendKeys(object: KubernetesObject, isAccepted: boolean): string[] {
  const own = object.metadata?.namespace
  return backendsOf(object).flatMap(({ kind = 'Service', namespace = own, name, weight }) => {
    const isNamed = typeof name === 'string' && name !== noBackend && typeof namespace === 'string'
    return isNamed && kind === 'Service' && weight !== 0 && (isAccepted || namespace === own)
      ? `${namespace}/${name}`
      : []
  })
}

/** A problem for each Service of an Ingress or route that has no ready endpoint. The planner reports missing Services. */
export function unreadyBackends(object: KubernetesObject, objects: Objects, isAccepted: boolean): string[] {
  const keys = backendKeys(object, isAccepted)
  const isUnready = (key: string) => {
    const service = objects.get(services, key)
    if (service === undefined || service.spec?.type === 'ExternalName') return false
    return !objects
      .slicesOf(key)
      .some(({ endpoints }) => endpoints?.some(({ conditions }) => conditions?.ready !== false))
  }
  return [...new Set(keys)].filter(isUnready).map((key) => `the Service ${key} has no ready endpoint: check its pods`)
}
