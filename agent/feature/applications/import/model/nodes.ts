/** Maps the source's nodes to Skein's. */
import type { ApiObject } from '../../../../../api/object/object.ts'
import { CommandError, usageStatus } from '../../../../framework/command.ts'

export const hostnameLabel = 'kubernetes.io/hostname'

/**
 * By a source node's name and by its host name. A node keeps its name, unless a pair `OLD=NEW` changes it or both clusters
 * have a single node.
 */
export function mapNodes(
  sources: readonly ApiObject[],
  targets: readonly string[] | undefined,
  pairs: readonly string[],
): Map<string, string> {
  const only = sources.length === 1 && targets?.length === 1 ? targets[0] : undefined
  const names = new Map(sources.map(({ metadata }) => [metadata.name!, only ?? metadata.name!]))
  for (const pair of pairs) {
    const [from, to, ...rest] = pair.split('=')
    if (!from || !to || rest.length > 0) throw new CommandError(`--node ${pair}: expected OLD=NEW`, usageStatus)
    if (targets && !targets.includes(to))
      throw new CommandError(`--node ${pair}: this cluster has no node ${to}: see skein node list`, usageStatus)
    names.set(from, to)
  }
  for (const { metadata } of sources) {
    const hostname = metadata.labels?.[hostnameLabel]
    if (hostname && !names.has(hostname)) names.set(hostname, names.get(metadata.name!)!)
  }
  return names
}

function visit(value: unknown, replace: (name: string) => string): void {
  if (typeof value !== 'object' || value === null) return
  const fields = value as Record<string, unknown>
  if ((fields.key === hostnameLabel || fields.key === 'metadata.name') && Array.isArray(fields.values))
    fields.values = fields.values.map(replace)
  for (const [key, inner] of Object.entries(fields)) {
    if ((key === 'nodeName' || key === hostnameLabel) && typeof inner === 'string') fields[key] = replace(inner)
    else visit(inner, replace)
  }
}

/** Changes a pod spec or a node affinity in place. */
export function renameNodes(value: unknown, names: ReadonlyMap<string, string>): void {
  visit(value, (name) => names.get(name) ?? name)
}

export function nodesNamedIn(value: unknown): string[] {
  const names: string[] = []
  visit(value, (name) => {
    names.push(name)
    return name
  })
  return names
}
