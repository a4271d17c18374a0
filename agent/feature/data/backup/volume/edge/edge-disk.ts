import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { basename, isAbsolute, join } from 'node:path'
import type { Clock } from '../../../../../../mesh/clock/clock.ts'
import { UnknownPurposeError } from '../../../../../../mesh/tunnel/refusal.ts'
import type { Peer, Peers } from '../../../../../framework/peer-rpc.ts'
import type { LocalVolume } from '../../shared/volume.ts'
import type { Captured } from '../capture/capture.ts'
import type { Disk, Installed, Transfer } from '../disk/disk.ts'
import type { VolumeSettings } from '../model/settings.ts'
import type { RepositoryFiles } from '../restic/files.ts'
import { Overlay } from '../restic/overlay.ts'
import { type Restic, ResticError } from '../restic/restic.ts'
import { type EdgeWork, edgeJob, hasFolderCall } from './peer-rpc.ts'
import { withQuota } from './quota.ts'
import type { Grant, Sessions } from './sessions.ts'

interface Context {
  peers: Peers
  sessions: Sessions
  restic: Restic
  clock: Clock
  settings(): VolumeSettings
  volumes(): LocalVolume[]
  readKeep(): Promise<number>
}

/** An edge node's folders, as a full peer uses them. The edge node runs restic, and decides nothing. */
export function edgeDisk(context: Context, { key: peer, name: node }: Peer): Disk {
  const { peers, sessions, restic, settings, clock } = context
  const explained = (error: unknown): never => {
    if (!(error instanceof UnknownPurposeError)) throw error
    throw new Error(`${node} is still starting, or its volume backups have failed to start`)
  }
  const run = async (work: EdgeWork, transfer: Transfer, approve?: Grant['approve']) => {
    const { files, password } = await withSessionKey(restic, transfer.files)
    return sessions.during({ peer, files, approve }, async (session) => {
      const updates = edgeJob.ask(
        peers.tunnels,
        peer,
        { ...work, session, password, nowMs: clock.nowMs() },
        transfer.signal,
      )
      for await (const { progress, result, error } of updates) {
        if (progress) transfer.progress(String(progress.step), progress.doneBytes, progress.totalBytes)
        if (error) throw error.cause ? new ResticError('on the edge node', error.cause, '') : new Error(error.message)
        if (result) return result
      }
      throw new Error(`${node} has ended the job without a result`)
    })
  }
  return {
    has: ({ name, path }) => hasFolderCall.ask(peers.tunnels, peer, { name, path }).catch(explained),
    async capture(job, transfer) {
      const volume = context.volumes().find(({ name }) => name === job.name)
      if (!volume) throw new Error('the PVC was deleted')
      const limited = { ...transfer, files: await withQuota(transfer.files, volume, await context.readKeep()) }
      const startMs = clock.nowMs()
      const result = (await run({ capture: job, rate: settings().rate }, limited).catch(explained)) as Captured
      // The time goes onto the PV, where a wrong one would make the volume due again and again.
      const takenMs = Date.parse(result.backup.time)
      if (!(takenMs >= startMs && takenMs <= clock.nowMs() + 30_000)) throw new Error(`${node} has misdated the backup`)
      return result
    },
    async install(job, transfer, approve) {
      let approved: string | undefined
      const result = await run({ install: job }, transfer, async (path) => {
        if (approved || !isAbsolute(path) || basename(path) !== job.name) throw new Error('this is not the folder')
        approved = path
        await approve(path)
      }).catch(explained)
      if (!approved) throw new Error(`${node} has not asked for approval`)
      return { ...(result as Installed), path: approved }
    },
  }
}

/**
 * The repository as an edge node sees it: with one key file that is never stored, under a new password. So the node learns
 * the master key of this repository, which opens no other, and never the cluster's password.
 */
async function withSessionKey(
  restic: Restic,
  stored: RepositoryFiles,
): Promise<{ files: RepositoryFiles; password: string }> {
  const password = randomBytes(32).toString('hex')
  const storedKeys = (await stored.list('keys')).map(({ name }) => `keys/${name}`)
  const keys = new Overlay(stored)
  await restic.inScratch(async (directory) => {
    await writeFile(join(directory, 'password'), password, { mode: 0o600 })
    await restic.run(keys, ['key', 'add', `--new-password-file=${join(directory, 'password')}`])
  })
  for (const file of storedKeys) await keys.remove(file)
  const sourceOf = (name: string) => (name.startsWith('keys') ? keys : stored)
  const files: RepositoryFiles = {
    list: (type) => sourceOf(type).list(type),
    sizeOf: (file) => sourceOf(file).sizeOf(file),
    read: (file, range) => sourceOf(file).read(file, range),
    write: (file, content) => stored.write(file, content),
    remove: (file) => stored.remove(file),
  }
  return { files, password }
}
