import { afterAll } from 'bun:test'
import HyperDHT from 'hyperdht'
import Hyperswarm from 'hyperswarm'
import { testMembers } from '../../../test/lab/members.ts'

const dht = new HyperDHT({ host: '127.0.0.1', port: [0, 0], bootstrap: [] })
await dht.fullyBootstrapped()
const swarm = new Hyperswarm({ dht, keyPair: HyperDHT.keyPair() })
afterAll(() => swarm.destroy({ force: true }))

testMembers('Hyperswarm', () => swarm, {
  _allConnections: ['object', 'lists the connections, including those that are still opening'],
  _attemptClientConnections: ['function', 'dials queued peers up to maxParallel'],
  maxParallel: ['number', 'limits the parallel dials, and can be changed'],
  clear: ['function', 'ends all searches and announcements'],
})
