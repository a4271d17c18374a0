import { keyOf } from '../../../../../api/client/reflector.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { Objects } from '../model/plan-input.ts'

/** A cluster that holds exactly these objects, for the pure functions. Each needs its `kind`. */
export function storedObjects(all: readonly KubernetesObject[]): Objects {
  const list = <T>(ref: ResourceRef) => all.filter(({ kind }) => kind === ref.kind) as T[]
  return {
    list,
    get: <T>(ref: ResourceRef, key: string) => list<KubernetesObject>(ref).find((one) => keyOf(one) === key) as T,
    slicesOf: () => [],
  }
}
