/**
 * A program that links to a lab's peer with the key of a stopped edge node, and tries every protocol and tunnel purpose.
 * Arguments: the edge node's data directory, and the peer's `LinkServices` as JSON. It prints what was served.
 */
import { keyPair } from 'hypercore-crypto'
import type { LinkServices } from '../../../agent/feature/sites/edge/protocol/rpc.ts'
import { dataDirectoryAt } from '../../../agent/framework/data-directory.ts'
import { openNodeKey } from '../../../mesh/identity/node-key.ts'
import { Recorder, startNode } from '../../../mesh/link/test/node.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { readKnownPeers } from '../../../mesh/node/known-peers.ts'
import { openTunnels } from '../../../mesh/tunnel/open-tunnels.ts'

const directory = dataDirectoryAt(process.argv[2]!)
const { protocols, purposes } = JSON.parse(process.argv[3]!) as LinkServices
const { seed } = await openNodeKey(directory.nodeKey)
const { links } = await startNode({ keyPair: keyPair(Buffer.from(seed, 'hex')) })
const tunnels = openTunnels(links, silentLogger)
const closed = Object.keys(protocols).filter((name) => !protocols[name]!.includes('edge'))
const recorders = closed.map((name) => new Recorder(links, name, 'control'))
const [first] = (await readKnownPeers(directory.peers)).peers
links.setPeers(new Map([first!]))
for (const { opened } of recorders) (await opened).send(Buffer.from('{}'))

const accepted: string[] = []
for (const purpose of Object.keys(purposes).sort()) {
  try {
    ;(await tunnels.open(first![0], { purpose }, 60_000)).on('error', () => {})
    accepted.push(purpose)
  } catch (error) {
    if (!String(error).includes('may not open tunnels')) accepted.push(purpose)
  }
}
console.log(JSON.stringify({ accepted, heard: closed.filter((_, index) => recorders[index]!.count() > 0) }))
await links.close()
process.exit(0)
