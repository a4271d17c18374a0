import type { Client } from '../../../../../api/client/client.ts'
import type { Informer } from '../../../../../api/client/informer.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import { configmaps, nodes, secrets } from '../../../../../api/schema/generated/resources.ts'
import type { ConfigMap, Node, Secret } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { outsideCommand } from '../../../../framework/author/command-author.ts'
import { backupSecrets, decodeSecretData, settingsNamespace } from '../../../../framework/settings.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { Address } from '../destination/address.ts'
import type { Credentials } from '../destination/credentials.ts'
import type { Schedule } from '../scheduled/settings.ts'
import { announcedStores, listedStores, withdrawStores } from '../volume/store/announcement.ts'
import { formerObjects } from './former-objects.ts'
import {
  backupObject,
  backupSchema,
  type ClusterDestination,
  credentialsSchema,
  scheduleOf,
  stateObject,
} from './schema.ts'
import { changeConfigMap, readConfigMap } from './stored.ts'
import { backupDestinationLost, backupSettingsInvalid, practiceCluster } from './warnings.ts'

export interface BackupSettingsOptions {
  client: Client
  nodeName: string
  /** This node's destinations from `--snapshots`. */
  flagged: readonly Address[]
  /** The names of the full peers. */
  members(): string[]
  /** This node's key, if it was restored with `--practice`. */
  practiceKey?: string
  /** The keyring marks a practice cluster. A cluster that an earlier release restored has only `practiceKey`, which silences only backups. */
  isSilent?: boolean
  hasMember?(key: string): boolean
  log: Logger
}

/** The keys of `skein-backup-state`. */
export interface BackupState {
  /** The cluster's destinations when it last had any, one on each line. */
  destinations?: string
  /** `structureOf` the cluster at its newest snapshot. */
  structure?: string
  /** `revocationsOf` its users at that snapshot. */
  revocations?: string
  /** The key of the node that was restored for practice, for the nodes that join it. Another restore ends its membership. */
  practice?: string
}

const flaggedStores = (node: Node): string[] =>
  announcedStores(node).filter((name) => !listedStores(node).includes(name))

function outdatedStores(node: Node, listed: readonly ClusterDestination[]): string[] {
  const ofNode = listed.filter(({ nodes }) => nodes?.includes(node.metadata!.name!) ?? true)
  return listedStores(node).filter((name) => !ofNode.some(({ address }) => address.text === name))
}

/** This node's view of the backup settings, and of the destinations of the whole cluster. Reads only the local cache. */
export class BackupSettings {
  readonly #options: BackupSettingsOptions
  readonly #configMaps: Map<string, Informer<ConfigMap>>
  readonly #secrets: Informer<Secret>
  readonly #nodes: Informer<Node>

  constructor(options: BackupSettingsOptions) {
    const { client, log } = options
    const inSettings = (fieldSelector: string) => ({ namespace: settingsNamespace, fieldSelector, log })
    this.#options = options
    this.#configMaps = new Map(
      [backupObject, stateObject, ...formerObjects].map(({ name }) => [
        name,
        createInformer(client, configmaps, inSettings(`metadata.name=${name}`)),
      ]),
    )
    this.#secrets = createInformer(client, secrets, inSettings(`type=${backupSecrets.type}`))
    this.#nodes = createInformer(client, nodes, { log })
  }

  async synced(): Promise<void> {
    await Promise.all(this.#informers.map((informer) => informer.synced()))
  }

  stop(): void {
    for (const informer of this.#informers) informer.stop()
  }

  /** Calls when a setting or a credential has changed, and at once if there is any. */
  onSettings(changed: () => void): void {
    const state = this.#configMaps.get(stateObject.name)
    for (const informer of this.#informers.filter((one) => one !== state && one !== this.#nodes))
      informer.addHandler({ added: changed, updated: changed, deleted: changed })
  }

  /** Also calls when the state or a node's destinations have changed. */
  onAnyChange(changed: () => void): void {
    this.onSettings(changed)
    this.#configMaps.get(stateObject.name)!.addHandler({ added: changed, updated: changed, deleted: changed })
    const updated = (before: Node, after: Node) => {
      if (announcedStores(before).join() !== announcedStores(after).join()) changed()
    }
    this.#nodes.addHandler({ added: changed, updated, deleted: changed })
  }

  dataOf({ name }: { name: string }): Record<string, string> | undefined {
    return this.#configMaps.get(name)!.list()[0]?.data
  }

  get state(): BackupState {
    return this.dataOf(stateObject) ?? {}
  }

  get isPractice(): boolean {
    const { practiceKey, hasMember, isSilent = false } = this.#options
    return isSilent || practiceKey !== undefined || hasMember?.(this.state.practice ?? '') === true
  }

  get listed(): ClusterDestination[] {
    return backupSchema.inspect(this.dataOf(backupObject)).values.destinations ?? []
  }

  get schedule(): Schedule {
    return scheduleOf(this.dataOf(backupObject))
  }

  /**
   * Changes with every setting and credential, and reveals none. Nodes of 0.6.0 include the former ConfigMaps, and nodes whose digests
   * differ would take snapshots in turn without end.
   */
  get versions(): unknown[] {
    const data = [backupObject, ...formerObjects].map((object) => this.dataOf(object) ?? {})
    return [data, this.listed.map(({ secret }) => this.#secret(secret)?.metadata?.resourceVersion)]
  }

  /** The destinations that this node may connect to. */
  get own(): Address[] {
    const { flagged, nodeName } = this.#options
    const listed = this.listed
      .filter(({ nodes }) => nodes?.includes(nodeName) ?? true)
      .filter(({ address }) => !flagged.some(({ text }) => text === address.text))
      .map(({ address, nodes }) => ({
        ...address,
        isShared: nodes === undefined,
        credentials: () => this.#credentials(address),
      }))
    return [...flagged, ...listed].map((address) => (this.isPractice ? { ...address, isReadOnly: true } : address))
  }

  /** The names of the cluster's destinations, each with the members that connect to it. */
  get all(): Map<string, string[]> {
    const members = this.#options.members()
    const pairs = [
      ...this.listed.flatMap(({ address, nodes = members }) => nodes.map((node) => [address.text, node] as const)),
      ...this.#nodes.list().flatMap((node) => flaggedStores(node).map((name) => [name, node.metadata!.name!] as const)),
    ].filter(([, node]) => members.includes(node))
    const grouped = [...Map.groupBy(pairs, ([name]) => name)].sort(([a], [b]) => (a < b ? -1 : 1))
    return new Map(grouped.map(([name, found]) => [name, [...new Set(found.map(([, node]) => node))].sort()]))
  }

  get warnings(): Warning[] {
    const { problems, unknownKeys } = backupSchema.inspect(this.dataOf(backupObject))
    const [all, former] = [this.all, this.state.destinations]
    const invalid = [
      ...problems.map(({ key, message }) => `${key}: ${message}`),
      ...unknownKeys.map((key) => `${key}: unknown key`),
      ...this.listed.flatMap(({ address: { text }, nodes = [] }) => {
        if (!all.has(text)) return `no node of ${text} is a full peer`
        return nodes.flatMap((node) =>
          all.get(text)!.includes(node) ? [] : `the node ${node} of ${text} is not a full peer`,
        )
      }),
    ]
    return [
      ...(invalid.length > 0 ? [backupSettingsInvalid(invalid.slice(0, 5))] : []),
      ...(this.isPractice ? [practiceCluster(this.#options.isSilent === true)] : []),
      ...(former && all.size === 0 && !this.isPractice ? [backupDestinationLost(former.split('\n'))] : []),
    ]
  }

  /** What the cluster loses with this node. */
  removalWarnings(node: string): string[] {
    const all = this.all
    const lost = [...all].flatMap(([name, nodes]) => (nodes.join() === node ? name : []))
    if (lost.length === 0) return []
    const rest = lost.length === all.size ? 'no backup leaves the cluster' : 'no backup goes there'
    return [
      `only ${node} has the backup destination ${lost.join(' and ')}. Without that node, ${rest}, and volumes cannot be restored from it: see skein backup add-destination`,
    ]
  }

  /** Whether `write` has something to do. */
  get isBehind(): boolean {
    const isWithdrawn = this.#nodes.list().every((node) => outdatedStores(node, this.listed).length === 0)
    return !isWithdrawn || !Bun.deepEquals({ ...this.state, ...this.#observed }, this.state)
  }

  /** Withdraws removed destinations from the Nodes, and remembers the present ones. */
  async write(): Promise<void> {
    const { client } = this.#options
    const { destinations = [] } = backupSchema.inspect((await readConfigMap(client, backupObject))?.data).values
    for (const node of this.#nodes.list()) {
      const outdated = outdatedStores(node, destinations)
      if (outdated.length > 0) await withdrawStores(client, node, outdated)
    }
    await this.record(this.#observed)
  }

  record(changes: BackupState): Promise<void> {
    const change = (stored: ConfigMap) => {
      const data = { ...stored.data, ...changes }
      return Bun.deepEquals(data, stored.data ?? {}) ? undefined : { ...stored, data }
    }
    return outsideCommand(() => changeConfigMap(this.#options.client, stateObject, change))
  }

  get #observed(): BackupState {
    const destinations = [...this.all.keys()].join('\n')
    const practice = this.#options.practiceKey
    return { ...(destinations && { destinations }), ...(practice && { practice }) }
  }

  get #informers(): Informer<ConfigMap | Secret | Node>[] {
    return [...this.#configMaps.values(), this.#secrets, this.#nodes] as Informer<ConfigMap | Secret | Node>[]
  }

  #secret(name: string): Secret | undefined {
    return this.#secrets.get(`${settingsNamespace}/${name}`)
  }

  /** Looked up at each connection, so that a change needs no restart. */
  #credentials({ text }: Address): Credentials {
    const name = this.listed.find(({ address }) => address.text === text)?.secret
    if (name === undefined) throw new Error('it is no longer a destination of the cluster')
    const secret = this.#secret(name)
    if (!secret) throw new Error(`there is no Secret ${settingsNamespace}/${name} of type ${backupSecrets.type}`)
    const { values, problems } = credentialsSchema.inspect(decodeSecretData(secret.data))
    const [problem] = problems
    if (problem)
      throw new Error(`the Secret ${settingsNamespace}/${name} is invalid: ${problem.key}: ${problem.message}`)
    return values
  }
}
