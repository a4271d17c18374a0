import { builtInResources } from '../../../../../api/kind/built-in.ts'
import { resourcePrefix } from '../../../../../api/resource/cache/key.ts'
import type { ResourceDefinition } from '../../../../../api/resource/definition.ts'
import { configmaps, deployments, secrets, statefulsets } from '../../../../../api/schema/generated/resources.ts'

const prefixes = [configmaps, deployments, secrets, statefulsets].map(resourcePrefix)
/** Only Services use the ranges. */
const anyRanges = { clusterCidr: '10.43.0.0/16', nodePorts: { from: 30000, to: 32767 } }
let definitions: ResourceDefinition[] | undefined

/** The definition of the key's kind, if clients may change that kind on a branch. It needs no registry. */
export function changeableKindOf(key: string): ResourceDefinition | undefined {
  definitions ??= builtInResources(anyRanges).filter(
    (one): one is ResourceDefinition => one.storage !== undefined && prefixes.includes(resourcePrefix(one)),
  )
  return definitions.find((definition) => key.startsWith(resourcePrefix(definition)))
}
