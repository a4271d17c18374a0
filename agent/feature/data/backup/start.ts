import { existsSync } from 'node:fs'
import type { Revocations } from '../../../../api/auth/revocations.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import { findKeyFiles } from '../../../cluster/recovery-key-files.ts'
import { backupRemovalWarningsCall } from '../../../cluster/rpc.ts'
import { type AdminHandler, handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import type { ValueOf } from '../../../framework/flags.ts'
import { gauge } from '../../../framework/metrics.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { TrafficAttribution } from '../../../framework/traffic-attribution.ts'
import type { backupFlags } from './flags.ts'
import {
  checkSnapshotsCall,
  listSnapshotsCall,
  pruneSnapshotsCall,
  scheduleCall,
  takeExtraSnapshotCall,
  takeSnapshotCall,
} from './rpc.ts'
import type { SnapshotFeed } from './scheduled/feed.ts'
import { servePeerCalls } from './scheduled/peer-rpc.ts'
import type { SnapshotStatus } from './scheduled/report.ts'
import type { SnapshotScheduler } from './scheduled/scheduler.ts'
import { BackupSettings } from './settings/cluster-settings.ts'
import { firstDestinationGuard, type RecoveryKeyFacts } from './settings/first-destination.ts'
import type { Sources } from './settings/requests.ts'
import { destinationRisks } from './settings/risks.ts'
import { addDestinationCall, removeDestinationCall, showSettingsCall } from './settings/rpc.ts'
import { backupObject, backupSchema, scheduleValues } from './settings/schema.ts'
import { confirmedKeep, storeSettings } from './settings/stored.ts'
import { StructureWatch } from './structure/structure-watch.ts'

/** What backups need of the feature `users`, whose folder imports this one indirectly. */
interface UserCertificates {
  overview(): { revokedUsers: { name: string; timeMs: number }[]; certificates: { id: string; state: string }[] }
}

interface Needs {
  options: ValueOf<typeof backupFlags>
  directory: DataDirectory
  assignment: NodeAssignment
  liveKeyring: LiveKeyring
  mesh: Mesh
  attribution: TrafficAttribution
  cluster: OpenCluster
  localApi: LocalApi
  revocations: Revocations
  userCertificates: UserCertificates
  log: Logger
}

/** The delay before the first round, which lets links and pods start first. Shorter if snapshots are already in use. */
const firstPauseMs = { usual: 10 * 60_000, inUse: 10_000, restored: 0 }

/** How long a node leaves a write to each earlier member. */
const writeDelayMs = 2000

/** Runs scheduled snapshots, and follows the backup settings. The scheduler is loaded for the first round or request. */
export async function start(node: Needs): Promise<Started<{ snapshots: SnapshotFeed }>> {
  const { options, directory, assignment, liveKeyring, mesh, cluster, localApi } = node
  const log = node.log.child('snapshots')
  const client = localApi.client('system:skein:snapshots')
  const { membership } = cluster
  const { nodeName } = assignment
  const members = () => membership.members.map(({ name }) => name)
  const rank = () => Math.max(0, members().indexOf(nodeName))
  const { destinations: flagged, credentialsFile } = options.snapshots
  const practiceKey = existsSync(directory.practice) ? mesh.links.self : undefined
  const hasMember = (key: string) => membership.member(key) !== undefined
  const isSilent = liveKeyring.current.operations.isPractice
  const settings = new BackupSettings({ client, nodeName, flagged, members, practiceKey, isSilent, hasMember, log })
  await settings.synced()
  const tunnels = node.attribution.tunnels(mesh.tunnels, 'backups')
  const peers = { links: mesh.links, tunnels, members: () => membership.members }
  const recoveryKey: RecoveryKeyFacts = {
    publicKey: () => liveKeyring.current.recoveryPublicKey,
    files: async () => (await findKeyFiles(peers, directory)).found,
  }
  localApi.registry.admission.add(firstDestinationGuard(recoveryKey))
  const { clock } = mesh.consensus
  let keeper: SnapshotScheduler | undefined
  const statusListeners = new Set<() => void>()
  const snapshots: SnapshotFeed = {
    get destinations() {
      return settings.own
    },
    credentialsFile,
    status: () => keeper?.status.snapshots,
    onStatus(listener) {
      statusListeners.add(listener)
      return () => statusListeners.delete(listener)
    },
  }
  const structure = new StructureWatch({
    client,
    settings,
    liveKeyring,
    rank,
    clock,
    log,
    nodes: () => [...membership.nodes.map(({ key }) => key), ...membership.awaited.map(({ name }) => name)],
    revoked: () => revokedAmong(node.userCertificates),
    hasSnapshot: () => snapshots.status()?.newest !== undefined,
    take: async () => (await open()).take({ isAfterChange: true }),
  })
  const open = async (): Promise<SnapshotScheduler> => {
    const { SnapshotScheduler } = await import('./scheduled/scheduler.ts')
    keeper ??= new SnapshotScheduler({
      store: cluster.store,
      liveKeyring,
      assignment,
      mesh,
      clock,
      log,
      credentialsFile,
      schedule: () => settings.schedule,
      runTransfer: node.attribution.transfers('backups'),
      folder: directory.snapshots,
      dueFile: directory.snapshotDue,
      peers,
      destinations: () => settings.own,
      readKeep: () => confirmedKeep(client),
      recording: () => structure.recording(),
      reported() {
        for (const listener of statusListeners) listener()
        structure.reconciler.wake()
      },
    })
    return keeper
  }
  servePeerCalls(tunnels, open)
  const isInUse = flagged.length > 0 || existsSync(directory.snapshots)
  const situation = existsSync(directory.snapshotDue) ? 'restored' : isInUse ? 'inUse' : 'usual'
  const reconciler = new Reconciler({
    reconcile: async () => (await open()).round(),
    failed: ({ message }) => log.warn('scheduled snapshots were not checked; trying again', { error: message }),
    retry: 60_000,
  })
  const writer = new Reconciler({
    reconcile: () => (settings.isBehind ? settings.write() : undefined),
    failed: ({ message }) => log.info('the backup settings were not applied; trying again', { error: message }),
    retry: { firstMs: 1000, maxMs: 300_000 },
  })
  settings.onSettings(() => {
    reconciler.wake()
    for (const listener of statusListeners) listener()
  })
  const changed = () => {
    writer.wakeAfter(rank() * writeDelayMs)
    structure.reconciler.wake()
  }
  settings.onAnyChange(changed)
  const subscriptions = [
    membership.onChange(changed),
    liveKeyring.onChange(changed),
    node.revocations.subscribe(changed),
  ]
  return {
    gives: { snapshots },
    runnables: [
      { runsOn: 'one-node', reconciler, firstDelayMs: firstPauseMs[situation] },
      { runsOn: 'one-node', reconciler: writer },
      { runsOn: 'one-node', reconciler: structure.reconciler },
    ],
    async stop() {
      for (const unsubscribe of subscriptions) unsubscribe()
      structure.stop()
      settings.stop()
    },
    status: () => keeper?.status ?? {},
    warnings: () => [...settings.warnings, ...(keeper?.warnings ?? [])],
    risks: () => destinationRisks(settings.all.size),
    metrics: () => metricsOf(keeper?.status.snapshots),
    admin: adminHandlers({ client, settings, nodeName, members, recoveryKey }, open),
  }
}

function revokedAmong(users: UserCertificates): string[] {
  const { revokedUsers, certificates } = users.overview()
  return [
    ...revokedUsers.map(({ name, timeMs }) => `${name} ${timeMs}`),
    ...certificates.flatMap(({ id, state }) => (state === 'revoked' ? id : [])),
  ]
}

function adminHandlers(sources: Sources, open: () => Promise<SnapshotScheduler>): AdminHandler[] {
  const { client, settings } = sources
  const requests = () => import('./settings/requests.ts')
  return [
    handle(takeSnapshotCall, async () => ({ name: await (await open()).take() })),
    handle(takeExtraSnapshotCall, async () => ({ name: await (await open()).take({ isExtra: true }) })),
    handle(listSnapshotsCall, async () => (await open()).list()),
    handle(pruneSnapshotsCall, async () => ({ problems: await (await open()).pruneEverywhere() })),
    handle(checkSnapshotsCall, async () => (await open()).check()),
    handle(scheduleCall, async (changes) => {
      if (Object.keys(changes).length === 0) return scheduleValues(settings.dataOf(backupObject))
      backupSchema.read(changes)
      return scheduleValues(await storeSettings(client, changes))
    }),
    handle(showSettingsCall, async () => (await requests()).showSettings(sources)),
    handle(addDestinationCall, async (request) => (await requests()).addDestination(sources, request)),
    handle(removeDestinationCall, async ({ address }) => (await requests()).removeDestination(sources, address)),
    handle(backupRemovalWarningsCall, ({ name }) => settings.removalWarnings(name)),
  ]
}

function metricsOf({ everyMs = Number.NaN, newest, checked = '', surplus = 0 }: SnapshotStatus = {}) {
  return [
    gauge('skein_snapshot_interval_seconds', 'Scheduled interval between backups.', everyMs / 1000),
    gauge(
      'skein_snapshot_newest_timestamp_seconds',
      "When the cluster's newest backup was taken.",
      Date.parse(newest?.taken ?? '') / 1000,
    ),
    gauge('skein_snapshot_copies', 'Nodes that hold the newest backup.', newest?.nodes.length ?? Number.NaN),
    gauge('skein_snapshot_surplus', 'Backups beyond keep on the fullest node or destination.', surplus),
    gauge('skein_snapshot_checked_timestamp_seconds', 'When a trial restore last passed.', Date.parse(checked) / 1000),
  ].filter(({ value }) => !Number.isNaN(value))
}
