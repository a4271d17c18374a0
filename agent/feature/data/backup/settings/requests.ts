/** Serves the commands that show and change the cluster's destinations. */
import { createHash } from 'node:crypto'
import type { Client } from '../../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { secrets } from '../../../../../api/schema/generated/resources.ts'
import { AdminRefusal, type RequestOf } from '../../../../framework/admin-rpc.ts'
import { backupSecrets, settingsNamespace as namespace } from '../../../../framework/settings.ts'
import { type Address, locationOf } from '../destination/address.ts'
import type { ExpiryCheck } from '../destination/destination.ts'
import { withDestination } from '../destination/open.ts'
import { snapshotsAmong } from '../scheduled/name.ts'
import type { BackupSettings } from './cluster-settings.ts'
import { firstDestinationObstacle, type RecoveryKeyFacts } from './first-destination.ts'
import type { AddedDestination, addDestinationCall, ShownSettings } from './rpc.ts'
import {
  backupObject,
  backupSchema,
  credentialsSchema,
  destinationLine,
  parseDestination,
  scheduleValues,
} from './schema.ts'
import { changeConfigMap } from './stored.ts'

export interface Sources {
  client: Client
  settings: BackupSettings
  nodeName: string
  members(): string[]
  recoveryKey: RecoveryKeyFacts
}

function refuse(message: string): never {
  throw new AdminRefusal(message)
}

/** The Secret that `addDestination` creates. */
const secretFor = (address: string): string =>
  backupSecrets.prefix + createHash('sha256').update(address).digest('hex').slice(0, 8)

const addressOf = (line: string): string => line.trim().split(/\s/, 1)[0]!

const asksForKey = (settings: BackupSettings): boolean => settings.listed.length === 0 && !settings.isPractice

export function showSettings({ settings }: Sources): ShownSettings {
  const data = settings.dataOf(backupObject)
  const listed = settings.listed.map(({ address }) => address.text)
  return {
    data: { ...scheduleValues(data), ...data },
    destinations: [...settings.all].map(([name, nodes]) => ({ name, nodes, isListed: listed.includes(name) })),
    isPractice: settings.isPractice,
    asksForKey: asksForKey(settings),
  }
}

/**
 * Adds a destination, or replaces its credentials and nodes. It is tried first, if this node is to use it.
 * The cluster's first destination turns volume backups on, unless an administrator has decided about them.
 */
export async function addDestination(
  { client, settings, nodeName, members, recoveryKey }: Sources,
  { address: given, credentials, nodes, recoveryPublicKey }: RequestOf<typeof addDestinationCall>,
): Promise<AddedDestination> {
  // Under two names, a destination would get each backup twice, and so keep only half the history.
  const spellings = [...settings.listed.map(({ address }) => address.text), ...settings.all.keys()]
  const where = spellings.find((text) => locationOf(text) === locationOf(given)) ?? given
  if (/\s/.test(where)) refuse('the address must not contain spaces: write %20')
  const known = settings.listed.find(({ address }) => address.text === where)
  // A Secret that somebody else has created may be shared, or come from Git.
  const secret = secretFor(where)
  const names = nodes ?? known?.nodes
  const destination = parseDestination(`${where} secret=${secret}${names ? ` nodes=${names}` : ''}`, refuse)!
  const stranger = nodes?.find((name) => !members().includes(name))
  if (stranger !== undefined) refuse(`${stranger} is not a full peer of the cluster: skein node list shows them`)
  const { values, problems } = credentialsSchema.inspect(credentials)
  if (problems[0]) refuse(`the credentials are incomplete or invalid: ${problems[0].message}`)
  const edited = (text = '') => {
    const others = text.split('\n').filter((line) => line !== '' && addressOf(line) !== where)
    const destinations = `${[...others, destinationLine(destination)].join('\n')}\n`
    const [problem] = backupSchema.inspect({ destinations }).problems
    return problem ? refuse(`destinations: ${problem.message}`) : destinations
  }
  edited(settings.dataOf(backupObject)?.destinations)
  const obstacle = asksForKey(settings) ? await firstDestinationObstacle(recoveryKey, recoveryPublicKey) : undefined
  if (obstacle !== undefined) refuse(obstacle)
  const isUsedHere = destination.nodes?.includes(nodeName) ?? true
  const expiry = isUsedHere ? await tryOut({ ...destination.address, credentials: () => values }) : undefined
  // New credentials are never refused. Nor is a bucket with backups, which a restore may need.
  if (expiry?.problem && !spellings.includes(where) && !expiry.hasBackups)
    refuse(`nothing was changed, because ${expiry.problem}: remove the rule, or limit it to noncurrent versions`)
  const isFirst = spellings.length === 0 && !settings.isPractice
  const data = Object.fromEntries(
    Object.entries(credentials).map(([key, text]) => [key, Buffer.from(text).toString('base64')]),
  )
  const object = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace, name: secret },
    type: backupSecrets.type,
    data,
  }
  await client.resource(secrets, namespace).patch(secret, object, { type: 'apply', force: true, fieldManager: 'skein' })
  let enablesVolumes = false
  await changeConfigMap(client, backupObject, (stored) => {
    enablesVolumes = isFirst && stored.data?.volumes === undefined
    const destinations = edited(stored.data?.destinations)
    return { ...stored, data: { ...stored.data, destinations, ...(enablesVolumes && { volumes: 'true' }) } }
  })
  const isUnchecked = destination.address.kind === 's3' && !expiry?.isKnown
  return { enablesVolumes, warning: expiry?.problem ?? (isUnchecked ? uncheckedBucket : undefined) }
}

const uncheckedBucket =
  "the bucket's lifecycle rules could not be read: make sure that none expires current objects, because new backups reuse old files"

function tryOut(address: Address): Promise<Partial<ExpiryCheck> & { hasBackups: boolean }> {
  return withDestination(address, undefined, async (destination) => {
    const [newest] = snapshotsAmong(await destination.list())
    return { ...(await destination.checkExpiry?.(newest?.name)), hasBackups: newest !== undefined }
  }).catch(({ message }: Error) => refuse(`nothing was changed, because ${address.text} cannot be read: ${message}`))
}

/** The backups in the destination stay. */
export async function removeDestination({ client, settings }: Sources, where: string): Promise<{ isLast: boolean }> {
  const all = settings.all
  let rest = ''
  await changeConfigMap(client, backupObject, (stored) => {
    const lines = stored.data?.destinations?.split('\n') ?? []
    if (where === '' || !lines.some((line) => addressOf(line) === where)) {
      const nodes = all.get(where)
      refuse(
        nodes
          ? `this destination is set with --snapshots on ${nodes.join(' and ')}: change that flag there`
          : 'the cluster has no such destination: skein backup settings shows them',
      )
    }
    rest = lines.filter((line) => addressOf(line) !== where).join('\n')
    return { ...stored, data: { ...stored.data, destinations: rest } }
  })
  if (!rest.includes(`secret=${secretFor(where)}`)) {
    await client.resource(secrets, namespace).delete(secretFor(where)).catch(ignoreNotFound)
  }
  return { isLast: [...all.keys()].every((name) => name === where) }
}
