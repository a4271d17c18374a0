/** Which images an edge node may get from a full peer. Pure. */
import { hasFinished, isMirrorPod } from '../../../../api/auth/node/references.ts'
import type { Pod, Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { type Credentials, pullCredentials } from '../../../worker/image/credentials.ts'
import { fullName } from '../../../worker/image/listing.ts'
import { type CatalogueEntry, digestNameOf } from '../../../worker/image/sharing/catalogue.ts'
import { grantOf } from '../../../worker/image/sharing/peers.ts'

/** An image that a pod names, with that pod's credentials for it. */
export interface ImageUse {
  name: string
  credentials: Credentials[]
}

/** Mirror pods do not count, because the node writes them itself. */
export function imageUses(
  node: string,
  pods: readonly Pod[],
  secretOf: (namespace: string, name: string) => Secret | undefined,
): ImageUse[] {
  return pods.flatMap((pod) => {
    if (pod.spec?.nodeName !== node || isMirrorPod(pod) || hasFinished(pod)) return []
    const { containers, initContainers = [], ephemeralContainers = [], volumes = [], imagePullSecrets = [] } = pod.spec
    const secrets = imagePullSecrets.flatMap(({ name = '' }) => secretOf(pod.metadata!.namespace!, name) ?? [])
    return [
      ...[...containers, ...initContainers, ...ephemeralContainers].flatMap(({ image }) => image ?? []),
      ...volumes.flatMap(({ image }) => image?.reference ?? []),
    ].map((image) => ({
      name: fullName(image),
      credentials: pullCredentials(image, secrets).map(({ credentials }) => credentials),
    }))
  })
}

export const isNamed = (entry: CatalogueEntry, name: string | undefined): boolean =>
  entry.name === name || digestNameOf(entry) === name

/** The entries that these uses open. The hashes of other credentials are removed, because they allow guessing passwords. */
export function permittedEntries(
  entries: readonly CatalogueEntry[],
  salt: string,
  uses: readonly ImageUse[],
): CatalogueEntry[] {
  return entries.flatMap((entry) => {
    const held = uses
      .filter(({ name }) => isNamed(entry, name))
      .flatMap(({ credentials }) => [undefined, ...credentials].map((one) => grantOf(salt, one)))
    const grants = entry.grants.filter((grant) => held.includes(grant))
    return grants.length > 0 ? { ...entry, grants } : []
  })
}
