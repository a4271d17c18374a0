/** Serves the commands of a namespace's users, who see nothing of other namespaces. */
import { namespaces } from '../../../../../api/schema/generated/resources.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import type { Engine } from './engine.ts'
import { splitKeyId } from './model/backup.ts'
import type { BackupListing, Update } from './model/rpc.ts'
import * as requests from './requests.ts'

const locally = { resourceVersion: '0' }

export async function list(engine: Engine, namespace: string, claim: string | undefined): Promise<BackupListing> {
  if (claim !== undefined) assertInside(claim, namespace)
  const { client, volumes } = engine.context
  const { metadata } = await client.resource(namespaces).get(namespace, locally)
  const own = volumes().filter((volume) => volume.namespace === namespace)
  const listing = await requests.list(engine, claim, own)
  // An earlier namespace of this name may have been another tenant's.
  const backups = listing.backups.filter(
    ({ origin, repository }) =>
      origin?.namespaceUid === metadata?.uid || own.some((one) => one.repository === splitKeyId(repository).volume),
  )
  const problem = 'the list is incomplete: a user with the role viewer can see why'
  return { volumes: listing.volumes, backups, problems: listing.problems.length > 0 ? [problem] : [] }
}

export async function* backUp(
  engine: Engine,
  namespace: string,
  claim: string | undefined,
  signal: AbortSignal,
): AsyncGenerator<Update> {
  const { context } = engine
  assertInside(claim, namespace)
  const { isBindMount, isExcluded } = requests.volumeOf(context, claim)
  if (context.settings().enabled === false || (isBindMount && isExcluded))
    throw new AdminRefusal(`the backups of ${claim} are turned off, so a backup needs the role operator`)
  // While a backup waits, its progress is that of another namespace's volume.
  for await (const { progress, outcome } of requests.backUp(engine, claim, signal, true))
    yield { outcome, progress: progress && (progress.claim === claim ? progress : { claim, step: 'waiting' }) }
}

function assertInside(claim: string | undefined, namespace: string): asserts claim is string {
  if (!claim?.startsWith(`${namespace}/`)) throw new AdminRefusal(`expected a PVC as ${namespace}/NAME`)
}
