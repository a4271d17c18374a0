/** Runs inside the virtual machine of test/storage/mirror-engine.long.ts: `main cases [SUBSTRING]` or `main cuts COUNT`. */
import { strict as assert } from 'node:assert'
import { silentLogger } from '../../../../../../mesh/logger/logger.ts'
import { followEvents } from '../events.ts'
import { loadModule } from '../host.ts'
import { cases } from './cases.ts'
import { powerCuts } from './power-cuts.ts'
import { MirrorScene } from './scene.ts'
import { scenePrograms, shell } from './scene-node.ts'

const [what, argument = ''] = process.argv.slice(2)
await loadModule()
// The nodes' disks are sparse files in /tmp. They never shrink, and a full /tmp looks like a disk error.
await shell(`modprobe -a loop btrfs; mount --make-rshared /; mount -o remount,size=80% /tmp
nft 'flush ruleset; table ip cables {
  set pulled { type ipv4_addr; }
  chain input { type filter hook input priority 0; ip saddr @pulled drop; ip daddr @pulled drop; }
}'`)
const scene = new MirrorScene((what === 'cuts' ? 96 : 8) * 2 ** 20)
const changed = (): void => {
  for (const node of scene.nodes) node.volume?.deviceChanged()
}
const stopEvents = followEvents(scenePrograms.drbdsetup, changed, silentLogger)
process.on('SIGHUP', async () => console.log(await scene.describe()))
try {
  for (const node of [scene.primary, scene.peer]) await node.install()
  await scene.untilCurrent()
  if (what === 'cuts') await powerCuts(scene, Number(argument))
  for (const [name, run] of Object.entries(what === 'cases' ? cases : {})) {
    if (!name.includes(argument)) continue
    await run(scene, scene.primary, scene.peer)
    scene.hasQuorum = true
    await scene.untilCurrent()
    console.log(`ok at ${Math.round(performance.now() / 1000)} s: ${name}`)
  }
  for (const node of [scene.primary, scene.peer]) assert.equal(node.images.list().length, 1, 'an image was set aside')
  // A purge in which the peer goes first, so that the primary is frozen with unwritten data.
  await scene.primary.stopAgent()
  await Bun.write(`${scene.primary.dataPath}/unflushed`, 'text')
  scene.store({ status: { ...scene.state, purged: true } })
  await scene.until('the peer has purged its image', () => scene.peer.images.list().length === 0)
  console.log('the peer has purged its image')
  await scene.primary.startAgent()
  await scene.until('the primary has purged its image', () => scene.primary.images.list().length === 0)
  console.log('all passed')
} catch (error) {
  console.log(`${(error as Error).stack}\n${await scene.describe()}`)
}
await stopEvents()
process.exit()
