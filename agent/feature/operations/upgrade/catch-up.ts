/** Gets the cluster's release for a node that cannot read the cluster's state. It needs only a link to one remembered peer. */

import { setTimeout as sleep } from 'node:timers/promises'
import { Backoff } from '../../../../mesh/clock/backoff.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { Tunnels } from '../../../../mesh/tunnel/tunnels.ts'
import { release } from '../../../framework/release.ts'
import { executableFor, verifyRelease } from '../../../release/manifest.ts'
import { parseSigningKey } from '../../../release/signature.ts'
import { type FileRequest, fileCall, releaseCall } from './model/peer-rpc.ts'
import { durationOf, releaseIdOf } from './plan/goal.ts'
import { assertReplaceable, measureExecutable } from './switch/executables.ts'
import { installedExecutable } from './switch/process.ts'
import { changeState, readState } from './switch/state.ts'
import { download } from './transfer/download.ts'

const rounds = 6
/** The node may have to fetch the whole state over a slow line. */
const timeoutMs = 30 * 60_000
const retryFailedMs = 60 * 60_000

/** Resolves to true when a trial is requested, and to false after a few minutes without success. */
export async function catchUp(mesh: Mesh, folder: string, signal: AbortSignal, log: Logger): Promise<boolean> {
  const { peers, standing } = mesh.remembered
  mesh.consensus.tree.planner.begin([...peers.keys()], standing)
  mesh.setPeers(peers)
  const backoff = new Backoff({ firstMs: 3000, maxMs: 120_000 })
  for (let round = 0; round < rounds; round++) {
    await sleep(backoff.nextMs(), undefined, { signal })
    const linked = mesh.links.status().filter(({ state }) => state === 'connected')
    for (const { peer } of linked.sort((a, b) => Number(b.isLocal ?? false) - Number(a.isLocal ?? false))) {
      try {
        await stageFrom(mesh.tunnels, peer, folder, signal)
        return true
      } catch (error) {
        signal.throwIfAborted()
        log.warn('this node is too old for its cluster, and got no newer release from a peer', {
          peer,
          error: (error as Error).message,
        })
      }
    }
  }
  return false
}

async function stageFrom(tunnels: Tunnels, peer: string, folder: string, signal: AbortSignal): Promise<void> {
  if (release.commit === 'source') throw new Error('it runs from source')
  const { trustedKeys = [], failure } = await readState(folder)
  const offer = await releaseCall.ask(tunnels, peer, {})
  if (!offer) throw new Error('the cluster has no finished Upgrade: upgrade this node by hand')
  const { manifest } = verifyRelease(offer.manifest, offer.signature, trustedKeys.map(parseSigningKey))
  const candidate = executableFor(manifest, release.target)
  const goal = `catch-up/${releaseIdOf(offer)}`
  if (failure?.goal === goal && Math.abs(Date.now() - failure.atMs) < retryFailedMs) throw new Error(failure.reason)
  const { sha256: installedSha256 } = await measureExecutable(installedExecutable)
  if (Bun.semver.order(manifest.version, release.version) < 0 || candidate.sha256 === installedSha256) {
    throw new Error(`the cluster's last Upgrade, to ${manifest.version}, is not newer: upgrade this node by hand`)
  }
  await assertReplaceable(installedExecutable, candidate)
  const peers = [
    {
      name: 'the peer',
      ask: (request: FileRequest) => fileCall.askBytes(tunnels, peer, { ...request, isUrgent: true }),
    },
  ]
  await download(candidate, { folder, base: installedExecutable, peers, signal, received() {} })
  // Any node that is ready and has quorum is better than one that cannot start.
  const rules = { timeoutMs, settleMs: durationOf({}, 'minHealthy'), tolerated: ['*'] }
  await changeState(folder, { previous: undefined, trial: { goal, candidate, installedSha256, starts: 0, ...rules } })
}
