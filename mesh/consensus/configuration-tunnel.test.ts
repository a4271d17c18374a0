import { expect, test } from 'bun:test'
import type { PeerAddresses } from '../link/links.ts'
import { MemoryLinkNetwork } from '../link/test/memory-links.ts'
import { silentLogger } from '../logger/logger.ts'
import { openTunnels } from '../tunnel/open-tunnels.ts'
import { requestConfiguration, serveConfiguration } from './configuration-tunnel.ts'

const identity = { cluster: 'k', generation: 1 }
const nowhere: PeerAddresses = { udp: [], webSocket: [] }

test('who lost its log is told who votes by a voter, not by a learner that may have missed the last change', async () => {
  const network = new MemoryLinkNetwork()
  const [asking, learner, voter] = ['asking', 'learner', 'voter'].map((key) => {
    const links = network.join(key)
    return { links, tunnels: openTunnels(links, silentLogger) }
  })
  const before = { voters: ['gone', 'asking'], outgoing: [], learners: ['learner'] }
  const now = { voters: ['voter', 'asking'], outgoing: [], learners: ['learner'] }
  const known = { commit: 9, term: 2 }
  const atLearner = { ...known, configuration: before, configurationIndex: 3 }
  const atVoter = { ...known, configuration: now, configurationIndex: 7 }
  serveConfiguration(learner!.tunnels, identity, 'learner', () => atLearner)
  serveConfiguration(voter!.tunnels, identity, 'voter', () => atVoter)
  for (const { links } of [asking!, learner!, voter!])
    links.setPeers(new Map(['asking', 'learner', 'voter'].map((key) => [key, nowhere])))
  network.settle()
  const told = await requestConfiguration(asking!.links, asking!.tunnels, identity)
  expect(told).toEqual({ ...known, configuration: now, index: 7 })
})
