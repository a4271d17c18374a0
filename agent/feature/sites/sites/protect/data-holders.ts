import type { Client } from '../../../../../api/client/client.ts'
import { holdersOf, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { matchesNodeSelector } from '../../../../control/object/node-selector.ts'
import { volumeHandleOf } from '../../../../control/object/replicated-volume.ts'

/** The names of the nodes that have a local volume, a primary or a replica of one of these namespaces. */
export async function readDataHolders(
  client: Client,
  namespaces: ReadonlySet<string>,
  nodes: readonly Node[],
): Promise<Set<string>> {
  const { items } = await client.resource(persistentvolumes).list()
  const volumes = items.filter(({ spec }) => namespaces.has(spec?.claimRef?.namespace ?? ''))
  const handles = new Set(volumes.flatMap((volume) => volumeHandleOf(volume) ?? []))
  // The kind is served only once a cluster has such a volume.
  const replicated = handles.size > 0 ? (await client.resource(replicatedVolumes).list()).items : []
  const ofReplicated = replicated.flatMap((volume) => (handles.has(nameOf(volume)) ? holdersOf(volume.status) : []))
  const ofLocal = volumes.flatMap(({ spec }) => {
    const required = spec?.nodeAffinity?.required
    const able = required ? nodes.filter((node) => matchesNodeSelector(required, node)) : []
    return able.length === 1 ? able.map(nameOf) : []
  })
  return new Set([...ofReplicated, ...ofLocal])
}
