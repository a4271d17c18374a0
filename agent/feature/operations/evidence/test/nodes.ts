import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Links } from '../../../../../mesh/link/links.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { linkedMembers } from '../../../../framework/peer-rpc.ts'
import { linkedPeers } from '../../../../framework/test/peers.ts'
import { EvidenceExchange } from '../exchange.ts'
import { holdersOf } from '../holders.ts'
import type { Evidence } from '../record.ts'
import { EvidenceStore } from '../store.ts'

export function crashOf(podUid: string, namespace = 'shop', owner = podUid): Evidence {
  const container = { namespace, owner, podUid, name: 'main', exitCode: 3 }
  return { id: crypto.randomUUID(), node: 's3', cause: 'crashed', atMs: Date.now(), container, lines: ['bad row'] }
}

/** s1 is alone in its site. s2, s3 and the edge node s4 share a site, and the uplink of s4 is s1. */
export async function evidenceNodes({ starting = '', encrypted = '' } = {}) {
  const { network, all, calls } = linkedPeers(4, 0)
  while (all.some((peers) => linkedMembers(peers).length < 4)) await Bun.sleep(1)
  const directory = mkdtempSync(join(tmpdir(), 'skein-evidence-'))
  const nodes = all
    .filter(({ links }) => links.self !== starting)
    .map((peers) => {
      const nodeName = peers.links.self
      const store = new EvidenceStore(join(directory, nodeName), nodeName === encrypted)
      const fullPeers = peers.members().slice(0, 3)
      const exchange = new EvidenceExchange({
        nodeName,
        peers,
        store,
        isEdge: (key) => key === 's4',
        holdersOf: (node) =>
          nodeName === 's4'
            ? [fullPeers[0]!]
            : holdersOf(node, fullPeers, (name) => (name === 's1' ? 'office' : 'shop')),
        nowMs: Date.now,
        log: silentLogger,
      })
      const links = peers.links as Links
      links.onChange(() => exchange.linksChanged())
      const report = (evidence: Evidence): Promise<void> =>
        exchange.record(evidence).then(() => exchange.sender.runNow())
      return { nodeName, peers, store, exchange, report }
    })
  return {
    network,
    calls,
    directory,
    node: (name: string) => nodes.find(({ nodeName }) => nodeName === name)!,
    keepers: () => nodes.filter(({ store }) => store.all.length > 0).map(({ nodeName }) => nodeName),
    async [Symbol.asyncDispose]() {
      for (const { exchange } of nodes) await exchange.sender.stop()
      rmSync(directory, { recursive: true })
    },
  }
}
