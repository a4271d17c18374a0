/** The cluster's backup settings: one ConfigMap, and a Secret for each destination. Pure. */
import {
  backupConfigMap,
  backupSecrets,
  lines,
  type Reject,
  type SettingKey,
  type SettingsData,
  SettingsSchema,
  settingsNamespace,
} from '../../../../framework/settings.ts'
import { type Address, locationOf, parseAddress } from '../destination/address.ts'
import { credentialChoices, credentialNames } from '../destination/credentials.ts'
import { maxKeep, type Schedule, scheduleByDefault, scheduleKeys } from '../scheduled/settings.ts'
import { type VolumeSettings, settingsSchema as volumesSchema } from '../volume/model/settings.ts'

export const backupObject = { namespace: settingsNamespace, name: backupConfigMap }
/** What Skein remembers about backups. */
export const stateObject = { namespace: settingsNamespace, name: 'skein-backup-state' }

export const maxDestinations = 8

/** One line of the key `destinations`. */
export interface ClusterDestination {
  address: Address
  /** The name of the Secret with its credentials. */
  secret: string
  /** The only nodes that connect to it. Absent: any full peer. */
  nodes?: string[]
}

const isName = (text: string): boolean => /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(text)

export function parseDestination(line: string, reject: Reject): ClusterDestination | undefined {
  const [where = '', ...words] = line.split(/\s+/)
  let address: Address
  try {
    address = parseAddress(where)
  } catch (error) {
    return reject((error as Error).message)
  }
  // Whoever edits the object would otherwise write and delete files as root on the servers.
  if (address.kind === 'folder') return reject('a directory belongs to one server: set it there with --snapshots')
  const options = new Map<string, string>()
  for (const word of words) {
    const [, name = '', value = ''] = /^(secret|nodes)=(.+)$/.exec(word) ?? []
    if (name === '' || options.has(name)) return reject('expected ADDRESS secret=NAME, and optionally nodes=NAME,NAME')
    options.set(name, value)
  }
  const [secret = '', nodes] = [options.get('secret'), options.get('nodes')?.split(',')]
  if (!isName(secret) || !secret.startsWith(backupSecrets.prefix))
    return reject(`expected secret=${backupSecrets.prefix}NAME, which is the Secret with the credentials`)
  if (nodes?.every(isName) === false) return reject('nodes: expected node names, separated by commas')
  return { address, secret, nodes }
}

export const destinationLine = ({ address, secret, nodes }: ClusterDestination): string =>
  `${address.text} secret=${secret}${nodes ? ` nodes=${nodes.join(',')}` : ''}`

const destinations: SettingKey<ClusterDestination[]> = {
  parse(text, reject) {
    const all = lines(parseDestination).parse(text, reject) ?? []
    const distinct = [...new Map(all.map((one) => [locationOf(one.address.text), one])).values()]
    if (distinct.length < all.length) reject('a destination is listed twice')
    if (distinct.length > maxDestinations) reject(`expected at most ${maxDestinations} destinations`)
    return distinct.slice(0, maxDestinations)
  },
}

export const backupSchema = new SettingsSchema({
  keys: {
    destinations,
    ...scheduleKeys,
    volumes: volumesSchema.spec.keys.enabled,
    volumeRate: volumesSchema.spec.keys.rate,
  },
  refusesUnknownKeys: true,
  unknownKeyEffect: 'While the key is there and keep is not set, this release keeps 1000 backups',
})

function credential(name: string): SettingKey<string> {
  const choices = credentialChoices[name]
  return {
    keepsWhiteSpace: true,
    parse(text, reject) {
      // It would make the nodes read any of their files.
      if (name === 'SFTP_KEY_FILE') return reject('a Secret cannot name a file: put the private key into SFTP_KEY')
      const value = /^SFTP_(PASSWORD|KEY_PASSPHRASE)$/.test(name) ? text.replace(/\n$/, '') : text.trim()
      return choices?.includes(value) === false ? reject(`expected ${choices.join(' or ')}`) : value
    },
  }
}

export const credentialsSchema = new SettingsSchema({
  isSecret: true,
  keys: Object.fromEntries([...credentialNames, 'SFTP_KEY'].map((name) => [name, credential(name)])),
  checkCombination(data, reject) {
    const hasAny = (...names: string[]) => names.some((name) => data[name])
    const needs = (...names: string[]) => hasAny(...names) || reject(names[0]!, `expected ${names.join(' or ')}`)
    const isSftp = Object.keys(data).some((name) => name.startsWith('SFTP_'))
    if (isSftp) needs('SFTP_HOST_KEY')
    if (isSftp) needs('SFTP_PASSWORD', 'SFTP_KEY')
    if (isSftp && !hasAny('AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY')) return
    needs('AWS_ACCESS_KEY_ID')
    needs('AWS_SECRET_ACCESS_KEY')
    needs('AWS_ENDPOINT_URL', 'AWS_REGION')
  },
})

/** The data of `skein-backup` without invalid values and unknown keys. */
export function validValues(data: SettingsData = {}): Record<string, string> {
  const { problems, unknownKeys } = backupSchema.inspect(data)
  const invalid = [...unknownKeys, ...problems.map(({ key }) => key)]
  return Object.fromEntries(
    Object.entries(data).flatMap(([key, value]) =>
      value === undefined || invalid.includes(key) ? [] : [[key, value]],
    ),
  )
}

/** Whether `keep` is invalid, or may be misspelled. The default must not remove backups then. */
export function hasDoubtfulKeep(data: SettingsData = {}): boolean {
  if (data.keep !== undefined) return validValues(data).keep === undefined
  return backupSchema.inspect(data).unknownKeys.length > 0
}

/** The values of `every` and `keep` that are in force. */
export function scheduleValues(data?: SettingsData): typeof scheduleByDefault {
  const { every = scheduleByDefault.every, keep = scheduleByDefault.keep } = validValues(data)
  return { every, keep: hasDoubtfulKeep(data) ? `${maxKeep}` : keep }
}

export function scheduleOf(data?: SettingsData): Schedule {
  const { every, keep } = backupSchema.read(scheduleValues(data))
  return every === 'never' ? { keep } : { everyMs: every, keep }
}

export function volumeSettingsOf({ volumes, volumeRate }: SettingsData = {}): VolumeSettings {
  return volumesSchema.inspect({ enabled: volumes, rate: volumeRate }).values
}
