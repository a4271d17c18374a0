/** Serves the commands. Only these ask other nodes about their volumes. */

import { UnknownPurposeError } from '../../../../../mesh/tunnel/refusal.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import type { SettingsData } from '../../../../framework/settings.ts'
import { volumeSettingsOf } from '../settings/schema.ts'
import { storeSettings } from '../settings/stored.ts'
import type { LocalVolume } from '../shared/volume.ts'
import type { BackupContext } from './context.ts'
import type { Engine } from './engine.ts'
import { progressCall } from './job/peer-rpc.ts'
import { claimOf, isRepositoryPath, type Progress } from './model/backup.ts'
import { agentOf } from './model/placement.ts'
import type { BackupListing, ForgottenBackup, Update, Verdict, VolumeSchedule } from './model/rpc.ts'
import { settingsSchema } from './model/settings.ts'
import { nodeFacts } from './node-facts.ts'
import { backUpStream, tenantBackUpStream } from './peer-rpc.ts'
import { firstWorking, lacksKeys, noDestination } from './store/stores.ts'

export async function changeSettings(engine: Engine, changes: SettingsData): Promise<VolumeSchedule> {
  const [invalid] = settingsSchema.inspect(changes).problems
  if (invalid) throw new AdminRefusal(`volume ${invalid.key}: ${invalid.message}`)
  if (changes.enabled === 'true' && (await engine.stores.all()).size === 0) {
    throw new AdminRefusal(noDestination)
  }
  const data = await storeSettings(engine.context.client, { volumes: changes.enabled, volumeRate: changes.rate })
  return { ...volumeSettingsOf(data), problems: changes.enabled === 'true' ? (await askHolders(engine)).problems : [] }
}

export async function* backUp(
  engine: Engine,
  claim: string | undefined,
  signal: AbortSignal,
  isByTenant = false,
): AsyncGenerator<Update> {
  const { context } = engine
  const stream = isByTenant ? tenantBackUpStream : backUpStream
  const volumes = claim ? [volumeOf(context, claim)] : context.volumes().filter(({ isExcluded }) => !isExcluded)
  const nodes = await nodeFacts(context)
  for (const volume of volumes) {
    const node = nodes.find(({ name }) => name === volume.node)
    try {
      if (!node) throw new Error(notMember)
      const agent = agentOf(nodes, node)
      if (!agent || agent.name === context.nodeName) yield* backUpHere(engine, volume, isByTenant)
      else yield* stream.ask(context.peers.tunnels, agent.key, volume.claim, signal)
    } catch (error) {
      yield { outcome: { claim: volume.claim, problem: node?.obstacle ?? problemWith(volume.node, error) } }
    }
  }
}

export function backUpHere({ backups }: Engine, volume: LocalVolume, isByTenant: boolean): AsyncGenerator<Update> {
  const job = isByTenant ? backups.backUpForTenant(volume) : backups.backUp(volume)
  return backups.jobs.follow(volume.node, job, volume.claim)
}

/** Reads every repository in every destination. */
export async function* verify(
  { context, stores, passwords, backups }: Engine,
  only: string | undefined,
): AsyncGenerator<{ verdict?: Verdict }> {
  assertClaim(only)
  const all = await stores.all()
  if (all.size === 0) throw new AdminRefusal(noDestination)
  for (const [destination, routes] of all) {
    let repositories: string[] = []
    const store = await firstWorking(routes, async (route) => {
      repositories = await route.repositories(only)
    }).catch((error: Error) => error)
    if (store instanceof Error) {
      yield { verdict: { destination, problem: store.message } }
      continue
    }
    for (const repository of repositories) {
      const result = passwords.opens(repository)
        ? store.verify(repository).then(
            ({ damage, incomplete }) => ({ damage, incomplete: incomplete.length }),
            ({ message }: Error) => ({ problem: message }),
          )
        : Promise.resolve({ problem: `it ${lacksKeys}` })
      while (!(await Promise.race([result, Bun.sleep(1000)]))) yield {}
      yield { verdict: { claim: claimOf(repository), repository, destination, ...(await result) } }
    }
  }
  for (const volume of context.volumes().filter(({ claim }) => claim === (only ?? claim))) {
    const damage = await backups.findMissing(volume)
    yield damage ? { verdict: { claim: volume.claim, repository: volume.repository, damage } } : {}
  }
}

export async function passwordFiles({ stores }: Engine, fingerprint: string): Promise<Record<string, string>> {
  const files = {}
  const problems = await stores.visit(
    async (store) => void Object.assign(files, await store.passwordFiles(fingerprint)),
  )
  if (Object.keys(files).length === 0 && problems.length > 0) throw new AdminRefusal(problems.join('; '))
  return files
}

/** @param own limits the overview to these volumes */
export async function list(engine: Engine, only: string | undefined, own?: LocalVolume[]): Promise<BackupListing> {
  assertClaim(only)
  if (only) {
    if ((await engine.stores.all()).size === 0) throw new AdminRefusal(noDestination)
    const { backups, unreadable, problems } = await engine.stores.find(only)
    const listed = backups.map(({ files: _files, store: _store, ...backup }) => backup)
    return { volumes: [], backups: listed, problems: [...problems, ...unreadable.map(({ reason }) => reason)] }
  }
  const rows = new Map<string, BackupListing['volumes'][number]>()
  const rowOf = (claim: string) => rows.get(claim) ?? rows.set(claim, { claim, destinations: [] }).get(claim)!
  for (const { claim, node, lastBackupMs, isBindMount, path, isExcluded } of own ?? engine.context.volumes()) {
    Object.assign(rowOf(claim), { node, lastBackup: lastBackupMs && new Date(lastBackupMs).toISOString() })
    if (isBindMount) rowOf(claim).bindMount = { path, isExcluded }
  }
  const unlisted = await engine.stores.visit(async (store) => {
    const repositories = own ? [] : await store.repositories()
    for (const { claim } of own ?? []) repositories.push(...(await store.repositories(claim)))
    for (const claim of new Set(repositories.map(claimOf))) rowOf(claim).destinations.push(store.name)
  })
  const { running, problems } = await askHolders(engine, own)
  for (const progress of running) if (!own || rows.has(progress.claim)) rowOf(progress.claim).progress = progress
  return { volumes: [...rows.keys()].sort().map(rowOf), backups: [], problems: [...unlisted, ...problems] }
}

function assertMayForget({ stores }: Engine, claim: string, keep: number): void {
  assertClaim(claim)
  if (!Number.isInteger(keep) || keep < 0) throw new AdminRefusal('--keep: expected a whole number')
  if (stores.own.length === 0)
    throw new AdminRefusal(
      'only a node with --snapshots or a destination of the cluster can remove backups: run this there',
    )
}

export async function planForget(engine: Engine, claim: string, keep: number): Promise<ForgottenBackup[]> {
  assertMayForget(engine, claim, keep)
  const backups: ForgottenBackup[] = []
  for (const store of engine.stores.own)
    for (const id of (await store.planForget(claim, keep)).ids) backups.push({ id, destination: store.name })
  return backups
}

export async function forget(engine: Engine, claim: string, keep: number): Promise<{ removed: number }> {
  assertMayForget(engine, claim, keep)
  let removed = 0
  for (const store of engine.stores.own) removed += await store.forget(claim, keep)
  return { removed }
}

/** Asks the nodes that have volumes what they are doing, which also shows those that cannot make backups. */
async function askHolders(
  { context, backups, restores }: Engine,
  volumes = context.volumes(),
): Promise<{ running: Progress[]; problems: string[] }> {
  const running = [backups, restores].flatMap(({ jobs }) => jobs.progress)
  const problems: string[] = []
  const others = volumes.filter(({ node, isExcluded }) => !isExcluded && node !== context.nodeName)
  const ask = async (node: string) => {
    try {
      running.push(...(await progressCall.ask(context.peers.tunnels, keyOf(context, node), {})))
    } catch (error) {
      problems.push(problemWith(node, error))
    }
  }
  await Promise.all([...new Set(others.map(({ node }) => node))].map(ask))
  return { running, problems: problems.sort() }
}

export function volumeOf({ volumes }: BackupContext, claim: string, advice = 'see skein volumes backups'): LocalVolume {
  const volume = volumes().find((other) => other.claim === claim)
  if (!volume) throw new AdminRefusal(`there is no bound local-path, copied or mirrored PVC ${claim}: ${advice}`)
  return volume
}

/** The name becomes part of a path in the destinations. */
export function assertClaim(claim: string | undefined): void {
  if (claim !== undefined && !isRepositoryPath(claim, 2)) throw new AdminRefusal('expected a PVC as NAMESPACE/NAME')
}

const notMember = 'this node is not a member of the cluster'

function keyOf({ nodes }: BackupContext, node: string): string {
  const member = nodes().find(({ name }) => name === node)
  if (!member) throw new Error(notMember)
  return member.key
}

function problemWith(node: string, error: unknown): string {
  return error instanceof UnknownPurposeError
    ? `${node} cannot back up its volumes: it is still starting, or that feature has failed`
    : `${node}: ${(error as Error).message}`
}
